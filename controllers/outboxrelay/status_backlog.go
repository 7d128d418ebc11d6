package outboxrelay

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// limitFailed is in a report's limits if the table cannot record FAILED.
const limitFailed = "failed"

// setBacklogWithinTarget recovers only at half of the target, so that the condition does not flap.
func (s *relayScope) setBacklogWithinTarget(status *v1alpha1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1alpha1.ConditionBacklogWithinTarget, value, reason, message)
	}
	sample, known := s.observation.Newest()
	if !known {
		set(metav1.ConditionUnknown, conditions.ReasonNotReported, "no relay has sampled the backlog recently")
		return
	}
	target := s.policy.TargetBacklogAge.Seconds()
	limit := target
	if meta.IsStatusConditionFalse(status.Conditions, v1alpha1.ConditionBacklogWithinTarget) {
		limit = target / 2
	}
	switch {
	case sample.Backlog.OldestEligibleAgeSeconds <= limit:
		set(metav1.ConditionTrue, conditions.ReasonWithinTarget, fmt.Sprintf("the backlog age is within the target of %.0f s", target))
	case s.observation.Throttled():
		set(metav1.ConditionFalse, conditions.ReasonRateLimited, fmt.Sprintf(
			"the broker throttles the relays by a quota, and the backlog age is above the target of %.0f s; the condition recovers at half of it", target))
	case s.isRateLimited():
		set(metav1.ConditionFalse, conditions.ReasonRateLimited, fmt.Sprintf(
			"events wait for the rate limit of %d a second, and the backlog age is above the target of %.0f s; the condition recovers at half of it",
			s.relay.Spec.MaxEventsPerSecond, target))
	case s.drainsAsPlanned(status, sample.Backlog.OldestEligibleAgeSeconds <= target):
		set(metav1.ConditionFalse, conditions.ReasonCatchingUp, catchingUpMessage(*status.Scaling.EstimatedDrainSeconds))
	default:
		set(metav1.ConditionFalse, conditions.ReasonBacklogOverTarget, fmt.Sprintf(
			"the backlog age is above the target of %.0f s; the condition recovers at half of it", target))
	}
}

// drainsAsPlanned is true only if the backlog clears within catchUpSeconds, and follows the scaling
// decision. That has another reason in mode Manual, and at the end of a drain, when the age is
// within the target but not yet at half of it.
func (s *relayScope) drainsAsPlanned(status *v1alpha1.OutboxRelayStatus, isWithinTarget bool) bool {
	decision := valueOf(status.Scaling)
	if left := decision.EstimatedDrainSeconds; left == nil || *left > int64(s.policy.CatchUp.Seconds()) {
		return false
	}
	return decision.Reason == string(scaling.CatchingUp) || decision.Reason == string(scaling.Manual) || isWithinTarget && catchingUp(status) != nil
}

// catchingUpMessage is the only message with a measurement, which shouldWriteStatus treats like the
// others.
func catchingUpMessage(secondsLeft int64) string {
	const conclusion = "the backlog drains as planned"
	if secondsLeft < 120 {
		return fmt.Sprintf("%s, with about %d s left", conclusion, max(1, secondsLeft))
	}
	return fmt.Sprintf("%s, with about %d min left", conclusion, (secondsLeft+30)/60)
}

// catchingUp returns the condition BacklogWithinTarget if it has the reason CatchingUp, or else
// nil.
func catchingUp(status *v1alpha1.OutboxRelayStatus) *metav1.Condition {
	if c := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionBacklogWithinTarget); c != nil && c.Reason == conditions.ReasonCatchingUp {
		return c
	}
	return nil
}

// setBacklogOverLimit recovers only at 90% of a limit, so that the condition does not flap.
func (s *relayScope) setBacklogOverLimit(status *v1alpha1.OutboxRelayStatus) {
	limits := s.relay.Spec.Backlog
	if limits == (v1alpha1.BacklogLimits{}) {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionBacklogOverLimit)
		return
	}
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1alpha1.ConditionBacklogOverLimit, value, reason, message)
	}
	sample, known := s.observation.Newest()
	b := status.Backlog
	counted := sample.Backlog.Eligible + sample.Backlog.Blocked
	over := func(n, limit int64) bool {
		if meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionBacklogOverLimit) {
			limit -= limit / 10
		}
		return n > limit
	}
	switch {
	case !known || limits.LimitBytes > 0 && b.TableBytes == nil && limits.LimitRows == 0:
		set(metav1.ConditionUnknown, conditions.ReasonNotReported, "no relay has sampled the backlog recently")
	case limits.LimitRows > 0 && over(counted, limits.LimitRows):
		set(metav1.ConditionTrue, conditions.ReasonTooManyRows, fmt.Sprintf("more rows wait than spec.backlog.limitRows, %d, allows; the condition recovers at nine tenths of it", limits.LimitRows))
	case limits.LimitRows > 0 && over(sample.Backlog.EstimatedRows, limits.LimitRows):
		set(metav1.ConditionTrue, conditions.ReasonTooManyRows, fmt.Sprintf(
			"by an estimate, more rows wait than spec.backlog.limitRows, %d, allows; the condition recovers at nine tenths of it", limits.LimitRows))
	case limits.LimitBytes > 0 && b.TableBytes != nil && over(*b.TableBytes, limits.LimitBytes):
		set(metav1.ConditionTrue, conditions.ReasonTableTooLarge, fmt.Sprintf(
			"the table is larger than spec.backlog.limitBytes, %d, allows; the condition recovers at nine tenths of it. "+
				"Once a backlog has drained, VACUUM (TRUNCATE) and REINDEX TABLE CONCURRENTLY give its space back", limits.LimitBytes))
	case limits.LimitRows > 0 && sample.Backlog.Cap > 0 && counted >= sample.Backlog.Cap && sample.Backlog.EstimatedRows == 0:
		set(metav1.ConditionUnknown, conditions.ReasonCountingStops, fmt.Sprintf(
			"at least %d rows wait, and counting stops there: spec.backlog.limitRows, %d, cannot be checked; limitBytes can", sample.Backlog.Cap, limits.LimitRows))
	default:
		set(metav1.ConditionFalse, conditions.ReasonWithinLimits, "the backlog is within spec.backlog")
	}
}

