package outboxrelay

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// examinePods looks for three kinds of pods with this fleet's labels: those left by an earlier
// OutboxRelay of the same name, those that run outside its Deployment, and those without a node.
func (r *reconciler) examinePods(ctx context.Context, s *relayScope) error {
	var list corev1.PodList
	err := r.client.List(ctx, &list, client.InNamespace(s.relay.Namespace),
		client.MatchingLabels(resources.Selector(s.relay)), client.UnsafeDisableDeepCopy)
	if err != nil {
		return fmt.Errorf("list pods: %w", err)
	}
	for i := range list.Items {
		switch pod := &list.Items[i]; {
		case pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded:
		case s.deployment == nil || metav1.GetControllerOfNoCopy(pod) == nil:
			s.unmanagedPod = max(s.unmanagedPod, pod.Name) // max keeps the message stable, whatever the order of the list.
		case !resources.IsCreatedFor(s.relay, pod.Labels) && pod.DeletionTimestamp == nil:
			s.hasAdoptedRelays, s.state.adoptedRelaysSeen = true, s.now
		default:
			_, obstacle := scheduling(pod)
			s.schedulingObstacle = max(s.schedulingObstacle, obstacle)
		}
	}
	return nil
}

func (s *relayScope) unmanagedPodMessage() string {
	return fmt.Sprintf("relay pod %q is not controlled by this resource and may be publishing: delete the pod or its owner", s.unmanagedPod)
}

// scheduling returns when the pod got its node. Until then it returns the zero time, and the
// scheduler's reason if there is one.
func scheduling(pod *corev1.Pod) (at metav1.Time, obstacle string) {
	const maxReasonLength = 400
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionTrue {
			at = c.LastTransitionTime
		} else if c.Type == corev1.PodScheduled {
			reason := reconciling.Truncate(cmp.Or(c.Message, c.Reason), maxReasonLength)
			obstacle = fmt.Sprintf("pod %q is not scheduled: %s", pod.Name, reason)
		}
	}
	return at, obstacle
}
