package conditions

import (
	"cmp"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// State is a fleet's health in one word. docs/reference/plugin.md explains each.
type State string

// These are the states of a fleet. Headline chooses one for kubectl get, the plugin and the web
// page.
const (
	Stalled      State = "Stalled"
	NotReady     State = "NotReady"
	Outage       State = "Outage"
	Unknown      State = "Unknown"
	Behind       State = "Behind"
	Blocked      State = "Blocked"
	FailedEvents State = "FailedEvents"
	Warning      State = "Warning"
	Updating     State = "Updating"
	Suspended    State = "Suspended"
	Publishing   State = "Publishing"
)

// States lists all states, the worst first.
var States = []State{Stalled, NotReady, Outage, Unknown, Behind, Blocked, FailedEvents, Warning, Updating, Suspended, Publishing}

// Compare orders states from worst to best. A state that is not in States comes last.
func (s State) Compare(other State) int {
	return cmp.Compare(s.rank(), other.rank())
}

func (s State) rank() int {
	if i := slices.Index(States, s); i >= 0 {
		return i
	}
	return len(States)
}

// stateOf maps an unhealthy condition to the fleet's state. A condition that is not listed results
// in Warning.
var stateOf = map[string]State{
	v1beta1.ConditionStalled:                 Stalled,
	v1beta1.ConditionReady:                   NotReady,
	v1beta1.ConditionAvailable:               NotReady,
	v1beta1.ConditionDatabaseReachable:       Outage,
	v1beta1.ConditionSchemaValid:             Outage,
	v1beta1.ConditionTableOwned:              Outage,
	v1beta1.ConditionBrokerReachable:         Outage,
	v1beta1.ConditionSchemaRegistryReachable: Outage,
	v1beta1.ConditionPublishing:              Outage,
	v1beta1.ConditionBacklogKnown:            Unknown,
	v1beta1.ConditionBacklogWithinTarget:     Behind,
	v1beta1.ConditionBacklogOverLimit:        Behind,
	v1beta1.ConditionFailedEvents:            FailedEvents,
	v1beta1.ConditionReconciling:             Updating,
	v1beta1.ConditionProvisioned:             Updating,
}

// Problem is an unhealthy condition with the state that it causes. Type is empty for a problem that
// does not come from a condition.
type Problem struct {
	metav1.Condition

	State State
}

// NewProblem returns a problem that does not come from a condition.
func NewProblem(state State, reason, message string) Problem {
	return Problem{metav1.Condition{Reason: reason, Message: message}, state}
}

// Headline returns the fleet's overall state and its cause, given its problems with the worst
// first. A suspended fleet is shown as Suspended, unless a problem may keep its relays running.
func Headline(spec *v1beta1.OutboxRelaySpec, status *v1beta1.OutboxRelayStatus, problems []Problem) Problem {
	doubt := slices.IndexFunc(problems, mayDefeatSuspension)
	switch {
	case spec.Suspend && doubt >= 0:
		return problems[doubt]
	case spec.Suspend:
		return NewProblem(Suspended, ReasonSuspended, "spec.suspend is true, so events wait in the table")
	case len(problems) > 0:
		return problems[0]
	case !meta.IsStatusConditionTrue(status.Conditions, v1beta1.ConditionBacklogKnown):
		return NewProblem(Unknown, ReasonNotReported, "no relay has reported the backlog yet")
	default:
		return NewProblem(Publishing, ReasonRelaysRunning, "relays are running, and the backlog is within its target")
	}
}

// Problems returns the fleet's problems, the worst first. A reason that several conditions share
// appears once, and conditions that are only symptoms of another one are left out.
func Problems(spec *v1beta1.OutboxRelaySpec, status *v1beta1.OutboxRelayStatus) (problems []Problem) {
	for _, c := range status.Conditions {
		if IsWarning(&c) {
			problems = append(problems, Problem{c, Warning})
		} else if isProblem(c) && !isEffect(status, c) {
			problems = append(problems, Problem{c, cmp.Or(stateOf[c.Type], Warning)})
		}
	}
	problems = withBlockedEvents(spec, status, problems)
	// Among problems with the same state, Available and Publishing come last. They show that the
	// fleet is not working, while the other conditions say why. Only RowsUnclaimable follows them,
	// so that it never hides the reason of another warning from the scripts that match it.
	typeRank := map[string]int{v1beta1.ConditionAvailable: 1, v1beta1.ConditionPublishing: 1}
	reasonRank := map[string]int{ReasonRowsUnclaimable: 2}
	rank := func(p Problem) int { return typeRank[p.Type] + reasonRank[p.Reason] }
	slices.SortStableFunc(problems, func(a, b Problem) int {
		return cmp.Or(a.State.Compare(b.State), cmp.Compare(rank(a), rank(b)))
	})
	seen := map[string]bool{}
	return slices.DeleteFunc(problems, func(p Problem) bool {
		isRepeated := seen[p.Reason]
		seen[p.Reason] = true
		return isRepeated
	})
}

// isProblem reports whether the condition belongs in the list of problems. Two reasons count even
// with status Unknown: TableNotOwned, because the relays then claim nothing, and UnmanagedRelays,
// because the operator cannot stop those pods.
func isProblem(c metav1.Condition) bool {
	if c.Reason == string(problem.TableNotOwned) || c.Reason == ReasonUnmanagedRelays {
		return true
	}
	return IsUnhealthy(&c) && c.Reason != ReasonSuspended
}

// effectsOfDependencies lists the reasons that can be mere symptoms of a failed dependency, such as
// the database or the broker.
var effectsOfDependencies = []string{
	ReasonRelaysNotReady, ReasonRolloutInProgress, ReasonTableNotSampled, ReasonBacklogOverTarget, ReasonCatchingUp, ReasonTooManyRows,
	ReasonSequenceNotRising, ReasonCauseUnknown, string(problem.RowsNotServed), string(problem.RowsHidden),
	string(problem.ShardWithoutOwner), string(problem.TableNotOwned), string(problem.NotHeard),
}

// isEffect reports whether c is only a symptom of a problem that another condition shows, such as
// an old backlog while the broker is down.
func isEffect(status *v1beta1.OutboxRelayStatus, c metav1.Condition) bool {
	all, b := status.Conditions, ptr.Deref(status.Backlog, v1beta1.BacklogStatus{})
	isFalse := func(condition string) bool { return meta.IsStatusConditionFalse(all, condition) }
	switch {
	case slices.Contains(effectsOfDependencies, c.Reason) && slices.ContainsFunc(slices.Collect(maps.Values(conditionOf)), isFalse):
		return true
	case c.Reason == ReasonTooManyRows:
		isMostlyBlocked := len(b.BlockedBy) > 0 && ptr.Deref(b.Blocked, 0) > ptr.Deref(b.Eligible, 0)
		return isFalse(v1beta1.ConditionBacklogWithinTarget) || isMostlyBlocked
	case c.Type == v1beta1.ConditionReady: // A fleet that publishes during a change is updating, not down.
		change := meta.FindStatusCondition(all, v1beta1.ConditionReconciling)
		isCausedByChange := IsUnhealthy(change) && change.Reason == c.Reason
		return isCausedByChange && meta.IsStatusConditionTrue(all, v1beta1.ConditionAvailable)
	case c.Type == v1beta1.ConditionAvailable, c.Reason == ReasonRolloutInProgress:
		return isFalse(v1beta1.ConditionReady) && meta.FindStatusCondition(all, v1beta1.ConditionReady).Reason != c.Reason
	case c.Type == v1beta1.ConditionScalingActive:
		return slices.ContainsFunc(all, func(other metav1.Condition) bool { return other.Type != c.Type && IsUnhealthy(&other) })
	default:
		return false
	}
}

// IsSampled reports whether status.backlog is current. It is not if the sample is old, or if the
// relays have lost access to the table since.
func IsSampled(status *v1beta1.OutboxRelayStatus) bool {
	hasSample := status.Backlog != nil && status.Backlog.SampledAt != nil
	if !hasSample || !meta.IsStatusConditionTrue(status.Conditions, v1beta1.ConditionBacklogKnown) {
		return false
	}
	return !slices.ContainsFunc(status.Conditions, func(c metav1.Condition) bool {
		isAboutTableAccess := c.Type == v1beta1.ConditionDatabaseReachable || c.Type == v1beta1.ConditionSchemaValid
		hasNoSampleSince := !status.Backlog.SampledAt.After(c.LastTransitionTime.Time)
		return isAboutTableAccess && c.Status == metav1.ConditionFalse && hasNoSampleSince
	})
}

// withBlockedEvents handles events that wait behind an earlier event of their key. It sets the
// state Blocked on the cause, which is FAILED events or an unavailable topic, or else adds a
// problem for retries. The last two count only once the oldest unsent row is older than the target
// age. In ordering mode Table, blocked events are an outage, which the condition Publishing shows.
func withBlockedEvents(spec *v1beta1.OutboxRelaySpec, status *v1beta1.OutboxRelayStatus, problems []Problem) []Problem {
	b := ptr.Deref(status.Backlog, v1beta1.BacklogStatus{})
	if spec.OrdersTable() || !IsSampled(status) || ptr.Deref(b.Blocked, 0) == 0 {
		return problems
	}
	indexOf := func(reason string) int {
		return slices.IndexFunc(problems, func(p Problem) bool { return p.Reason == reason })
	}
	failed, topic := indexOf(ReasonEventsFailed), indexOf(ReasonTopicUnavailable)
	switch {
	case failed >= 0 && len(b.BlockedBy) > 0:
		problems[failed].State = Blocked
	case failed >= 0, ptr.Deref(b.OldestUnsentAgeSeconds, 0) <= int64(spec.Scaling.Effective().TargetBacklogAgeSeconds):
	case topic < 0:
		problems = append(problems, NewProblem(Blocked, ReasonBlockedByRetries,
			"events are blocked by an earlier event of their key that awaits a retry"))
	case problems[topic].State == Warning:
		problems[topic].State = Blocked
	}
	return problems
}

// mayDefeatSuspension is true for a problem with which the relays of a suspended fleet may still
// publish.
func mayDefeatSuspension(p Problem) bool {
	return p.State == Stalled || p.State == Unknown ||
		slices.Contains([]string{ReasonSuspending, ReasonRetrying, ReasonUnmanagedRelays, ReasonChangeNotSeen}, p.Reason)
}
