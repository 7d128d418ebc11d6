package controllers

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
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// stall reports a problem that keeps a reconcile from starting. The relays stay as they are.
func (r *OutboxRelayReconciler) stall(ctx context.Context, relay *v1alpha1.OutboxRelay, problem *stalledError) error {
	key := client.ObjectKeyFromObject(relay)
	r.upgrades.Blocked(ctx, r.now(), key)
	r.metrics.set(key, fleetSnapshot{OutboxRelayStatus: v1alpha1.OutboxRelayStatus{Conditions: stalledConditions(relay, problem)}})
	return writeStalled(ctx, r.client, r.events, relay, relay.Status.Conditions, problem)
}

// stall keeps the conditions of a replay that is done, or the replay would run again.
func (r *OutboxReplayReconciler) stall(ctx context.Context, replay *v1alpha1.OutboxReplay, problem *stalledError) error {
	if isDone(replay) {
		r.events.Eventf(replay, nil, corev1.EventTypeWarning, problem.reason, "Reconcile", "%s", problem.message)
		return nil
	}
	return writeStalled(ctx, r.client, r.events, replay, replay.Status.Conditions, problem)
}

func stalledResult(err error) (reconcile.Result, error) {
	if err != nil {
		return reconcile.Result{Priority: new(0)}, err
	}
	return reconcile.Result{RequeueAfter: retryStalled, Priority: new(0)}, nil
}

func stalledConditions(object client.Object, problem *stalledError) []metav1.Condition {
	ready := metav1.Condition{
		Type: v1alpha1.ConditionReady, Status: metav1.ConditionFalse, Reason: problem.reason, Message: problem.message,
		ObservedGeneration: object.GetGeneration(), LastTransitionTime: metav1.Now(),
	}
	stalled := ready
	stalled.Type, stalled.Status = v1alpha1.ConditionStalled, metav1.ConditionTrue
	return []metav1.Condition{ready, stalled}
}

// writeStalled drops all conditions but Ready and Stalled, because no reconcile keeps them current.
func writeStalled(
	ctx context.Context, c client.Client, recorder events.EventRecorder, object client.Object, current []metav1.Condition, problem *stalledError,
) error {
	if was := meta.FindStatusCondition(current, v1alpha1.ConditionStalled); was != nil &&
		was.Message == problem.message && was.ObservedGeneration == object.GetGeneration() {
		return nil
	}
	// The event comes first: the API server refuses the status if a rule of the CRD cannot read the spec.
	recorder.Eventf(object, nil, corev1.EventTypeWarning, problem.reason, "Reconcile", "%s", problem.message)
	set := func(path string, value any) any { return map[string]any{"op": "add", "path": path, "value": value} }
	var patch []any
	if len(current) == 0 { // The status is missing or undecodable.
		patch = append(patch, set("/status", struct{}{}))
	}
	data, err := json.Marshal(append(patch,
		set("/status/observedGeneration", object.GetGeneration()), set("/status/conditions", stalledConditions(object, problem))))
	if err == nil {
		err = c.Status().Patch(ctx, metadataOf(object), client.RawPatch(types.JSONPatchType, data), client.FieldOwner(resources.FieldOwner))
	}
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("write status: %w", err)
	}
	return nil
}
