package pipeline

import (
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// RetryPolicy applies to events that the broker refuses individually.
type RetryPolicy struct {
	// An event with a retriable error becomes FAILED once it has reached both MaxAttempts and MaxAge.
	// MaxAge does not apply to a poison event, or to a table without a createdAt column.
	MaxAttempts int
	MaxAge      time.Duration
	// Backoff is the wait after the first refusal; it doubles up to MaxBackoff.
	Backoff, MaxBackoff time.Duration
}

// plan has one settlement per event of a batch, and the indexes of the events to release.
type plan struct {
	settlements []event.Settlement
	unsent      []int
	unknown     []int
}

// mayBePublished is the last error of a poison event that the broker never acknowledges.
const mayBePublished = problem.WhyUnacknowledged + "; it may have been published"

// plan maps outcomes to settlements. With unackedByHealthyBroker, an unknown outcome counts as an
// attempt, which eventually isolates the poison event. jitter returns a number in [0, 1).
func (p RetryPolicy) plan(
	table event.Capabilities, b event.Batch, outcomes []event.Outcome, unackedByHealthyBroker bool, jitter func() float64,
) plan {
	result := plan{settlements: make([]event.Settlement, len(b.Events))}
	for i := range b.Events {
		e := b.Events[i]
		switch outcomes[i].Kind {
		case event.Published:
			result.settlements[i] = event.Settlement{Action: event.Sent}
		case event.RetriableError:
			if outcomes[i].RetryAfter > 0 {
				result.settlements[i] = afterTopicOutage(outcomes[i], jitter())
				continue
			}
			result.settlements[i] = p.afterRetriableError(table, e, outcomes[i].Reason, jitter())
		case event.PermanentError:
			result.settlements[i] = p.afterPermanentError(table, e, outcomes[i].Reason)
		case event.Unsent:
			result.unsent = append(result.unsent, i)
		case event.Unknown:
			// The first case must stay first. If the broker had an outage, the event is not to blame,
			// and it must not fail however many attempts it has (guarantee I3). Only an event that a
			// healthy broker has ignored while it was sent alone is known to be the cause.
			switch {
			case !unackedByHealthyBroker:
				result.unknown = append(result.unknown, i)
			case b.Isolated && table.HasFailedStatus && p.isOutOfAttempts(table, e):
				result.settlements[i] = event.Settlement{Action: event.Fail, Reason: mayBePublished}
			default: // Action Leave: the lease expires, and the attempt counts.
			}
		}
	}
	return result
}

func (p RetryPolicy) isOutOfAttempts(table event.Capabilities, e event.Event) bool {
	return table.HasAttempts && e.Attempts >= p.MaxAttempts
}

// afterRetriableError schedules a retry, or fails the event once it has reached both MaxAttempts
// and MaxAge. In a table without a createdAt column, MaxAttempts alone decides. In a table without
// an attempts column or a FAILED status, the event is always retried.
func (p RetryPolicy) afterRetriableError(table event.Capabilities, e event.Event, reason string, jitter float64) event.Settlement {
	usedUp := p.isOutOfAttempts(table, e) && (!table.HasCreatedAt || p.age(e) >= p.MaxAge)
	if usedUp && table.HasFailedStatus {
		return event.Settlement{Action: event.Fail, Reason: reason}
	}
	return event.Settlement{Action: event.Retry, Delay: p.delay(e.Attempts, jitter), Reason: reason}
}

// afterTopicOutage schedules a retry for an event whose topic has an outage, so that claims reach
// the events of other topics. Like any outage, that costs no attempt and fails no event (guarantee
// I3). The delay is random, between half of RetryAfter and all of it, so that the retries do not
// come together and crowd out new events.
func afterTopicOutage(o event.Outcome, jitter float64) event.Settlement {
	delay := o.RetryAfter - time.Duration(float64(o.RetryAfter)/2*jitter)
	return event.Settlement{Action: event.Retry, Delay: delay, Reason: o.Reason, Uncounted: true}
}

// age returns the age of the event. If the row's createdAt was left unset, it returns a lower bound
// instead: the sum of the shortest possible backoffs between the attempts so far.
func (p RetryPolicy) age(e event.Event) (age time.Duration) {
	if e.Age > 0 || !e.CreatedAt.IsZero() {
		return e.Age
	}
	for attempt := 1; attempt < e.Attempts && age < p.MaxAge; attempt++ {
		age += p.delay(attempt, 1)
	}
	return age
}

// minSlowReads keeps a low MaxAttempts from failing an event for a few unlucky timeouts.
const minSlowReads = 3

// afterPermanentError fails the event, or retries it with the longest backoff if the table has no
// FAILED status. The exception is an event whose row was too slow to read, which gets a few more
// tries. MaxAge does not extend those, because each try delays other events.
func (p RetryPolicy) afterPermanentError(table event.Capabilities, e event.Event, reason string) event.Settlement {
	hasReadsLeft := !table.HasAttempts || e.Attempts <= max(p.MaxAttempts, minSlowReads)
	if e.TooSlow && hasReadsLeft {
		return event.Settlement{Action: event.Retry, Delay: p.delay(e.Attempts, 0), Reason: reason}
	}
	if table.HasFailedStatus {
		return event.Settlement{Action: event.Fail, Reason: reason}
	}
	return event.Settlement{Action: event.Retry, Delay: p.MaxBackoff, Reason: reason}
}

// delay is an exponential backoff, less up to 10 % of jitter.
func (p RetryPolicy) delay(attempts int, jitter float64) time.Duration {
	d := p.Backoff
	for n := 1; n < attempts && d < p.MaxBackoff; n++ {
		d *= 2
	}
	d = min(d, p.MaxBackoff)
	return d - time.Duration(float64(d)/10*jitter)
}