func (s *relayScope) setFailedEvents(status *v1alpha1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1alpha1.ConditionFailedEvents, value, reason, message)
	}
	sample, known := s.observation.Newest()
	switch {
	case !known:
		set(metav1.ConditionUnknown, conditions.ReasonNotReported, "no relay has sampled the backlog recently")
	case sample.Backlog.Failed > 0 && sample.Backlog.Blocked > 0 && s.relay.Spec.Ordering.OnFailed != string(settings.Skip):
		set(metav1.ConditionTrue, conditions.ReasonEventsFailed,
			"events are FAILED and wait for an OutboxReplay; later events of their keys are blocked")
	case sample.Backlog.Failed > 0:
		set(metav1.ConditionTrue, conditions.ReasonEventsFailed,
			"events are FAILED and wait for an OutboxReplay")
	case slices.Contains(status.Limits, limitFailed):
		set(metav1.ConditionFalse, conditions.ReasonNotRecorded, "the table cannot record FAILED: events are retried indefinitely")
	default:
		set(metav1.ConditionFalse, conditions.ReasonNoFailedEvents, "no row is FAILED")
	}
}

// setBacklog falls back to the last known sample, which may be newer than the last write.
func (s *relayScope) setBacklog(status *v1alpha1.OutboxRelayStatus) {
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
	status.Backlog = &v1alpha1.BacklogStatus{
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
	if s.relay.Spec.ByShard() { // The table shows no claims, so a zero would be wrong.
		status.Backlog.InFlight, status.Backlog.ExpiredLeases, status.Backlog.ReclaimedPerMinute = nil, nil, nil
	}
	if s.relay.Spec.EffectiveOrderingMode() == v1alpha1.OrderingKey {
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

// setEventsInDoubt keeps the last known total while no relay reports one.
func (s *relayScope) setEventsInDoubt(status *v1alpha1.OutboxRelayStatus) {
	s.state.eventsInDoubt = cmp.Or(s.observation.EventsInDoubt(), s.state.eventsInDoubt, status.EventsInDoubt)
	if s.relay.Spec.Delivery != v1alpha1.DeliveryExactlyOnce {
		s.state.eventsInDoubt = nil
	}
	status.EventsInDoubt = s.state.eventsInDoubt
}

func (s *relayScope) setBacklogKnown(status *v1alpha1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1alpha1.ConditionBacklogKnown, value, reason, message)
	}
	_, known := s.observation.Newest()
	switch {
	case known:
		set(metav1.ConditionTrue, conditions.ReasonSampled, "a relay has sampled the backlog recently")
	case len(s.observation.Responses) > 0:
		set(metav1.ConditionFalse, conditions.ReasonTableNotSampled,
			"the relays respond but cannot sample the backlog: see DatabaseReachable and SchemaValid"+staleBacklogNote(status.Backlog))
	case s.observation.Running > 0:
		set(metav1.ConditionFalse, conditions.ReasonNoRelayAnswers,
			"no running relay "+pollFailureCause(s.observation.Failure)+staleBacklogNote(status.Backlog))
	case s.hasAdoptedRelays || s.unmanagedPod != "":
		set(metav1.ConditionUnknown, conditions.ReasonWaitingForRelays, "the running relays do not report to this resource")
	case s.relay.Spec.Suspend:
		set(metav1.ConditionUnknown, conditions.ReasonSuspended, "no relay is running to sample the backlog")
	default:
		set(metav1.ConditionUnknown, conditions.ReasonWaitingForRelays, "no relay is running yet")
	}
}

// staleBacklogNote ends a message about an unknown backlog. Its time is stable until the next
// sample.
func staleBacklogNote(b *v1alpha1.BacklogStatus) string {
	if b == nil || b.SampledAt == nil {
		return "; the size is held"
	}
	return fmt.Sprintf("; status.backlog was sampled at %s, its ages are lower bounds, and the size is held", b.SampledAt.UTC().Format(time.RFC3339))
}

// pollFailureCause completes "no running relay ..." with the likely cause.
func pollFailureCause(failure error) string {
	switch {
	case errors.Is(failure, backlog.ErrMalformed):
		return "gives a report that this operator can read: spec.image may be too old or too new"
	case errors.Is(failure, backlog.ErrForeign):
		return "reports as one of this resource: something else answers at the pods' addresses"
	case errors.Is(failure, backlog.ErrRefused):
		return fmt.Sprintf("serves a report on port %d: a proxy or mesh may intercept the request", resources.ReportPort)
	default:
		return fmt.Sprintf("answers the operator on port %d: a network policy or a mesh may forbid it", resources.ReportPort)
	}
}
