package controllers

import (
	"context"

	"github.com/relayfleet/relayfleet/controllers/scaling"
)

// endRelays does what spec.suspend says where something else has ended the pass.
func (r *OutboxRelayReconciler) endRelays(ctx context.Context, s *scope) error {
	if s.problem == nil || !s.relay.Spec.Suspend || s.deployment == nil {
		return nil
	}
	s.decision = scaling.Suspend()
	return r.applySize(ctx, s)
}

// isSuspended says whether the last relay has been told to end.
func (s *scope) isSuspended() bool {
	d := s.deployment
	return d != nil && d.Status.ObservedGeneration >= d.Generation && d.Status.Replicas == 0 && s.unmanagedPod == ""
}

// aboutSuspension says how far spec.suspend has taken effect.
func (s *scope) aboutSuspension() string {
	switch {
	case s.unmanagedPod != "":
		return "spec.suspend is true, but " + s.aboutUnmanagedPod()
	case s.deployment != nil && !s.isSuspended():
		return "spec.suspend is true: the relays give back what they have claimed and end"
	default:
		return "spec.suspend is true: no relay runs and nothing is published"
	}
}
