package outboxrelay

import (
	"context"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// maxRecent is the length of status.scaling.recent.
const maxRecent = 10

func policyOf(spec v1beta1.Scaling, maxSampleAge time.Duration) scaling.Policy {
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
			v1beta1.IneffectiveRevert: scaling.Revert, v1beta1.IneffectiveHold: scaling.Hold, v1beta1.IneffectiveIgnore: scaling.Ignore,
		}[e.OnIneffectiveScaleUp],
		MaxSampleAge: maxSampleAge,
	}
}

func inSeconds(n int32) time.Duration { return time.Duration(n) * time.Second }

// decideSize makes the scaling decision and records it in the history. It takes the current size
// from the in-memory state, because the cache may be behind.
func (r *reconciler) decideSize(ctx context.Context, s *relayScope) error {
	state, sample := s.state, sampleOf(s)
	state.history = scaling.Observe(s.now, s.policy, sample, state.history)
	s.decision = scaling.Decide(s.now, s.policy, sample, state.history)
	switch spec := s.relay.Spec; {
	case spec.Suspend:
		s.decision = scaling.Suspend()
	case spec.Scaling.Effective().Mode == v1beta1.ScalingManual:
		s.decision = scaling.DecideManual(state.desired, spec.Replicas, s.decision)
		if s.policy.OrdersTable {
			s.decision.Message += "; " + scaling.OneRelayWorks
		}
	}
	s.decision = s.caps(r.limits).Apply(s.decision)
	if isFirst := state.desired == 0 && s.relay.Status.Scaling == nil; !isFirst && state.desired != s.decision.Desired {
		state.history = state.history.Scaled(s.now, sample, s.decision)
		change := v1beta1.ScaleChange{
			Time:   statusTime(s.now),
			From:   state.desired,
			To:     s.decision.Desired,
			Reason: string(s.decision.Reason),
		}
		state.recent = append([]v1beta1.ScaleChange{change}, state.recent[:min(len(state.recent), maxRecent-1)]...)
	}
	logSize(ctx, state.desired, s.decision)
	state.desired = s.decision.Desired
	s.drain, s.drains = scaling.Drain(s.now, s.policy, sample, state.history)
	return nil
}

func (s *relayScope) caps(limits Limits) scaling.Caps {
	wanted := s.relay.Spec.Scaling.Effective()
	return scaling.Caps{
		Operator: limits.Replicas, Shards: s.policy.Shards, MinReplicas: wanted.MinReplicas, MaxReplicas: wanted.MaxReplicas,
		Current: s.state.desired, Table: s.tableState(),
		WasStandby: valueOf(s.state.newestStatus(s.relay).Scaling).LimitedBy == string(scaling.LimitTableOwner),
	}
}

// sampleOf collects the input of a scaling decision.
func sampleOf(s *relayScope) scaling.Sample {
	rates := s.observation.Rates()
	sample := scaling.Sample{
		Current:     s.state.desired,
		Spares:      s.spares(),
		Database:    availability(databaseHealth(s.observation)),
		Broker:      publishAvailability(s.observation, s.relay.Spec.EffectiveTopic()),
		Overloads:   rates.Overloads,
		RateLimited: s.isRateLimited(),
		Throttled:   s.observation.Throttled(),
	}
	if s.deployment != nil {
		sample.Ready = new(s.deployment.Status.ReadyReplicas)
		sample.Replacing = !isRolledOut(s.deployment, s.state.templateGeneration)
	}
	newest, known := s.observation.Newest()
	if !known {
		return sample
	}
	b := newest.Backlog
	if s.relay.Spec.Database.Pooling != v1beta1.PoolingTransaction { // Behind a pooler, the server's count does not apply.
		sample.SpareConnections = b.SpareConnections
	}
	sample.Backlog = &scaling.Backlog{
		At:                 newest.At,
		OldestEligibleAge:  time.Duration(b.OldestEligibleAgeSeconds * float64(time.Second)),
		Eligible:           b.Eligible,
		Capped:             b.Cap > 0 && b.Eligible+b.Blocked >= b.Cap,
		Inserted:           b.Inserted,
		PublishedPerMinute: &rates.Published,
		ActiveKeys:         b.ActiveKeys,
		Blocked:            b.Blocked,
	}
	if s.relay.Spec.ByShard() { // Here, blocked rows do not use up the count limit of eligible rows.
		sample.Backlog.Capped = b.Cap > 0 && b.Eligible >= b.Cap
	}
	if sample.Backlog.Capped {
		sample.Backlog.Estimated = eligibleEstimate(b)
	}
	if total, longest, known := s.observation.Busy(); known {
		sample.Backlog.Busy = &scaling.Busy{
			Total:     time.Duration(total.Millis) * time.Millisecond,
			Longest:   time.Duration(longest) * time.Millisecond,
			Published: total.Published,
		}
	}
	if keys := b.ActiveKeys; keys != nil && *keys > maxKeys {
		sample.Backlog.ActiveKeys = nil
	}
	return sample
}

// eligibleEstimate returns the relay's estimate of the backlog without the blocked rows. If blocked
// and eligible rows reached the count limit only together, the uncounted rows are assumed to have
// the same share of blocked ones.
func eligibleEstimate(b report.Backlog) int64 {
	switch {
	case b.EstimatedRows == 0:
		return 0
	case b.Eligible >= b.Cap:
		return max(b.Eligible, b.EstimatedRows-b.Blocked)
	default:
		return max(b.Eligible, b.EstimatedRows*b.Eligible/(b.Eligible+b.Blocked))
	}
}

// isRateLimited reports whether the fleet has reached spec.maxEventsPerSecond. It ignores the
// reports of relays that still have a limit which the spec has dropped.
func (s *relayScope) isRateLimited() bool {
	return s.relay.Spec.MaxEventsPerSecond > 0 && s.observation.RateLimited()
}

// maxKeys is the number of active keys above which keys cannot limit scaling, because no fleet has
// more relays than that.
const maxKeys = 100

// credentialCodes lists the problems with credentials. They would affect additional relays too,
// because all have the same credentials.
var credentialCodes = []problem.Code{
	problem.CredentialsMissing, problem.CredentialsInvalid, problem.AuthenticationFailed, problem.TLSTooWeak,
}

// publishAvailability tells scaling whether additional relays could publish. That normally depends
// on the broker alone, but the result is also Unavailable in two cases. One is an outage of the
// schema registry, because a new relay has no cached schemas. The other is a failing topic or
// partition while no relay is busy even half of the time: the backlog is then not caused by load.
func publishAvailability(o backlog.Observation, fleetTopic string) scaling.Availability {
	broker, registry := availability(brokerHealth(o)), registryHealth(o)
	isRegistryDown := registry.affected > 0 && registry.affected == registry.answered && registry.code != problem.SubjectUnavailable
	_, busyMillis, _ := o.Busy()
	waitsForPartition := len(o.UnavailableTopics(fleetTopic)) > 0 && busyMillis < (time.Minute/2).Milliseconds()
	if broker == scaling.Available && (isRegistryDown || waitsForPartition) {
		return scaling.Unavailable
	}
	return broker
}

// availability summarizes a dependency's health for scaling. The result is Available while one
// relay gets through, because an additional relay could too.
func availability(h fleetHealth) scaling.Availability {
	switch {
	case h.answered == 0:
		return scaling.Unknown
	case h.affected == h.answered && slices.Contains(credentialCodes, h.code):
		return scaling.Refused
	case h.affected == h.answered:
		return scaling.Unavailable
	default:
		return scaling.Available
	}
}
