package outboxrelay

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
)

const statePublishing conditions.State = "Publishing"

// setSummary runs after the conditions are set.
func (s *relayScope) setSummary(status *v1alpha1.OutboxRelayStatus) {
	status.Summary = &v1alpha1.Summary{State: string(stateOf(&s.relay.Spec, status))}
	if b := status.Backlog; conditions.IsSampled(status) {
		status.Summary.LagSeconds, status.Summary.Blocked, status.Summary.OldestUnsentSeconds = b.OldestEligibleAgeSeconds, b.Blocked, b.OldestUnsentAgeSeconds
	}
}

func stateOf(spec *v1alpha1.OutboxRelaySpec, status *v1alpha1.OutboxRelayStatus) conditions.State {
	states := []conditions.State{statePublishing}
	if spec.Suspend {
		states = append(states, conditions.Suspended)
	}
	for _, p := range conditions.Problems(status) {
		if !spec.Suspend || conditions.MayDefeatSuspension(p.State, p.Reason) {
			states = append(states, p.State)
		}
	}
	if !spec.Suspend && conditions.IsBlockedByRetries(spec, status) {
		states = append(states, conditions.Blocked)
	}
	switch worst := slices.MinFunc(states, conditions.State.Compare); {
	case worst == statePublishing && !meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionBacklogKnown):
		return conditions.Unknown
	case worst == conditions.FailedEvents && valueOf(valueOf(status.Backlog).Blocked) > 0:
		return conditions.Blocked
	default:
		return worst
	}
}
