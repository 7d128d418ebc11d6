package outboxrelay

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// limitFailed is the entry in status.limits for a table that has no FAILED status.
const limitFailed = "failed"

// setBacklogWithinTarget compares the backlog age with its target. The condition recovers only at
// half of the target, so that it does not flap.
func (s *relayScope) setBacklogWithinTarget(status *v1beta1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1beta1.ConditionBacklogWithinTarget, value, reason, message)
	}
	sample, known := s.observation.Newest()
	if !known {
		set(metav1.ConditionUnknown, conditions.ReasonNotReported, "no relay has sampled the backlog recently")
		return
	}
	target := s.policy.TargetBacklogAge.Seconds()
	limit := target
	if meta.IsStatusConditionFalse(status.Conditions, v1beta1.ConditionBacklogWithinTarget) {
		limit = target / 2
	}
	aboveTarget := fmt.Sprintf("the backlog age has exceeded the target of %.0f s; this clears when it is down to %g s", target, target/2)
	switch _, blockage := s.tableBlockage(); {
	case sample.Backlog.OldestEligibleAgeSeconds <= limit && blockage != "":
		set(metav1.ConditionTrue, conditions.ReasonWithinTarget, "all events are blocked, which the backlog age ignores: see Publishing")
	case sample.Backlog.OldestEligibleAgeSeconds <= limit:
		set(metav1.ConditionTrue, conditions.ReasonWithinTarget, fmt.Sprintf("the backlog age is within the target of %.0f s", target))
	case s.observation.Throttled():
		set(metav1.ConditionFalse, conditions.ReasonRateLimited, "a broker quota is throttling the relays, and "+aboveTarget)
	case s.isRateLimited():
		set(metav1.ConditionFalse, conditions.ReasonRateLimited, fmt.Sprintf(
			"the fleet has reached its rate limit of %d events a second, and %s", s.relay.Spec.MaxEventsPerSecond, aboveTarget))
	case s.drainsAsPlanned(status, sample.Backlog.OldestEligibleAgeSeconds <= target):
		set(metav1.ConditionFalse, conditions.ReasonCatchingUp, s.catchingUpMessage(*status.Scaling.EstimatedDrainSeconds))
	default:
		set(metav1.ConditionFalse, conditions.ReasonBacklogOverTarget, aboveTarget)
	}
}

// drainsAsPlanned reports whether the backlog will clear within catchUpSeconds. The scaling
// decision must also have the reason CatchingUp, with two exceptions: in mode Manual, and near the
// end of catching up, when the age is back within the target but still above half of it.
func (s *relayScope) drainsAsPlanned(status *v1beta1.OutboxRelayStatus, isWithinTarget bool) bool {
	decision := valueOf(status.Scaling)
	if left := decision.EstimatedDrainSeconds; left == nil || *left > int64(s.policy.CatchUp.Seconds()) {
		return false
	}
	isEndOfDrain := isWithinTarget && catchingUp(status) != nil
	return decision.Reason == string(scaling.CatchingUp) || decision.Reason == string(scaling.Manual) || isEndOfDrain
}

// catchingUpMessage says when the backlog will have drained. The estimate keeps changing, so
// shouldWriteStatus treats this message as a measurement, which causes no immediate write.
func (s *relayScope) catchingUpMessage(secondsLeft int64) string {
	end := s.now.Add(time.Duration(secondsLeft) * time.Second)
	return "the backlog drains as planned, and clears at about " + scaling.TimeOfDay(end)
}

// catchingUp returns the condition BacklogWithinTarget if it has the reason CatchingUp, or else
// nil.
func catchingUp(status *v1beta1.OutboxRelayStatus) *metav1.Condition {
	c := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionBacklogWithinTarget)
	if c != nil && c.Reason == conditions.ReasonCatchingUp {
		return c
	}
	return nil
}

