package outboxrelay

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// repartitionWindow is how long KeyOrderKept stays False after partitions were added. By then,
// consumers are assumed to have read all earlier events.
const repartitionWindow = time.Hour

// setTopic records the topic's last known partition count, and when it grew. It ignores relays with
// other settings, whose topic may differ. The hash alone does not tell, because it is that of the
// previous settings while a new spec cannot be rolled out.
func (s *relayScope) setTopic(status *v1beta1.OutboxRelayStatus) {
	name := s.relay.Spec.EffectiveTopic()
	if status.Topic != nil && status.Topic.Name != name {
		status.Topic = nil
	}
	now := int32(s.observation.Current().Partitions(s.settings.Hash)) //nolint:gosec // It is clamped.
	// There is nothing to record without a fixed topic, rendered settings and a reported count.
	if name == "" || s.settings.Hash == "" || now == 0 {
		return
	}
	if status.Topic == nil {
		status.Topic = &v1beta1.TopicStatus{Name: name, Partitions: &now}
		return
	}
	if before := valueOf(status.Topic.Partitions); now > before && before > 0 {
		status.Topic.PartitionsBefore = &before
		status.Topic.PartitionsAddedAt = new(metav1.NewTime(s.now.UTC().Truncate(time.Second)))
	}
	status.Topic.Partitions = &now
}

// tableBlockage says why all events wait in ordering mode Table, or returns empty strings. Retries
// often succeed soon, so they count only once the relays report the table as blocked.
func (s *relayScope) tableBlockage() (reason, message string) {
	sample, known := s.observation.Newest()
	verdict, _ := s.publishingVerdict()
	b, topic := sample.Backlog, s.relay.Spec.EffectiveTopic()
	isReported := verdict.Cause == problem.TableBlocked // The previous relays may have another mode than the spec.
	if (!s.relay.Spec.OrdersTable() && !isReported) || !known || b.Blocked == 0 {
		return "", ""
	}
	switch refusing := slices.Concat(s.observation.UnavailableTopics(topic), s.observation.WrongTopics(topic)); {
	case len(b.BlockedBy) > 0:
		return conditions.ReasonEventsFailed, fmt.Sprintf("%s the FAILED row %q: replay or discard it", remedies.AllWait, b.BlockedBy[0])
	case !isReported:
		return "", ""
	case len(refusing) > 0:
		return conditions.ReasonTopicUnavailable, remedies.TableBlockedByTopics(refusing)
	default:
		return conditions.ReasonBlockedByRetries, remedies.AllWait + " one that awaits a retry: the relays' logs name each refused event"
	}
}

// isOrderedTableUnblocked reports whether the ordering mode is Table, and no event is blocked or
// awaits a retry. A refused event with none behind it shows only in the age of the unsent events.
func (s *relayScope) isOrderedTableUnblocked() bool {
	sample, known := s.observation.Newest()
	b := sample.Backlog
	isBlocked := b.Blocked > 0 || b.OldestUnsentAgeSeconds > b.OldestEligibleAgeSeconds
	return s.relay.Spec.OrdersTable() && known && !isBlocked
}

// setKeyOrderKept reports whether consumers get each key's events in order. They may not if the
// ordering column does not always increase, or if added partitions have moved keys.
func (s *relayScope) setKeyOrderKept(status *v1beta1.OutboxRelayStatus) {
	if s.relay.Spec.EffectiveOrderingMode() == v1beta1.OrderingNone {
		meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionKeyOrderKept)
		return
	}
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1beta1.ConditionKeyOrderKept, value, reason, message)
	}
	t, schema := status.Topic, schemaHealth(s.observation)
	isSequenceMistyped := schema.code == problem.ColumnsMistyped && remedies.IsAboutSequence(&s.relay.Spec, schema.details)
	table := "table " + remedies.TableName(&s.relay.Spec)
	if schema.isOutdated {
		table = outdatedTable
	}
	switch {
	case schema.code == problem.SequenceBehind || isSequenceMistyped:
		set(metav1.ConditionFalse, conditions.ReasonSequenceNotRising, "the ordering column of "+table+
			" is not guaranteed to increase, so the relays do not publish: see the condition SchemaValid")
	case s.relay.Spec.EffectiveTopic() == "":
		set(metav1.ConditionUnknown, conditions.ReasonTopicsOfRows, "each row chooses its own topic, "+
			"and relays do not check those topics for added partitions")
	case t == nil:
		set(metav1.ConditionUnknown, conditions.ReasonNotReported,
			"no relay has reported yet how many partitions "+remedies.TopicName(&s.relay.Spec)+" has")
	case t.PartitionsAddedAt != nil && s.now.Before(t.PartitionsAddedAt.Add(repartitionWindow)):
		s.recheckAfter = t.PartitionsAddedAt.Add(repartitionWindow).Sub(s.now)
		set(metav1.ConditionFalse, conditions.ReasonPartitionsAdded, fmt.Sprintf(
			"%s has grown from %d to %d partitions, so keys may have moved to other ones: a consumer that lags may read a newer event of "+
				"a key before an older one; let consumers catch up (the condition recovers after an hour)",
			remedies.TopicName(&s.relay.Spec), valueOf(t.PartitionsBefore), valueOf(t.Partitions)))
	case slices.Contains(s.observation.Findings(), problem.SequenceUnverified):
		set(metav1.ConditionUnknown, string(problem.SequenceUnverified),
			"relays cannot verify that the ordering column of "+table+
				" increases with every insert: grant SELECT on its sequence, or run relayfleet schema check for other causes")
	default:
		noun := "partitions"
		if valueOf(t.Partitions) == 1 {
			noun = "partition"
		}
		set(metav1.ConditionTrue, conditions.ReasonPartitionsUnchanged, fmt.Sprintf(
			"%s has %d %s, and none was added within the last hour", remedies.TopicName(&s.relay.Spec), valueOf(t.Partitions), noun))
	}
}
