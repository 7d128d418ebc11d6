package reconciling

import (
	"context"
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// StalledResult ends a reconcile after WriteStalled.
func StalledResult(err error) (reconcile.Result, error) {
	if err != nil {
		return reconcile.Result{Priority: new(0)}, err
	}
	return reconcile.Result{RequeueAfter: RetryStalled, Priority: new(0)}, nil
}

// StalledConditions are Ready and Stalled for a problem that keeps a reconcile from starting.
func StalledConditions(object client.Object, problem *StalledError) []metav1.Condition {
	ready := metav1.Condition{
		Type: v1alpha1.ConditionReady, Status: metav1.ConditionFalse, Reason: problem.Reason, Message: problem.Message,
		ObservedGeneration: object.GetGeneration(), LastTransitionTime: metav1.Now(),
	}
	stalled := ready
	stalled.Type, stalled.Status = v1alpha1.ConditionStalled, metav1.ConditionTrue
	return []metav1.Condition{ready, stalled}
}

// WriteStalled drops all conditions but Ready and Stalled, because no reconcile keeps them current.
func WriteStalled(
	ctx context.Context, c client.Client, recorder events.EventRecorder, object client.Object, current []metav1.Condition, problem *StalledError,
) error {
	if was := meta.FindStatusCondition(current, v1alpha1.ConditionStalled); was != nil &&
		was.Message == problem.Message && was.ObservedGeneration == object.GetGeneration() {
		return nil
	}
	// The event comes first: the API server refuses the status if a rule of the CRD cannot read the spec.
	recorder.Eventf(object, nil, corev1.EventTypeWarning, problem.Reason, "Reconcile", "%s", problem.Message)
	set := func(path string, value any) any { return map[string]any{"op": "add", "path": path, "value": value} }
	var patch []any
	if len(current) == 0 { // The status is missing or undecodable.
		patch = append(patch, set("/status", struct{}{}))
	}
	if _, isFleet := object.(*v1alpha1.OutboxRelay); isFleet {
		patch = append(patch, set("/status/summary", v1alpha1.Summary{State: string(conditions.Stalled)}))
	}
	data, err := json.Marshal(append(patch,
		set("/status/observedGeneration", object.GetGeneration()), set("/status/conditions", StalledConditions(object, problem))))
	if err == nil {
		err = c.Status().Patch(ctx, resources.MetadataOf(object), client.RawPatch(types.JSONPatchType, data), client.FieldOwner(resources.FieldOwner))
	}
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("write status: %w", err)
	}
	LogConditions(ctx, current, StalledConditions(object, problem))
	return nil
}
