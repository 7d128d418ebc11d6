//go:build record

package suite

import (
	"bytes"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/manager"
)

// TestWritePrevious records five fleets: scaled up, manually sized, suspended, pinned and by shard.
func TestWritePrevious(t *testing.T) { //nolint:paralleltest // It writes a file.
	f := newFixtureIn(t, "previous")
	orders := f.outbox(fastScaling)
	f.create(orders)
	f.pod(orders, backlogAge(90))
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Name, o.Spec.Table = "by-hand", "billing.outbox"
		o.Spec.Scaling.Mode, o.Spec.Replicas = v1beta1.ScalingManual, new(int32(3))
		o.Spec.NetworkPolicy.Mode = v1beta1.ModeCreate
		o.Spec.Ordering.Mode = "Key"
		o.Spec.Pod = v1beta1.PodOverrides{
			Labels:      map[string]v1beta1.LabelValue{"team": "billing"},
			Annotations: map[string]v1beta1.AnnotationValue{"example.com/cost": "42"},
			Resources:   v1beta1.Resources{Requests: resourceList("256Mi")},
		}
	}))
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Name, o.Spec.Suspend = "asleep", true }))
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Name, o.Spec.Image = "pinned", "relayfleet:pinned" }))
	f.create(f.outbox(byShard, protected, func(o *v1beta1.OutboxRelay) { o.Name, o.Spec.Table = "queue", "queue" }))
	f.rollOut(everyFleetStarts)
	stop := f.startOperator(func(o *manager.Options) { o.RelayImage = previousImage })
	f.waitForDesired(4)
	f.waitForPolls(2)
	stop()

	var all bytes.Buffer
	for _, list := range []client.ObjectList{
		&v1beta1.OutboxRelayList{}, &corev1.ServiceAccountList{}, &corev1.ConfigMapList{}, &appsv1.DeploymentList{},
		&policyv1.PodDisruptionBudgetList{}, &networkingv1.NetworkPolicyList{},
	} {
		require.NoError(t, admin.List(t.Context(), list, client.InNamespace(f.namespace)))
		require.NoError(t, meta.EachListItem(list, func(item runtime.Object) error {
			kind, err := apiutil.GVKForObject(item, admin.Scheme())
			require.NoError(t, err)
			item.GetObjectKind().SetGroupVersionKind(kind)
			item.(client.Object).SetResourceVersion("") // It is not stored.
			data, err := yaml.Marshal(item)
			require.NoError(t, err)
			all.WriteString("---\n" + string(data))
			return nil
		}))
	}
	require.NoError(t, os.WriteFile(previousFile, all.Bytes(), 0o644))
}
