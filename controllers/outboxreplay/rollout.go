package outboxreplay

import (
	"context"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

const (
	// syncDelay is how long a replay waits for a change of its fleet to arrive. One sync applies its
	// manifests one by one, and the replay may come first.
	syncDelay = 5 * time.Second
	// maxRolloutWait ends the wait for a change that never finishes and never counts as stuck, such as
	// a provisioning Job during an outage. It exceeds a Deployment's progress deadline of 10 minutes.
	maxRolloutWait = 15 * time.Minute
)

// awaitRollout returns a WaitingError while a relay that is about to be replaced could claim the
// replayed events. The fleet's change may be their fix, and that relay would fail them again.
//
// It reads from the API server, because the caches of different kinds can be behind each other.
func (r *reconciler) awaitRollout(ctx context.Context, s *replayScope) error {
	spec := &s.replay.Spec
	if !spec.Execute || spec.Discard || spec.MarkFailed {
		return nil
	}
	if s.state.waitingSince.IsZero() {
		s.state.waitingSince = s.now
	}
	waited := s.now.Sub(s.state.waitingSince)
	if waited >= maxRolloutWait {
		return nil
	}
	// The fleet is read before its pods: its rollout ends when the last old pod begins to terminate.
	var fleet v1beta1.OutboxRelay
	if err := r.live.Get(ctx, client.ObjectKeyFromObject(s.relay), &fleet); err != nil {
		return fmt.Errorf("get the relay: %w", err)
	}
	pods, err := r.relayPods(ctx, &fleet, s.now)
	if err != nil || len(pods) == 0 {
		return err
	}
	change, err := r.changeInProgress(ctx, &fleet, pods)
	switch {
	case err != nil:
		return err
	case change != "":
		return reconciling.Waiting(conditions.ReasonWaitingForRollout, fmt.Sprintf(
			"the replay waits for the rollout of OutboxRelay %q, so that no old relay fails the events again: %s", fleet.Name, change))
	case waited < syncDelay:
		return reconciling.Waiting(conditions.ReasonStarting, fmt.Sprintf(
			"the replay starts in a few seconds, unless OutboxRelay %q changes too", fleet.Name))
	}
	return nil
}

// relayPods returns the fleet's pods that could claim events. It leaves out those whose grace
// period is over, because a pod on a lost node stays Terminating indefinitely.
func (r *reconciler) relayPods(ctx context.Context, fleet *v1beta1.OutboxRelay, now time.Time) ([]corev1.Pod, error) {
	var list corev1.PodList
	if err := r.live.List(ctx, &list, client.InNamespace(fleet.Namespace), client.MatchingLabels(resources.Selector(fleet))); err != nil {
		return nil, fmt.Errorf("list pods: %w", err)
	}
	return slices.DeleteFunc(list.Items, func(pod corev1.Pod) bool {
		isOverdue := pod.DeletionTimestamp != nil && now.After(pod.DeletionTimestamp.Time)
		return isOverdue || pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
	}), nil
}

// changeInProgress says how far the fleet's change has got. It returns "" if there is no change, or
// if it cannot finish without help.
func (r *reconciler) changeInProgress(ctx context.Context, fleet *v1beta1.OutboxRelay, pods []corev1.Pod) (string, error) {
	if fleet.Status.ObservedGeneration < fleet.Generation {
		return "the operator has not processed its new spec yet", nil
	}
	// A Stalled fleet lacks this condition, and so does one that scales or waits for an upgrade.
	change := meta.FindStatusCondition(fleet.Status.Conditions, v1beta1.ConditionReconciling)
	if change == nil {
		if slices.ContainsFunc(pods, func(pod corev1.Pod) bool { return pod.DeletionTimestamp != nil }) {
			return "a relay is still stopping", nil
		}
		return "", nil
	}
	switch change.Reason {
	case conditions.ReasonRolloutPaused, conditions.ReasonPodsRefused:
		return "", nil
	case conditions.ReasonRolloutInProgress:
		if isStuck, err := r.isRolloutStuck(ctx, fleet); err != nil || isStuck {
			return "", err
		}
	}
	return "its condition Reconciling has the reason " + change.Reason, nil
}

// isRolloutStuck reports whether the fleet's Deployment has missed its progress deadline. The
// fleet's status does not show that if an outage explains it.
func (r *reconciler) isRolloutStuck(ctx context.Context, fleet *v1beta1.OutboxRelay) (bool, error) {
	var d appsv1.Deployment
	if err := r.live.Get(ctx, client.ObjectKey{Namespace: fleet.Namespace, Name: resources.Name(fleet)}, &d); err != nil {
		return false, fmt.Errorf("get Deployment: %w", err)
	}
	isStatusCurrent := d.Status.ObservedGeneration >= d.Generation
	return isStatusCurrent && slices.ContainsFunc(d.Status.Conditions, func(c appsv1.DeploymentCondition) bool {
		return c.Type == appsv1.DeploymentProgressing && c.Status == corev1.ConditionFalse
	}), nil
}
