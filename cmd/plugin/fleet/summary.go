package fleet

import (
	"cmp"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
)

// Summary holds the state and the main figures of a fleet, for display. A nil number is unknown.
type Summary struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Identity  `json:",inline"`

	State State `json:"state"`
	// Reason and Message explain the state, and Next says what to do about it.
	Reason  string `json:"reason"`
	Message string `json:"message"`
	Next    string `json:"next,omitempty"`
	// Problems are the conditions that are not healthy, the worst first.
	Problems []Problem `json:"problems,omitempty"`

	AgeSeconds    *int64 `json:"ageSeconds,omitempty"`
	TargetSeconds int32  `json:"targetSeconds"`
	Waiting       *int64 `json:"waiting,omitempty"`
	Failed        *int64 `json:"failed,omitempty"`
	// Blocked counts the events that wait behind an earlier event with the same key. They are left
	// out of Waiting and AgeSeconds, but included in OldestUnsentSeconds.
	Blocked             *int64 `json:"blocked,omitempty"`
	OldestUnsentSeconds *int64 `json:"oldestUnsentSeconds,omitempty"`
	// BlockedBy are the ids of up to ten FAILED events that block others.
	BlockedBy []string `json:"blockedBy,omitempty"`
	// Estimated is an estimate of Waiting plus Blocked, for a backlog that has reached CountLimit.
	Estimated *int64 `json:"estimated,omitempty"`
	// CountLimit caps Waiting, Failed and Blocked: a count that equals it means "or more".
	CountLimit      *int64   `json:"countLimit,omitempty"`
	EventsPerSecond *float64 `json:"eventsPerSecond,omitempty"`
	// SampledAt is when the numbers above were measured. The operator writes small changes only
	// every ten minutes.
	SampledAt *metav1.Time `json:"sampledAt,omitempty"`

	Delivery string `json:"delivery"`
	// Ordering is Key or None.
	Ordering string `json:"ordering"`
	// EventsInDoubt counts the events that may have been published twice since the table's journal
	// was created. It is set only with ExactlyOnce.
	EventsInDoubt *int64 `json:"eventsInDoubt,omitempty"`

	ReadyRelays int32 `json:"readyRelays"`
	// SpareRelays counts the ready relays that are on standby and own no shard of the table.
	SpareRelays   int32  `json:"spareRelays,omitempty"`
	DesiredRelays *int32 `json:"desiredRelays,omitempty"`
	Suspended     bool   `json:"suspended"`
	// mayStillRun is set for a suspended fleet until the operator reports that its relays have
	// stopped.
	mayStillRun bool
}

// Summarize reads a fleet's status.
func Summarize(relay *v1beta1.OutboxRelay, now time.Time) Summary {
	s := Summary{
		Namespace:     relay.Namespace,
		Name:          relay.Name,
		Identity:      identityOf(relay),
		Suspended:     relay.Spec.Suspend,
		TargetSeconds: relay.Spec.Scaling.Effective().TargetBacklogAgeSeconds,
		Delivery:      relay.Spec.EffectiveDelivery(),
		Ordering:      relay.Spec.EffectiveOrderingMode(),
		EventsInDoubt: relay.Status.EventsInDoubt,
	}
	if b := relay.Status.Backlog; b != nil {
		s.Failed, s.CountLimit, s.SampledAt = b.Failed, b.CountLimit, b.SampledAt
		s.AgeSeconds, s.Waiting = b.OldestEligibleAgeSeconds, b.Eligible
		s.Blocked, s.BlockedBy, s.OldestUnsentSeconds, s.Estimated = b.Blocked, b.BlockedBy, b.OldestUnsentAgeSeconds, b.EstimatedRows
		if b.PublishedPerMinute != nil {
			s.EventsPerSecond = new(float64(*b.PublishedPerMinute) / 60)
		}
		if !conditions.IsSampled(&relay.Status) || now.Sub(b.SampledAt.Time) > staleAfter {
			s = s.withoutOldNumbers()
		}
	}
	if ready := relay.Status.ReadyReplicas; ready != nil {
		s.ReadyRelays, s.SpareRelays = *ready, relay.Status.SpareReplicas
	}
	s.DesiredRelays = desiredRelays(relay)
	problems := problemsOf(relay, now)
	for _, p := range problems {
		s.Problems = append(s.Problems, withAdvice(relay, p))
	}
	s.mayStillRun = s.Suspended && !isStopReported(relay)
	worst := withAdvice(relay, conditions.Headline(&relay.Spec, &relay.Status, problems))
	s.State, s.Reason, s.Message, s.Next = worst.State, worst.Reason, worst.Message, worst.Next
	return s
}

// withoutOldNumbers clears the figures of an outdated sample. It keeps a count of FAILED events,
// because they stay FAILED until someone repairs them.
func (s Summary) withoutOldNumbers() Summary {
	s.AgeSeconds, s.OldestUnsentSeconds, s.EventsPerSecond = nil, nil, nil
	s.Waiting, s.Blocked, s.BlockedBy, s.Estimated = nil, nil, nil, nil
	if s.Failed != nil && *s.Failed == 0 {
		s.Failed = nil
	}
	return s
}

// HasMuchOlderUnsent reports whether the oldest unsent event is at least twice as old as the
// backlog age, and at least a minute older. The backlog age leaves out events that are not due,
// such as those that await a retry for a missing topic. A smaller difference is normal, because
// events are in flight or are retried briefly.
func (s Summary) HasMuchOlderUnsent() bool {
	if s.AgeSeconds == nil || s.OldestUnsentSeconds == nil {
		return false
	}
	age, oldest := *s.AgeSeconds, *s.OldestUnsentSeconds
	return oldest >= 2*age && oldest >= age+60
}

// WithFlags does for a replay what Summary.WithFlags does for a fleet.
func (s ReplaySummary) WithFlags(flags []string) ReplaySummary {
	s.Message, s.Next = withFlags(s.Message, flags), withFlags(s.Next, flags)
	return s
}

// SortWorstFirst sorts fleets by state, then by how far the backlog age is over its target.
func SortWorstFirst(fleets []Summary) { slices.SortFunc(fleets, WorstFirst) }

// WorstFirst is the comparison of SortWorstFirst.
func WorstFirst(a, b Summary) int {
	return cmp.Or(a.State.Compare(b.State), cmp.Compare(b.overTarget(), a.overTarget()),
		strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Name, b.Name))
}

// overTarget returns the backlog age divided by its target. The result is at least 1, so that
// fleets within their target do not keep swapping places in a list.
func (s Summary) overTarget() float64 {
	if s.AgeSeconds == nil {
		return 1
	}
	return max(1, float64(*s.AgeSeconds)/float64(s.TargetSeconds))
}
