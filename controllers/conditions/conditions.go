// Package conditions describes every condition and reason, with what a user can do about it.
package conditions

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// Condition describes a condition type of OutboxRelay. Its texts are Markdown, with links relative
// to docs/reference.
type Condition struct {
	Name string
	// Healthy is the condition's status when all is well. It is empty if True and False are both
	// normal.
	Healthy metav1.ConditionStatus
	// Events enables a Kubernetes event whenever the condition turns unhealthy or recovers.
	Events bool
	// Present tells the manual's reader when the condition appears, such as "only when True". Empty
	// means always.
	Present string
	Summary string
	Reasons []Reason
}

// Reason describes one reason of a condition.
type Reason struct {
	Name            string
	Status          metav1.ConditionStatus
	Meaning, Action string
}

// IsUnhealthy reports whether the condition's status indicates a problem. It is false for nil, for
// status Unknown, and for a type that this version does not know.
func IsUnhealthy(c *metav1.Condition) bool {
	if c == nil || c.Status == metav1.ConditionUnknown {
		return false
	}
	if c.Type == v1beta1.ConditionStalled || c.Type == v1beta1.ConditionReconciling {
		return c.Status == metav1.ConditionTrue
	}
	return slices.ContainsFunc(Catalog, func(known Condition) bool {
		hasUnexpectedStatus := known.Healthy != "" && known.Healthy != c.Status
		return known.Name == c.Type && hasUnexpectedStatus
	})
}

// IsWarning is true for a condition that has its healthy status, and a reason that still needs the
// user's attention.
func IsWarning(c *metav1.Condition) bool {
	return c != nil && c.Status == metav1.ConditionTrue &&
		slices.Contains([]string{
			ReasonRivalWaiting, ReasonDestinationUnprotected, ReasonTopicUnavailable, ReasonVersionNotPinned, ReasonNewConnectionsFail,
			ReasonRelaysMissing, ReasonIndexesMissing, ReasonMarkUnconfirmed, ReasonRowsUnclaimable,
			ReasonDatabaseCredentialsRefused, ReasonBrokerCredentialsRefused,
			ReasonRegistryCredentialsRefused, ReasonCollectorCredentialsRefused,
		}, c.Reason)
}

// Action returns the advice for a condition's reason. If the reason is copied from another
// condition, the advice comes from there too.
func Action(condition, reason string) string {
	var own, others []Reason
	for _, c := range Catalog {
		if c.Name == condition {
			own = c.Reasons
		} else {
			others = append(others, c.Reasons...)
		}
	}
	return bestAction(reason, own, others)
}

// ReplayAction is Action for an OutboxReplay, which can also repeat a reason of its fleet.
func ReplayAction(reason string) string {
	var others []Reason
	for _, c := range Catalog {
		others = append(others, c.Reasons...)
	}
	return bestAction(reason, ReplayReasons, others)
}

// bestAction looks up the advice for a reason, first in own. If own has no entry, or only a link to
// another section, it prefers concrete advice from others.
func bestAction(reason string, own, others []Reason) (action string) {
	if i := slices.IndexFunc(own, func(r Reason) bool { return r.Name == reason }); i >= 0 {
		action = own[i].Action
		if !IsReference(action) {
			return action
		}
	}
	for _, r := range others {
		// Use the first entry for this reason that has advice of its own, not just a link.
		if r.Name == reason && r.Action != "" && !IsReference(r.Action) {
			return r.Action
		}
	}
	return action
}

// IsReference is true for an action that only links to other sections of
// docs/reference/conditions.md.
func IsReference(action string) bool { return strings.HasPrefix(action, "See [") }
