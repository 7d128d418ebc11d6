package controllers

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// Conditions of the fleet and its backlog. Their messages have no numbers that move:
// a message that differs would be written each time. Status has the numbers.

// limitFailed is what a relay says of a table that cannot record FAILED.
const limitFailed = "failed"

// setBacklogWithinTarget ends trouble only at half of the target: an age that moves
// around the target is one time of trouble, not many.
func (s *scope) setBacklogWithinTarget(status *v1alpha1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1alpha1.ConditionBacklogWithinTarget, value, reason, message)
	}
	look, known := s.observation.Newest()
	if !known {
		set(metav1.ConditionUnknown, reasonNotReported, "no relay has looked at the table lately")
		return
	}
	target := s.policy.TargetBacklogAge.Seconds()
	limit := target
	if meta.IsStatusConditionFalse(status.Conditions, v1alpha1.ConditionBacklogWithinTarget) {
		limit = target / 2
	}
	if look.Backlog.OldestEligibleAgeSeconds > limit {
		set(metav1.ConditionFalse, reasonBacklogOverTarget, fmt.Sprintf(
			"the oldest row has been due for longer than the target of %.0f s; this passes at half of it", target))
		return
	}
	set(metav1.ConditionTrue, reasonWithinTarget, fmt.Sprintf("no row has been due for longer than the target of %.0f s", target))
}

// setBacklogOverLimit ends trouble at nine tenths of a limit, for the same reason.
func (s *scope) setBacklogOverLimit(status *v1alpha1.OutboxRelayStatus) {
	limits := s.relay.Spec.Backlog
	if limits == (v1alpha1.BacklogLimits{}) {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionBacklogOverLimit)
		return
	}
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1alpha1.ConditionBacklogOverLimit, value, reason, message)
	}
	look, known := s.observation.Newest()
	b := status.Backlog
	over := func(n, limit int64) bool {
		if meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionBacklogOverLimit) {
			limit -= limit / 10
		}
		return n > limit
	}
	switch {
	case !known || limits.LimitBytes > 0 && b.TableBytes == nil && limits.LimitRows == 0:
		set(metav1.ConditionUnknown, reasonNotReported, "no relay has looked at the table lately")
	case limits.LimitRows > 0 && over(look.Backlog.Eligible, limits.LimitRows):
		set(metav1.ConditionTrue, reasonTooManyRows, fmt.Sprintf("more rows wait than spec.backlog.limitRows, %d, allows; this passes at nine tenths of it", limits.LimitRows))
	case limits.LimitBytes > 0 && b.TableBytes != nil && over(*b.TableBytes, limits.LimitBytes):
		set(metav1.ConditionTrue, reasonTableTooLarge, fmt.Sprintf("the table is larger than spec.backlog.limitBytes, %d, allows; this passes at nine tenths of it", limits.LimitBytes))
	case limits.LimitRows > 0 && look.Backlog.Cap > 0 && look.Backlog.Eligible >= look.Backlog.Cap:
		set(metav1.ConditionUnknown, reasonCountingStops, fmt.Sprintf(
			"at least %d rows wait, and counting stops there: spec.backlog.limitRows, %d, cannot be judged; limitBytes can", look.Backlog.Cap, limits.LimitRows))
	default:
		set(metav1.ConditionFalse, reasonWithinLimits, "the backlog is within spec.backlog")
	}
}

func (s *scope) setFailedEvents(status *v1alpha1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1alpha1.ConditionFailedEvents, value, reason, message)
	}
	look, known := s.observation.Newest()
	switch {
	case !known:
		set(metav1.ConditionUnknown, reasonNotReported, "no relay has looked at the table lately")
	case look.Backlog.Failed > 0:
		set(metav1.ConditionTrue, reasonEventsFailed,
			"rows are FAILED and wait for somebody: status.backlog.failed says how many; an OutboxReplay publishes them")
	case slices.Contains(status.Limits, limitFailed):
		set(metav1.ConditionFalse, reasonNotRecorded, "the table cannot record FAILED: events are tried for ever")
	default:
		set(metav1.ConditionFalse, reasonNoFailedEvents, "no row is FAILED")
	}
}

// setBacklog keeps the last known values where nothing newer is known: those of the
// last look, which may be newer than the last write.
func (s *scope) setBacklog(status *v1alpha1.OutboxRelayStatus) {
	look, known := s.observation.Newest()
	if !known {
		if s.track.backlog != nil {
			status.Backlog = s.track.backlog.DeepCopy()
		}
		return
	}
	defer func() { s.track.backlog = status.Backlog }()
	status.Limits = s.observation.Limits()
	b, rates := look.Backlog, s.observation.Rates()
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
		SampledAt:                new(inStatus(look.At)),
	}
	if b.Cap > 0 {
		status.Backlog.CountLimit = new(b.Cap)
	}
	if b.ArrivalsPerMinute != nil {
		status.Backlog.ArrivalsPerMinute = new(int64(*b.ArrivalsPerMinute))
	}
}

func (s *scope) setBacklogKnown(status *v1alpha1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1alpha1.ConditionBacklogKnown, value, reason, message)
	}
	_, known := s.observation.Newest()
	switch {
	case known:
		set(metav1.ConditionTrue, reasonSampled, "a relay has looked at the table lately")
	case len(s.observation.Answers) > 0:
		set(metav1.ConditionFalse, reasonTableNotSampled,
			"the relays answer and cannot look at the table: see DatabaseReachable and SchemaValid"+lastKnown(status.Backlog))
	case s.observation.Running > 0:
		set(metav1.ConditionFalse, reasonNoRelayAnswers,
			"no running relay "+silence(s.observation.Failure)+lastKnown(status.Backlog))
	case s.hasAdoptedRelays || s.unmanagedPod != "":
		set(metav1.ConditionUnknown, reasonWaitingForRelays, "the running relays do not report to this resource")
	case s.relay.Spec.Suspend:
		set(metav1.ConditionUnknown, reasonSuspended, "no relay runs that could look at the table")
	default:
		set(metav1.ConditionUnknown, reasonWaitingForRelays, "no relay is running yet")
	}
}

// lastKnown is the end of a sentence about a backlog that is not known any more. The
// time in it stays the same until one is known again.
func lastKnown(b *v1alpha1.BacklogStatus) string {
	if b == nil || b.SampledAt == nil {
		return "; the size is held"
	}
	return fmt.Sprintf("; status.backlog is of %s, its ages mean at least, and the size is held", b.SampledAt.UTC().Format(time.RFC3339))
}

// silence says what no relay does, and what may be the cause.
func silence(failure error) string {
	switch {
	case errors.Is(failure, backlog.ErrMalformed):
		return "gives a report that this operator can read: spec.image may be too old or too new"
	case errors.Is(failure, backlog.ErrForeign):
		return "reports as one of this resource: something else answers at the pods' addresses"
	case errors.Is(failure, backlog.ErrRefused):
		return fmt.Sprintf("serves a report on port %d: a proxy or mesh may stand between", resources.ReportPort)
	default:
		return fmt.Sprintf("answers the operator on port %d: a network policy or a mesh may forbid it", resources.ReportPort)
	}
}
