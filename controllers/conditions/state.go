package conditions

import (
	"cmp"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// State is a fleet's health in one word. docs/reference/plugin.md explains each.
type State string

// The states that a condition can cause.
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
)

// States lists the worst first.
var States = []State{Stalled, NotReady, Outage, Unknown, Behind, FailedEvents, Blocked, Warning, Updating, Suspended}

// Compare orders as States does, and puts every other state last.
func (s State) Compare(other State) int {
	return cmp.Compare(s.rank(), other.rank())
}

func (s State) rank() int {
	if i := slices.Index(States, s); i >= 0 {
		return i
	}
	return len(States)
}

// stateOf is what a condition means when it is not healthy. All others mean Warning.
var stateOf = map[string]State{
	v1alpha1.ConditionStalled:                 Stalled,
	v1alpha1.ConditionReady:                   NotReady,
	v1alpha1.ConditionAvailable:               NotReady,
	v1alpha1.ConditionDatabaseReachable:       Outage,
	v1alpha1.ConditionSchemaValid:             Outage,
	v1alpha1.ConditionTableOwned:              Outage,
	v1alpha1.ConditionBrokerReachable:         Outage,
	v1alpha1.ConditionSchemaRegistryReachable: Outage,
	v1alpha1.ConditionPublishing:              Outage,
	v1alpha1.ConditionBacklogKnown:            Unknown,
	v1alpha1.ConditionBacklogWithinTarget:     Behind,
	v1alpha1.ConditionBacklogOverLimit:        Behind,
	v1alpha1.ConditionFailedEvents:            FailedEvents,
	v1alpha1.ConditionReconciling:             Updating,
	v1alpha1.ConditionProvisioned:             Updating,
}

// Problem is a condition that is not healthy.
type Problem struct {
	metav1.Condition

	State State
}

// Problems lists each cause once, the worst first, although several conditions may repeat it or show its effects.
func Problems(status *v1alpha1.OutboxRelayStatus) (problems []Problem) {
	for _, c := range status.Conditions {
		if IsWarning(&c) {
			problems = append(problems, Problem{c, Warning})
		} else if isProblem(c) && !isEffect(status, c) {
			problems = append(problems, Problem{c, cmp.Or(stateOf[c.Type], Warning)})
		}
	}
	// Ready names the cause, and Available and Publishing only the effect.
	rank := map[string]int{v1alpha1.ConditionAvailable: 1, v1alpha1.ConditionPublishing: 1}
	slices.SortStableFunc(problems, func(a, b Problem) int {
		return cmp.Or(a.State.Compare(b.State), cmp.Compare(rank[a.Type], rank[b.Type]))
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
	return IsUnhealthy(&c) && c.Reason != ReasonSuspended || c.Reason == string(problem.TableNotOwned) || c.Reason == ReasonUnmanagedRelays
}

// effectsOfDependencies end when the dependency works again.
var effectsOfDependencies = []string{
	ReasonRelaysNotReady, ReasonRolloutInProgress, ReasonTableNotSampled, ReasonBacklogOverTarget, ReasonTooManyRows, ReasonSequenceNotRising,
	ReasonCauseUnknown, string(problem.RowsNotServed), string(problem.RowsHidden), string(problem.ShardWithoutOwner), string(problem.TableNotOwned), string(problem.NotHeard),
}

// isEffect is true for a condition whose cause another condition states better.
func isEffect(status *v1alpha1.OutboxRelayStatus, c metav1.Condition) bool {
	all, b := status.Conditions, ptr.Deref(status.Backlog, v1alpha1.BacklogStatus{})
	isFalse := func(condition string) bool { return meta.IsStatusConditionFalse(all, condition) }
	switch {
	case slices.Contains(effectsOfDependencies, c.Reason) && slices.ContainsFunc(slices.Collect(maps.Values(conditionOf)), isFalse):
		return true
	case c.Reason == ReasonTooManyRows:
		return isFalse(v1alpha1.ConditionBacklogWithinTarget) || len(b.BlockedBy) > 0 && ptr.Deref(b.Blocked, 0) > ptr.Deref(b.Eligible, 0)
	case c.Type == v1alpha1.ConditionReady: // A fleet that publishes during a change is updating, not down.
		change := meta.FindStatusCondition(all, v1alpha1.ConditionReconciling)
		return IsUnhealthy(change) && change.Reason == c.Reason && meta.IsStatusConditionTrue(all, v1alpha1.ConditionAvailable)
	case c.Type == v1alpha1.ConditionAvailable, c.Reason == ReasonRolloutInProgress:
		return isFalse(v1alpha1.ConditionReady) && meta.FindStatusCondition(all, v1alpha1.ConditionReady).Reason != c.Reason
	case c.Type == v1alpha1.ConditionScalingActive:
		return slices.ContainsFunc(all, func(other metav1.Condition) bool { return other.Type != c.Type && IsUnhealthy(&other) })
	default:
		return false
	}
}

// IsSampled is false while the status only keeps the last sample: it is old, or the relays have lost the table since.
func IsSampled(status *v1alpha1.OutboxRelayStatus) bool {
	if !meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionBacklogKnown) || status.Backlog == nil || status.Backlog.SampledAt == nil {
		return false
	}
	return !slices.ContainsFunc(status.Conditions, func(c metav1.Condition) bool {
		isOfTable := c.Type == v1alpha1.ConditionDatabaseReachable || c.Type == v1alpha1.ConditionSchemaValid
		return isOfTable && c.Status == metav1.ConditionFalse && !status.Backlog.SampledAt.After(c.LastTransitionTime.Time)
	})
}

// IsBlockedByRetries is true for events that retries have blocked for longer than the target. No condition says that.
func IsBlockedByRetries(spec *v1alpha1.OutboxRelaySpec, status *v1alpha1.OutboxRelayStatus) bool {
	b := status.Backlog
	return IsSampled(status) && ptr.Deref(b.Blocked, 0) > 0 && ptr.Deref(b.Failed, 0) == 0 &&
		ptr.Deref(b.OldestUnsentAgeSeconds, 0) > int64(spec.Scaling.Effective().TargetBacklogAgeSeconds)
}

// MayDefeatSuspension is true for a problem with which the relays of a suspended fleet may still publish.
func MayDefeatSuspension(state State, reason string) bool {
	return state == Stalled || state == Unknown || slices.Contains([]string{ReasonSuspending, ReasonRetrying, ReasonUnmanagedRelays}, reason)
}
