package outboxreplay

import (
	"context"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// A service mesh sidecar that runs as an ordinary container never exits, so its Job never ends. The
// operator therefore takes a replay's result from the replay's container.

// findExit reads the Job's pods, and how the replay's container has ended.
func (r *reconciler) findExit(ctx context.Context, s *replayScope) error {
	if s.job == nil {
		return nil
	}
	pods, err := r.applier.PodsOf(ctx, s.job, resources.ChildLabels(s.replay))
	if err != nil || len(pods) == 0 {
		return err
	}
	if i := slices.IndexFunc(pods, hasSucceeded); i >= 0 {
		s.pod, s.exit = &pods[i], exitOf(pods[i])
		return nil
	}
	s.pod = &pods[0]
	if isHeldBySidecar(pods[0]) { // Otherwise the Job decides whether to retry.
		s.exit = exitOf(pods[0])
	}
	return nil
}

// hasEnded reports whether the replay's container has exited or its Job has ended. A sidecar can
// keep the Job running after the container's exit.
func (s *replayScope) hasEnded() bool { return s.job != nil && (s.exit != nil || isEnded(s.job)) }

func (s *replayScope) hasSucceeded() bool {
	exitedCleanly := s.exit != nil && s.exit.ExitCode == 0
	return s.job != nil && (exitedCleanly || isComplete(s.job))
}

// removeHeldJobs deletes Jobs in which only sidecars still run. The current Job stays until the
// status has its result, because deleting the pod also deletes the termination message with that
// result.
func (r *reconciler) removeHeldJobs(ctx context.Context, s *replayScope) error {
	for _, name := range resources.ReplayNames(s.replay) {
		if name == resources.ReplayName(s.replay) && !isSpecFulfilled(s.replay) {
			continue
		}
		if err := r.removeHeldJob(ctx, s.replay, name); err != nil {
			return err
		}
	}
	return nil
}

func (r *reconciler) removeHeldJob(ctx context.Context, replay *v1beta1.OutboxReplay, name string) error {
	var job batchv1.Job
	err := r.client.Get(ctx, client.ObjectKey{Namespace: replay.Namespace, Name: name}, &job)
	if err != nil || !metav1.IsControlledBy(&job, replay) {
		return client.IgnoreNotFound(err)
	}
	pods, err := r.applier.PodsOf(ctx, &job, resources.ChildLabels(replay))
	if err != nil || !slices.ContainsFunc(pods, isHeldBySidecar) {
		return err
	}
	return r.applier.DeleteJob(ctx, &job)
}

// exitOf returns how the replay's container has ended, or nil if it has not.
func exitOf(pod corev1.Pod) *corev1.ContainerStateTerminated {
	return children.ExitOf(&pod, resources.ReplayContainer)
}

func hasSucceeded(pod corev1.Pod) bool {
	exit := exitOf(pod)
	return exit != nil && exit.ExitCode == 0
}

// isHeldBySidecar reports whether the replay's container has ended, but a sidecar keeps the pod
// running.
func isHeldBySidecar(pod corev1.Pod) bool {
	evicted := slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.DisruptionTarget && c.Status == corev1.ConditionTrue
	})
	isTerminating := pod.DeletionTimestamp != nil || evicted
	return exitOf(pod) != nil && !isTerminating &&
		slices.ContainsFunc(pod.Status.ContainerStatuses, func(c corev1.ContainerStatus) bool { return c.State.Terminated == nil })
}
