package fleet

import (
	"context"
	"encoding/json"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// Size is the part of a spec that sets the number of relays.
type Size struct {
	Suspend bool            `json:"suspend"`
	Scaling v1beta1.Scaling `json:"scaling"`
}

// SetSuspended suspends or resumes a fleet.
func (c *Cluster) SetSuspended(ctx context.Context, key client.ObjectKey, suspended bool) error {
	_, err := c.resize(ctx, key, map[string]any{"suspend": suspended})
	return err
}

// SetReplicas switches a fleet to scaling mode Manual, with that number of relays.
func (c *Cluster) SetReplicas(ctx context.Context, key client.ObjectKey, replicas int32) (Size, error) {
	return c.resize(ctx, key, map[string]any{"replicas": replicas, "scaling": map[string]any{"mode": v1beta1.ScalingManual}})
}

// SetBounds switches a fleet to scaling mode Auto, and sets the bounds that are not nil. It removes
// spec.replicas, which that mode ignores.
func (c *Cluster) SetBounds(ctx context.Context, key client.ObjectKey, minimum, maximum *int32) (Size, error) {
	scaling := map[string]any{"mode": v1beta1.ScalingAuto}
	if minimum != nil {
		scaling["minReplicas"] = minimum
	}
	if maximum != nil {
		scaling["maxReplicas"] = maximum
	}
	return c.resize(ctx, key, map[string]any{"replicas": nil, "scaling": scaling})
}

// resize patches the spec with the given fields, and returns the new size. It decodes only the size
// from the response, so that it also works on a fleet with an undecodable field.
func (c *Cluster) resize(ctx context.Context, key client.ObjectKey, spec map[string]any) (Size, error) {
	patch, err := json.Marshal(map[string]any{"spec": spec})
	if err != nil {
		return Size{}, err
	}
	relay := &unstructured.Unstructured{}
	relay.SetGroupVersionKind(v1beta1.GroupVersion.WithKind("OutboxRelay"))
	relay.SetNamespace(key.Namespace)
	relay.SetName(key.Name)
	var options []client.PatchOption
	if c.DryRunsPatches {
		options = append(options, client.DryRunAll)
	}
	if err := c.Client.Patch(ctx, relay, client.RawPatch(types.MergePatchType, patch), options...); err != nil {
		return Size{}, c.explainFleet(ctx, key, err)
	}
	var result struct {
		Spec Size `json:"spec"`
	}
	err = runtime.DefaultUnstructuredConverter.FromUnstructured(relay.Object, &result)
	return result.Spec, err
}
