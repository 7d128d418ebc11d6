package fleet

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/decoding"
)

// reasonChangeNotSeen is a reason of the plugin alone: no condition has it.
const reasonChangeNotSeen = "ChangeNotSeen"

// State is a fleet's health in one word.
type State = conditions.State

// The states. docs/reference/plugin.md explains them.
const (
	Stalled            = conditions.Stalled
	NotReady           = conditions.NotReady
	Outage             = conditions.Outage
	Unknown            = conditions.Unknown
	Behind             = conditions.Behind
	FailedEvents       = conditions.FailedEvents
	Blocked            = conditions.Blocked
	Warning            = conditions.Warning
	Updating           = conditions.Updating
	Suspended          = conditions.Suspended
	Healthy      State = "Healthy"
)

// States lists the worst first.
var States = append(slices.Clone(conditions.States), Healthy)

// Problem is a condition that is not healthy, in plain text.
type Problem struct {
	State State `json:"state"`
	// Condition is empty for a problem of the operator itself.
	Condition string      `json:"condition,omitempty"`
	Reason    string      `json:"reason"`
	Message   string      `json:"message"`
	Next      string      `json:"next,omitempty"`
	Since     metav1.Time `json:"since,omitzero"`
}

// problemsOf lists each cause once, the worst first.
func problemsOf(relay *v1alpha1.OutboxRelay, now time.Time) []Problem {
	if problem := decoding.Problem(relay); problem != "" {
		return []Problem{{
			State: Stalled, Reason: conditions.ReasonUndecodable, Message: "the stored resource cannot be read: " + problem,
			Next: plainText(conditions.Action(v1alpha1.ConditionStalled, conditions.ReasonUndecodable)),
		}}
	}
	var problems []Problem
	for _, p := range conditions.Problems(&relay.Status) {
		problems = append(problems, Problem{
			State: p.State, Condition: p.Type, Reason: p.Reason, Message: p.Message, Next: nextStep(relay, p.Condition), Since: p.LastTransitionTime,
		})
	}
	problems = slices.Concat(problems, operatorProblems(relay, now), retryProblems(relay))
	slices.SortStableFunc(problems, func(a, b Problem) int { return a.State.Compare(b.State) })
	return problems
}

func retryProblems(relay *v1alpha1.OutboxRelay) []Problem {
	if !conditions.IsBlockedByRetries(&relay.Spec, &relay.Status) {
		return nil
	}
	return []Problem{{
		State: Blocked, Reason: "BlockedByRetries", Message: "events are blocked by an earlier event of their key that awaits a retry",
		Next: "Read why it was refused with " + command("logs", relay, "") + ".",
	}}
}

// staleAfter is two of the operator's heartbeats.
const staleAfter = 20 * time.Minute

// operatorProblems keeps a status that no operator maintains from looking healthy.
func operatorProblems(relay *v1alpha1.OutboxRelay, now time.Time) []Problem {
	const checkOperator = "If it lasts, check that the operator runs and serves this namespace."
	status := relay.Status
	switch {
	case len(status.Conditions) == 0:
		return []Problem{{State: Unknown, Reason: "NoStatus", Message: "the operator has not reported on this fleet", Next: checkOperator}}
	case conditions.IsSampled(&status) && now.Sub(status.Backlog.SampledAt.Time) > staleAfter:
		return []Problem{{
			State: Unknown, Reason: "StatusOutdated", Message: "the operator has not updated the status for over 20 minutes",
			Next: checkOperator, Since: *status.Backlog.SampledAt,
		}}
	case status.ObservedGeneration < relay.Generation:
		return []Problem{{State: Updating, Reason: reasonChangeNotSeen, Message: "the operator has not yet applied the latest change", Next: checkOperator}}
	default:
		return nil
	}
}
