package controllers

import (
	"context"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/report"
)

// maxRecent is how many changes of the size status has.
const maxRecent = 10

func policyOf(spec v1alpha1.Scaling, maxSampleAge time.Duration) scaling.Policy {
	e := spec.Effective()
	return scaling.Policy{
		MinReplicas:        e.MinReplicas,
		MaxReplicas:        e.MaxReplicas,
		MaxConnections:     spec.MaxDatabaseConnections,
		TargetBacklogAge:   inSeconds(e.TargetBacklogAgeSeconds),
		CatchUp:            inSeconds(e.CatchUpSeconds),
		UtilizationPercent: e.UtilizationPercent,
		ScaleUpWindow:      inSeconds(e.ScaleUpWindowSeconds),
		ScaleDownWindow:    inSeconds(e.ScaleDownWindowSeconds),
		Cooldown:           inSeconds(e.CooldownSeconds),
		Ineffective: map[string]scaling.Ineffective{
			v1alpha1.IneffectiveRevert: scaling.Revert, v1alpha1.IneffectiveHold: scaling.Hold, v1alpha1.IneffectiveIgnore: scaling.Ignore,
		}[e.OnIneffectiveScaleUp],
		MaxSampleAge: maxSampleAge,
	}
}

func inSeconds(n int32) time.Duration { return time.Duration(n) * time.Second }

// decide sizes the fleet. The size of before comes from the track, not from the
// cache, which may not have seen the last change yet.
func (r *OutboxRelayReconciler) decide(_ context.Context, s *scope) error {
	t, sample := s.track, sampleOf(s)
	t.history = scaling.Observe(s.now, s.policy, sample, t.history)
	s.decision = scaling.Decide(s.now, s.policy, sample, t.history)
	switch spec := s.relay.Spec; {
	case spec.Suspend:
		s.decision = scaling.Suspend()
	case spec.Scaling.Effective().Mode == v1alpha1.ScalingManual:
		s.decision = scaling.ByHand(t.desired, spec.Replicas, s.decision)
	}
	s.decision = s.awaitTable(r.limits.apply(s.decision, s.relay.Spec.Scaling.Effective()))
	if isFirst := t.desired == 0 && s.relay.Status.Scaling == nil; !isFirst && t.desired != s.decision.Desired {
		t.history = t.history.Scaled(s.now, sample, s.decision)
		change := v1alpha1.ScaleChange{Time: inStatus(s.now), From: t.desired, To: s.decision.Desired, Reason: string(s.decision.Reason)}
		t.recent = append([]v1alpha1.ScaleChange{change}, t.recent[:min(len(t.recent), maxRecent-1)]...)
	}
	t.desired = s.decision.Desired
	s.drain, s.drains = scaling.Drain(s.now, s.policy, sample, t.history)
	return nil
}

// sampleOf is what the Deployment and the relays say, as the decision needs it.
func sampleOf(s *scope) scaling.Sample {
	rates := s.observation.Rates()
	sample := scaling.Sample{
		Current:   s.track.desired,
		Database:  availability(databaseFinding(s.observation)),
		Broker:    availability(brokerFinding(s.observation)),
		Overloads: rates.Overloads,
	}
	if s.deployment != nil {
		sample.Ready = new(s.deployment.Status.ReadyReplicas)
		sample.Replacing = !isRolledOut(s.deployment, s.track.templateGeneration)
	}
	look, known := s.observation.Newest()
	if !known {
		return sample
	}
	b := look.Backlog
	if s.relay.Spec.Database.Pooling != v1alpha1.PoolingTransaction { // Else relays use the pooler's connections.
		sample.SpareConnections = b.SpareConnections
	}
	sample.Backlog = &scaling.Backlog{
		At:                 look.At,
		OldestEligibleAge:  time.Duration(b.OldestEligibleAgeSeconds * float64(time.Second)),
		Eligible:           b.Eligible,
		Capped:             b.Cap > 0 && b.Eligible+b.HeldBack >= b.Cap,
		Inserted:           b.Inserted,
		PublishedPerMinute: &rates.Published,
		ActiveKeys:         b.ActiveKeys,
		HeldBack:           b.HeldBack,
	}
	if keys := b.ActiveKeys; keys != nil && *keys > maxKeys {
		sample.Backlog.ActiveKeys = nil
	}
	return sample
}

// maxKeys is how many relays a fleet can have: more keys limit nothing.
const maxKeys = 100

// credentialCodes are those that other relays would have too, having the same credentials.
var credentialCodes = []report.Code{report.CredentialsMissing, report.CredentialsInvalid, report.AuthenticationFailed, report.TLSTooWeak}

// availability is what the finding means to the size of the fleet: as long as
// one relay gets through, another one can too.
func availability(f finding) scaling.Availability {
	switch {
	case f.answered == 0:
		return scaling.Unknown
	case f.affected == f.answered && slices.Contains(credentialCodes, f.code):
		return scaling.Refused
	case f.affected == f.answered:
		return scaling.Unavailable
	default:
		return scaling.Available
	}
}