// setBacklogOverLimit compares the backlog with the limits in spec.backlog. The condition recovers
// only at 90% of a limit, so that it does not flap.
func (s *relayScope) setBacklogOverLimit(status *v1beta1.OutboxRelayStatus) {
	limits := s.relay.Spec.Backlog
	if limits == (v1beta1.BacklogLimits{}) {
		meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionBacklogOverLimit)
		return
	}
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1beta1.ConditionBacklogOverLimit, value, reason, message)
	}
	sample, known := s.observation.Newest()
	b := status.Backlog
	counted := sample.Backlog.Eligible + sample.Backlog.Blocked
	over := func(n, limit int64) bool {
		if meta.IsStatusConditionTrue(status.Conditions, v1beta1.ConditionBacklogOverLimit) {
			limit -= limit / 10
		}
		return n > limit
	}
	limitsOnlyBytes := limits.LimitBytes > 0 && limits.LimitRows == 0
	hasCountingStopped := sample.Backlog.Cap > 0 && counted >= sample.Backlog.Cap
	isRowCountUnknown := hasCountingStopped && sample.Backlog.EstimatedRows == 0
	switch {
	case !known, limitsOnlyBytes && b.TableBytes == nil:
		set(metav1.ConditionUnknown, conditions.ReasonNotReported, "no relay has sampled the backlog recently")
	case limits.LimitRows > 0 && over(counted, limits.LimitRows):
		set(metav1.ConditionTrue, conditions.ReasonTooManyRows, fmt.Sprintf(
			"the number of waiting rows has exceeded spec.backlog.limitRows (%d); this clears at 90%% of the limit", limits.LimitRows))
	case limits.LimitRows > 0 && over(sample.Backlog.EstimatedRows, limits.LimitRows):
		set(metav1.ConditionTrue, conditions.ReasonTooManyRows, fmt.Sprintf(
			"the estimated number of waiting rows has exceeded spec.backlog.limitRows (%d); this clears at 90%% of the limit",
			limits.LimitRows))
	case limits.LimitBytes > 0 && b.TableBytes != nil && over(*b.TableBytes, limits.LimitBytes):
		set(metav1.ConditionTrue, conditions.ReasonTableTooLarge, fmt.Sprintf(
			"the table's size has exceeded spec.backlog.limitBytes (%d); this clears at 90%% of the limit. "+
				"Once a backlog has drained, VACUUM (TRUNCATE, INDEX_CLEANUP ON) and REINDEX TABLE CONCURRENTLY give its space back",
			limits.LimitBytes))
	case limits.LimitRows > 0 && isRowCountUnknown:
		set(metav1.ConditionUnknown, conditions.ReasonCountingStops, fmt.Sprintf(
			"the relays stop counting at %d waiting rows, so spec.backlog.limitRows (%d) cannot be checked: lower it, or use limitBytes",
			sample.Backlog.Cap, limits.LimitRows))
	default:
		set(metav1.ConditionFalse, conditions.ReasonWithinLimits, "the backlog is within the limits in spec.backlog")
	}
}

func (s *relayScope) setFailedEvents(status *v1beta1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1beta1.ConditionFailedEvents, value, reason, message)
	}
	sample, known := s.observation.Newest()
	setFailed := func(effect string) {
		set(metav1.ConditionTrue, conditions.ReasonEventsFailed, remedies.FailedEvents(effect, s.observation.FailureCauses()))
	}
	halts := sample.Backlog.Failed > 0 && s.relay.Spec.Ordering.OnFailed != string(settings.Skip)
	switch {
	case !known:
		set(metav1.ConditionUnknown, conditions.ReasonNotReported, "no relay has sampled the backlog recently")
	case halts && s.relay.Spec.OrdersTable():
		setFailed("some events are FAILED and block all later events")
	case halts && sample.Backlog.Blocked > 0:
		setFailed("some events are FAILED and block later events with the same key")
	case sample.Backlog.Failed > 0:
		setFailed("some events are FAILED")
	case slices.Contains(status.Limits, limitFailed):
		set(metav1.ConditionFalse, conditions.ReasonNotRecorded,
			"the table has no FAILED status, so rejected events are retried indefinitely")
	default:
		set(metav1.ConditionFalse, conditions.ReasonNoFailedEvents, "no row is FAILED")
	}
}

// setBacklog fills in status.backlog from the newest sample. Without a recent one, it falls back to
// the last known sample, which may be newer than the last write.
func (s *relayScope) setBacklog(status *v1beta1.OutboxRelayStatus) {
	sample, known := s.observation.Newest()
	if !known {
		if s.state.backlog != nil {
			status.Backlog = s.state.backlog.DeepCopy()
		}
		return
	}
	defer func() { s.state.backlog = status.Backlog }()
	status.Limits = s.observation.Limits()
	b, rates := sample.Backlog, s.observation.Rates()
	status.Backlog = &v1beta1.BacklogStatus{
		OldestEligibleAgeSeconds: new(int64(b.OldestEligibleAgeSeconds)),
		OldestUnsentAgeSeconds:   new(int64(b.OldestUnsentAgeSeconds)),
		Eligible:                 new(b.Eligible),
		InFlight:                 new(b.InFlight),
		ExpiredLeases:            new(b.ExpiredLeases),
		Failed:                   new(b.Failed),
		PublishedPerMinute:       new(rates.Published),
		ReclaimedPerMinute:       new(rates.Reclaimed),
		RejectedStalePerMinute:   new(rates.Stale),
		TableBytes:               b.TableBytes,
		SampledAt:                new(statusTime(sample.At)),
	}
	if s.relay.Spec.ByShard() { // Claims by shard are not stored in rows, so they cannot be counted.
		status.Backlog.InFlight, status.Backlog.ExpiredLeases, status.Backlog.ReclaimedPerMinute = nil, nil, nil
	}
	if s.relay.Spec.EffectiveOrderingMode() != v1beta1.OrderingNone {
		status.Backlog.Blocked, status.Backlog.BlockedBy = new(b.Blocked), b.BlockedBy
	}
	if b.EstimatedRows > 0 {
		status.Backlog.EstimatedRows = new(b.EstimatedRows)
	}
	if b.Cap > 0 {
		status.Backlog.CountLimit = new(b.Cap)
	}
	if b.ArrivalsPerMinute != nil {
		status.Backlog.ArrivalsPerMinute = new(int64(*b.ArrivalsPerMinute))
	}
}

