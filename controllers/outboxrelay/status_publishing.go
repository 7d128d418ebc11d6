package outboxrelay

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func (s *relayScope) setPublishing(status *v1beta1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1beta1.ConditionPublishing, value, reason, message)
	}
	unavailable := s.observation.UnavailableTopics(s.relay.Spec.EffectiveTopic())
	verdict, isOutdated := s.publishingVerdict()
	blockedReason, blockage := s.tableBlockage()
	switch {
	case s.relay.Spec.Suspend:
		set(metav1.ConditionUnknown, conditions.ReasonSuspended, "the fleet is suspended")
	case waitsForTopics(verdict, unavailable):
		set(metav1.ConditionFalse, conditions.ReasonTopicUnavailable, remedies.HeldBackByTopics(&s.relay.Spec, unavailable))
	case verdict.IsNotPublishing() && verdict.Cause != problem.TableBlocked:
		reason, message := remedies.NotPublishing(&s.relay.Spec, verdict)
		if isOutdated {
			message = problem.Publishing.Row(verdict.Code).Message + ": " + outdatedProblemMessage
		} else if verdict.Cause == problem.DestinationProtected {
			message = problem.Publishing.Row(verdict.Code).Message + ": " + s.refusalMessage()
		}
		set(metav1.ConditionFalse, reason, message)
	case blockage != "":
		set(metav1.ConditionFalse, blockedReason, blockage)
	case verdict.Code == problem.OK, verdict.Cause == problem.TableBlocked: // A newer sample shows no blocked event.
		set(metav1.ConditionTrue, conditions.ReasonProgressing, "the relays report no publishing problems")
	default:
		set(metav1.ConditionUnknown, conditions.ReasonNotReported, "no relay has reported yet whether events are being published")
	}
}

// publishingVerdict returns the fleet's verdict, and whether only previous relays give it. They
// count as in combineHealth.
func (s *relayScope) publishingVerdict() (verdict report.Publishing, isOutdated bool) {
	current := fleetVerdict(s.observation.Current())
	if current.Code == problem.Unchecked {
		return fleetVerdict(s.observation), true
	}
	verdict = fleetVerdict(s.observation.CurrentOrPublishing())
	if verdict.Code == current.Code && vagueness(verdict) == vagueness(current) {
		return current, false
	}
	return verdict, true
}

// waitsForTopics reports whether publishing has stopped because of unavailable topics or
// partitions. That is also assumed if the verdict names no cause while some topic is unavailable.
// Only a relay that sends to that topic knows the cause, and it gives no verdict for half a minute
// after a restart.
func waitsForTopics(verdict report.Publishing, unavailable []report.RefusingTopic) bool {
	if verdict.Code != problem.RowsNotServed {
		return false
	}
	isKnownToAnotherRelay := verdict.Cause == problem.CauseUnknown && len(unavailable) > 0
	return verdict.Cause == problem.TopicUnavailable || isKnownToAnotherRelay
}

// verdictOrder decides which report wins when relays disagree on whether the fleet is publishing:
// the one whose code comes first. TableUnusable comes after OK, because the fleet can publish
// although one relay cannot use the table.
var verdictOrder = []problem.Code{problem.RowsHidden, problem.ShardWithoutOwner, problem.RowsNotServed, problem.OK, problem.TableUnusable}

// fleetVerdict returns the most informative of the relays' verdicts on whether the fleet publishes.
// Each verdict covers the whole table. The result does not depend on the order of the relays.
func fleetVerdict(o backlog.Observation) report.Publishing {
	var verdicts []report.Publishing
	for _, a := range o.Responses {
		if verdict := a.Report.Publishing; slices.Contains(verdictOrder, verdict.Code) {
			verdicts = append(verdicts, verdict)
		}
	}
	if len(verdicts) == 0 {
		return report.Publishing{Code: problem.Unchecked}
	}
	return slices.MinFunc(verdicts, func(a, b report.Publishing) int {
		return cmp.Or(
			cmp.Compare(slices.Index(verdictOrder, a.Code), slices.Index(verdictOrder, b.Code)),
			cmp.Compare(vagueness(a), vagueness(b)), cmp.Compare(a.Cause, b.Cause), slices.Compare(a.Details, b.Details),
		)
	})
}

func vagueness(p report.Publishing) int {
	switch _, isKnown := remedies.CauseOf(p); {
	case isKnown, p.Cause == problem.TopicUnavailable:
		return 0
	case p.Cause != problem.CauseUnknown:
		return 1
	}
	return 2
}
