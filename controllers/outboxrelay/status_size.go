package outboxrelay

import (
	"cmp"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
)

const (
	// missingRelayPatience covers the two to four minutes in which an autoscaler adds a node.
	missingRelayPatience = 5 * time.Minute
	// resetEventInterval limits the events about a size that something else keeps setting.
	resetEventInterval = 10 * time.Minute
)

// missingRelays says why fewer relays are ready than the operator wants, or returns "". It is
// silent while another condition explains that. A warning in the stored status outlasts a restart.
func (s *relayScope) missingRelays(status *v1alpha1.OutboxRelayStatus) string {
	d := s.deployment
	isShort := d != nil && d.Status.ReadyReplicas > 0 && d.Status.ReadyReplicas < valueOf(d.Spec.Replicas)
	if !isShort || !isRolledOut(d, s.state.templateGeneration) || len(s.dependencyProblems()) > 0 {
		s.state.shortOfRelaysSince = time.Time{}
		return ""
	}
	s.state.shortOfRelaysSince = cmp.Or(s.state.shortOfRelaysSince, s.now)
	left := s.state.shortOfRelaysSince.Add(missingRelayPatience).Sub(s.now)
	if left > 0 && !arePodsRefused(d) && !areRelaysMissing(status) {
		s.recheckAfter = min(cmp.Or(s.recheckAfter, left), left)
		return ""
	}
	cause := cmp.Or(children.PodsRefused(d), s.schedulingObstacle, fmt.Sprintf("look at the pods of Deployment %q", d.Name))
	return fmt.Sprintf("only %d of %d relays are ready: %s", d.Status.ReadyReplicas, *d.Spec.Replicas, cause)
}

func areRelaysMissing(status *v1alpha1.OutboxRelayStatus) bool {
	return valueOf(meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionAvailable)).Reason == conditions.ReasonRelaysMissing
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

// deploymentSize is the number of replicas in one generation of the Deployment.
type deploymentSize struct {
	generation int64
	replicas   int32
}

func (s *relayScope) size() deploymentSize {
	if s.deployment == nil {
		return deploymentSize{}
	}
	return deploymentSize{s.deployment.Generation, valueOf(s.deployment.Spec.Replicas)}
}

// recordSizeReset warns if this reconcile has undone a size that something else had set. The
// generation tells such a size from an earlier one of the operator's in a stale cache.
func (r *reconciler) recordSizeReset(s *relayScope) {
	own, found, now := s.state.size, s.foundSize, s.size()
	isForeign := own.generation > 0 && found.generation > own.generation && found.replicas != own.replicas
	if isForeign && now.replicas != found.replicas && s.now.Sub(s.state.resetReportedAt) >= resetEventInterval {
		s.state.resetReportedAt = s.now
		r.events.Eventf(s.relay, nil, corev1.EventTypeWarning, "SizeReset", "Scale",
			"something else, perhaps an autoscaler, has scaled Deployment %q to %d, and the operator has reset it to %d: "+
				"set spec.scaling.mode to Manual and scale the OutboxRelay instead, or set spec.suspend to stop the relays",
			s.deployment.Name, found.replicas, now.replicas)
	}
	if now.generation > own.generation {
		s.state.size = now
	}
}