// setEventsInDoubt sets the count of events that may have been published twice. It keeps the last
// known total while no relay reports one.
func (s *relayScope) setEventsInDoubt(status *v1beta1.OutboxRelayStatus) {
	s.state.eventsInDoubt = cmp.Or(s.observation.EventsInDoubt(), s.state.eventsInDoubt, status.EventsInDoubt)
	if s.relay.Spec.Delivery != v1beta1.DeliveryExactlyOnce {
		s.state.eventsInDoubt = nil
	}
	status.EventsInDoubt = s.state.eventsInDoubt
}

func (s *relayScope) setBacklogKnown(status *v1beta1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1beta1.ConditionBacklogKnown, value, reason, message)
	}
	_, known := s.observation.Newest()
	// After an outage, stay False until there is a sample. Going through Unknown would lose the
	// Kubernetes event that announces the recovery.
	before := valueOf(meta.FindStatusCondition(status.Conditions, v1beta1.ConditionBacklogKnown))
	hasFailed := before.Reason == conditions.ReasonTableNotSampled
	switch {
	case known:
		set(metav1.ConditionTrue, conditions.ReasonSampled, "a relay has sampled the backlog recently")
	case s.observation.AwaitsFirstSample() && !hasFailed:
		set(metav1.ConditionUnknown, conditions.ReasonWaitingForRelays, "the relays are starting, and have not sampled the backlog yet")
	case len(s.observation.Responses) > 0:
		set(metav1.ConditionFalse, conditions.ReasonTableNotSampled,
			"the relays respond but cannot sample the backlog: see DatabaseReachable, "+
				"SchemaValid and the relays' logs"+staleBacklogNote(status.Backlog))
	case s.observation.Running > s.observation.Starting:
		set(metav1.ConditionFalse, conditions.ReasonNoRelayAnswers, describePollFailure(s.observation)+staleBacklogNote(status.Backlog))
	case s.observation.Starting > 0:
		set(metav1.ConditionUnknown, conditions.ReasonWaitingForRelays, "the relays are starting or restarting, and have not reported yet")
	case s.hasAdoptedRelays || s.unmanagedPod != "":
		set(metav1.ConditionUnknown, conditions.ReasonWaitingForRelays, "the running relays do not report to this resource")
	case s.relay.Spec.Suspend:
		set(metav1.ConditionUnknown, conditions.ReasonSuspended, "no relay is running to sample the backlog")
	default:
		set(metav1.ConditionUnknown, conditions.ReasonWaitingForRelays, "no relay is running yet")
	}
}

// staleBacklogNote returns the suffix for messages about an unknown backlog. It quotes the time of
// the last sample, so the text does not change until the next one.
func staleBacklogNote(b *v1beta1.BacklogStatus) string {
	if b == nil || b.SampledAt == nil {
		return "; scaling is paused"
	}
	return fmt.Sprintf("; scaling is paused, and status.backlog dates from %s, so the real ages may be higher",
		b.SampledAt.UTC().Format(time.RFC3339))
}

// describePollFailure says why there is no report. It points to the network only if a relay is
// ready, because that relay answers the kubelet on the same port.
func describePollFailure(o backlog.Observation) string {
	switch {
	case errors.Is(o.Failure, backlog.ErrMalformed):
		return "the operator cannot read the relays' reports: check whether spec.image is too old or too new for it"
	case errors.Is(o.Failure, backlog.ErrForeign):
		return "the reports do not come from this fleet's relays: something else answers at the pods' addresses"
	case errors.Is(o.Failure, backlog.ErrRefused):
		return fmt.Sprintf("the operator's requests to the relays on port %d get an HTTP error: "+
			"check whether a proxy or service mesh intercepts them",
			resources.ReportPort)
	case o.Ready == 0:
		return fmt.Sprintf("no relay is ready, and none answers the operator on port %d: check the pods' events and logs",
			resources.ReportPort)
	default:
		return fmt.Sprintf("relays are ready, but the operator's requests to port %d get no answer: "+
			"check that your network policies and service mesh allow them", resources.ReportPort)
	}
}
