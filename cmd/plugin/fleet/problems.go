package fleet

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/decoding"
	"github.com/relayfleet/relayfleet/relay/report"
)

// reasonChangeNotSeen is a reason of the plugin alone: no condition has it.
const reasonChangeNotSeen = "ChangeNotSeen"

// State is a fleet's health in one word.
type State string

// The states. docs/reference/plugin.md explains them.
const (
	Stalled      State = "Stalled"
	NotReady     State = "NotReady"
	Outage       State = "Outage"
	Unknown      State = "Unknown"
	Behind       State = "Behind"
	FailedEvents State = "FailedEvents"
	Blocked      State = "Blocked"
	Warning      State = "Warning"
	Updating     State = "Updating"
	Suspended    State = "Suspended"
	Healthy      State = "Healthy"
)

// States lists the worst first.
var States = []State{Stalled, NotReady, Outage, Unknown, Behind, FailedEvents, Blocked, Warning, Updating, Suspended, Healthy}

func (s State) compare(other State) int {
	return cmp.Compare(slices.Index(States, s), slices.Index(States, other))
}

// stateOf is what a condition means when it is not healthy. All others mean Warning.
var stateOf = map[string]State{
	v1alpha1.ConditionStalled:             Stalled,
	v1alpha1.ConditionReady:               NotReady,
	v1alpha1.ConditionAvailable:           NotReady,
	v1alpha1.ConditionDatabaseReachable:   Outage,
	v1alpha1.ConditionSchemaValid:         Outage,
	v1alpha1.ConditionTableOwned:          Outage,
	v1alpha1.ConditionBrokerReachable:     Outage,
	v1alpha1.ConditionPublishing:          Outage,
	v1alpha1.ConditionBacklogKnown:        Unknown,
	v1alpha1.ConditionBacklogWithinTarget: Behind,
	v1alpha1.ConditionBacklogOverLimit:    Behind,
	v1alpha1.ConditionFailedEvents:        FailedEvents,
	v1alpha1.ConditionReconciling:         Updating,
}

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

// problemsOf lists each reason once, although several conditions may repeat it.
func problemsOf(relay *v1alpha1.OutboxRelay, now time.Time) []Problem {
	if problem := decoding.Problem(relay); problem != "" {
		return []Problem{{
			State: Stalled, Reason: conditions.ReasonUndecodable, Message: "the stored resource cannot be read: " + problem,
			Next: plainText(conditions.Action(v1alpha1.ConditionStalled, conditions.ReasonUndecodable)),
		}}
	}
	var problems []Problem
	for _, c := range relay.Status.Conditions {
		if isProblem(c) && !isConsequence(relay, c) {
			problems = append(problems, Problem{
				State: cmp.Or(stateOf[c.Type], Warning), Condition: c.Type, Reason: c.Reason, Message: c.Message,
				Next: nextStep(relay, c), Since: c.LastTransitionTime,
			})
		}
	}
	problems = slices.Concat(problems, operatorProblems(relay, now), retryProblems(relay))
	// Ready names the cause, and Available and Publishing only the effect.
	rank := map[string]int{v1alpha1.ConditionAvailable: 1, v1alpha1.ConditionPublishing: 1}
	slices.SortStableFunc(problems, func(a, b Problem) int {
		return cmp.Or(a.State.compare(b.State), cmp.Compare(rank[a.Condition], rank[b.Condition]))
	})
	seen := map[string]bool{}
	return slices.DeleteFunc(problems, func(p Problem) bool {
		isRepeated := seen[p.Reason]
		seen[p.Reason] = true
		return isRepeated
	})
}

// isProblem includes two reasons of status Unknown: relays that claim nothing, and relays that the operator cannot stop.
func isProblem(c metav1.Condition) bool {
	return conditions.IsUnhealthy(&c) && c.Reason != conditions.ReasonSuspended || c.Reason == string(report.TableNotOwned) || c.Reason == conditions.ReasonUnmanagedRelays
}

// isConsequence is true for a condition whose cause another condition states better.
func isConsequence(relay *v1alpha1.OutboxRelay, c metav1.Condition) bool {
	all := relay.Status.Conditions
	switch c.Type {
	case v1alpha1.ConditionReady: // A fleet that publishes during a change is updating, not down.
		change := meta.FindStatusCondition(all, v1alpha1.ConditionReconciling)
		return conditions.IsUnhealthy(change) && change.Reason == c.Reason && meta.IsStatusConditionTrue(all, v1alpha1.ConditionAvailable)
	case v1alpha1.ConditionScalingActive:
		return slices.ContainsFunc(all, func(other metav1.Condition) bool { return other.Type != c.Type && conditions.IsUnhealthy(&other) })
	default:
		return false
	}
}

// retryProblems names events that have long been blocked by retries, for which there is no condition.
func retryProblems(relay *v1alpha1.OutboxRelay) []Problem {
	b, target := relay.Status.Backlog, int64(relay.Spec.Scaling.Effective().TargetBacklogAgeSeconds)
	if !isSampled(relay.Status) || ptr.Deref(b.Blocked, 0) == 0 || ptr.Deref(b.Failed, 0) > 0 || ptr.Deref(b.OldestUnsentAgeSeconds, 0) <= target {
		return nil
	}
	return []Problem{{
		State: Blocked, Reason: "BlockedByRetries", Message: "events are blocked by an earlier event of their key that awaits a retry",
		Next: "Read why it was refused with " + command("logs", relay, "") + ".",
	}}
}

// staleAfter is two of the operator's heartbeats.
const staleAfter = 20 * time.Minute

// isSampled is false while the status only keeps the last sample.
func isSampled(status v1alpha1.OutboxRelayStatus) bool {
	return meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionBacklogKnown) && status.Backlog != nil && status.Backlog.SampledAt != nil
}

// operatorProblems keeps a status that no operator maintains from looking healthy.
func operatorProblems(relay *v1alpha1.OutboxRelay, now time.Time) []Problem {
	const checkOperator = "If it lasts, check that the operator runs and serves this namespace."
	status := relay.Status
	switch {
	case len(status.Conditions) == 0:
		return []Problem{{State: Unknown, Reason: "NoStatus", Message: "the operator has not reported on this fleet", Next: checkOperator}}
	case isSampled(status) && now.Sub(status.Backlog.SampledAt.Time) > staleAfter:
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
