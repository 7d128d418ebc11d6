package fleet

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/decoding"
	"github.com/relayfleet/relayfleet/controllers/remedies"
)

// State is a fleet's health in one word.
type State = conditions.State

// The states. docs/reference/plugin.md explains them.
const (
	Stalled      = conditions.Stalled
	NotReady     = conditions.NotReady
	Outage       = conditions.Outage
	Unknown      = conditions.Unknown
	Behind       = conditions.Behind
	FailedEvents = conditions.FailedEvents
	Blocked      = conditions.Blocked
	Warning      = conditions.Warning
	Updating     = conditions.Updating
	Suspended    = conditions.Suspended
	Publishing   = conditions.Publishing
)

// States lists all states, the worst first.
var States = conditions.States

// Problem is a condition that is not healthy, in plain text.
type Problem struct {
	State State `json:"state"`
	// Condition is empty for a problem of the operator itself.
	Condition string `json:"condition,omitempty"`
	Reason    string `json:"reason"`
	Message   string `json:"message"`
	Next      string `json:"next,omitempty"`
	// Since is when the condition became unhealthy, possibly for another reason.
	Since metav1.Time `json:"since,omitzero"`
}

func withAdvice(relay *v1beta1.OutboxRelay, p conditions.Problem) Problem {
	// A warning changes only the reason of a healthy condition, which leaves its time as it was.
	if p.Type != "" && !conditions.IsUnhealthy(&p.Condition) {
		p.LastTransitionTime = metav1.Time{}
	}
	// With ordering mode Table, the problem comes from the condition Publishing, which has no causes.
	if causes, _ := causesAndSteps(relay); p.Reason == conditions.ReasonEventsFailed && causes != "" {
		p.Message = remedies.WithCauses(p.Message, causes)
	}
	return Problem{
		State:     p.State,
		Condition: p.Type,
		Reason:    p.Reason,
		Message:   p.Message,
		Next:      nextStep(relay, p),
		Since:     p.LastTransitionTime,
	}
}

// problemsOf lists a fleet's problems, the worst first. A cause that shows in several conditions is
// listed once.
func problemsOf(relay *v1beta1.OutboxRelay, now time.Time) []conditions.Problem {
	if problem := decoding.Problem(relay); problem != "" {
		return []conditions.Problem{
			conditions.NewProblem(Stalled, conditions.ReasonUndecodable, "the stored resource cannot be read: "+problem),
		}
	}
	problems := append(conditions.Problems(&relay.Spec, &relay.Status), operatorProblems(relay, now)...)
	slices.SortStableFunc(problems, func(a, b conditions.Problem) int { return a.State.Compare(b.State) })
	return problems
}

// staleAfter is the age at which a status counts as outdated. The operator refreshes it every ten
// minutes.
const staleAfter = 20 * time.Minute

// The plugin derives these reasons itself. They appear in no condition.
const reasonNoStatus, reasonStatusOutdated = "NoStatus", "StatusOutdated"

// operatorProblems returns a problem if the status is missing, outdated or behind the spec, so that
// such a fleet does not look healthy.
func operatorProblems(relay *v1beta1.OutboxRelay, now time.Time) []conditions.Problem {
	status := relay.Status
	switch {
	case len(status.Conditions) == 0:
		return []conditions.Problem{conditions.NewProblem(Unknown, reasonNoStatus, "the operator has not reported on this fleet")}
	case conditions.IsSampled(&status) && now.Sub(status.Backlog.SampledAt.Time) > staleAfter:
		outdated := conditions.NewProblem(Unknown, reasonStatusOutdated, "the operator has not updated the status for over 20 minutes")
		outdated.LastTransitionTime = *status.Backlog.SampledAt
		return []conditions.Problem{outdated}
	case status.ObservedGeneration < relay.Generation:
		return []conditions.Problem{
			conditions.NewProblem(Updating, conditions.ReasonChangeNotSeen, "the operator has not yet applied the latest change"),
		}
	default:
		return nil
	}
}
