package outboxrelay

import (
	"time"

	corev1 "k8s.io/api/core/v1"
)

// resetEventInterval limits the events about a size that something else keeps setting.
const resetEventInterval = 10 * time.Minute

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
