package outboxrelay

import (
	"context"

	"github.com/relayfleet/relayfleet/controllers/scaling"
)

// enforceSuspend honours spec.suspend even if an earlier step has failed.
func (r *reconciler) enforceSuspend(ctx context.Context, s *relayScope) error {
	hasStepFailed := s.problem != nil
	if !hasStepFailed || !s.relay.Spec.Suspend || s.deployment == nil {
		return nil
	}
	s.decision = scaling.Suspend()
	return r.applySize(ctx, s)
}

// isSuspended reports whether the last relay has been told to stop.
func (s *relayScope) isSuspended() bool {
	d := s.deployment
	isScaledToZero := d != nil && d.Status.ObservedGeneration >= d.Generation && d.Status.Replicas == 0
	return isScaledToZero && s.unmanagedPod == ""
}

func (s *relayScope) suspensionMessage() string {
	switch {
	case s.unmanagedPod != "":
		return "spec.suspend is true, but " + s.unmanagedPodMessage()
	case s.deployment != nil && !s.isSuspended():
		return "spec.suspend is true: the relays are releasing their claims and stopping"
	default:
		return "spec.suspend is true: no relay runs and nothing is published"
	}
}
