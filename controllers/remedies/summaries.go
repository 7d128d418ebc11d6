package remedies

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// maxWarnings is how many warnings a message spells out.
const maxWarnings = 4

// WarningsNote returns the schema check's warnings as a suffix for a message, or "" if there are
// none.
func WarningsNote(codes []problem.Code) string {
	if len(codes) == 0 {
		return ""
	}
	note := "; warnings: " + warningList(codes)
	if len(codes) == 1 && codes[0] == problem.KeySubjectUnused { // The schema check does not query the registry, so it has no fix.
		return note
	}
	return note + checkAdvice(codes)
}

// UnclaimableRows returns a message that begins with the warnings of rows that no relay will claim,
// of which codes has at least one. The other warnings follow.
func UnclaimableRows(codes []problem.Code) string {
	var unclaimable, others []problem.Code
	for _, code := range codes {
		if code.IsAboutUnclaimableRows() {
			unclaimable = append(unclaimable, code)
		} else {
			others = append(others, code)
		}
	}
	message := warningList(unclaimable)
	if len(others) > 0 {
		message += "; the table has other warnings too: " + warningList(others)
	}
	return message + checkAdvice(codes)
}

func warningList(codes []problem.Code) string {
	var parts []string
	for _, code := range codes[:min(len(codes), maxWarnings)] {
		row, _ := code.Warning()
		parts = append(parts, fmt.Sprintf("%s (%s)", row.Message, code))
	}
	if more := len(codes) - len(parts); more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(parts, ", ")
}

// CheckCommand returns the arguments of relayfleet that find these warnings. A single check cannot
// find RowsVanish, which compares two.
func CheckCommand(codes []problem.Code) string {
	if slices.Contains(codes, problem.RowsVanish) {
		return "schema check --watch 1m"
	}
	return "schema check"
}

func checkAdvice(codes []problem.Code) string {
	advice := "; relayfleet " + CheckCommand(codes) + " prints the fix"
	if slices.Contains(codes, problem.RowsVanish) {
		advice += " if you run it while the application writes"
	}
	return advice
}

var topicCauses = map[problem.Code]string{
	problem.TopicMissing:   "does not exist",
	problem.TopicForbidden: "does not allow Write and Describe",
	problem.Unreachable:    "has a leader that relays cannot reach",
}

// RefusingTopics names topics or partitions that take no records while others do.
func RefusingTopics(spec *v1beta1.OutboxRelaySpec, topics []report.RefusingTopic) string {
	others := "topics"
	if slices.ContainsFunc(topics, func(t report.RefusingTopic) bool { return len(t.Partitions) > 0 }) {
		others = "partitions"
	}
	return topicList(topics) + ": those events wait and other " + others + " continue" + exceptBlocked(spec) +
		"; the relays' logs name every such topic and the broker's error"
}

// exceptBlocked qualifies the claim that other topics or partitions get their events, because a
// waiting event blocks its key in all of them.
func exceptBlocked(spec *v1beta1.OutboxRelaySpec) string {
	if spec.EffectiveOrderingMode() != v1beta1.OrderingKey {
		return ""
	}
	return ", except for later events with the same key, which are blocked"
}

// AllWait is followed by the event that blocks a whole table.
const AllWait = "with ordering mode Table, all events wait behind"

// TableBlockedByTopics names topics or partitions that take no records, in ordering mode Table.
func TableBlockedByTopics(topics []report.RefusingTopic) string {
	return topicList(topics) + ": " + AllWait + " the first one that is refused"
}

// HeldBackByTopics is the message of the condition Publishing while events wait because partitions
// or topics are unavailable. topics is empty if they have just recovered.
func HeldBackByTopics(spec *v1beta1.OutboxRelaySpec, topics []report.RefusingTopic) string {
	message := problem.Publishing.Row(problem.RowsNotServed).Message + ": " + cmp.Or(topicList(topics), "partitions have refused records")
	if spec.OrdersTable() {
		return message + "; " + AllWait + " the first one that is refused"
	}
	if spec.Delivery == v1beta1.DeliveryExactlyOnce {
		message += "; with ExactlyOnce, a batch whose outcome is unknown also blocks the other keys in its shards"
	}
	return message
}

// WrongTopics returns the message for outbox rows whose topic is missing or forbidden.
func WrongTopics(spec *v1beta1.OutboxRelaySpec, topics []report.RefusingTopic, doOthersFlow bool) string {
	if doOthersFlow {
		return topicList(topics) + ": events for such a topic wait and are retried, while events for other topics are published" +
			exceptBlocked(spec)
	}
	return topicList(topics) + ": events for such a topic wait and are retried, and no other events are being published"
}

func topicList(topics []report.RefusingTopic) string {
	var causes []string
	for _, t := range topics {
		cause := cmp.Or(topicCauses[t.Code], "refuses records")
		causes = append(causes, fmt.Sprintf("topic %q %s%s", t.Name, cause, partitionList(t.Partitions)))
	}
	if i := slices.IndexFunc(topics, func(t report.RefusingTopic) bool { return t.RefusesTimestamps }); i >= 0 {
		causes[i] += " (" + problem.RefusedTimestamp + ")"
	}
	return strings.Join(causes, ", ")
}

func partitionList(partitions []int32) string {
	numbers := strings.ReplaceAll(strings.Trim(fmt.Sprint(partitions), "[]"), " ", ", ")
	switch len(partitions) {
	case 0:
		return ""
	case 1:
		return " in partition " + numbers
	case report.MaxRefusingPartitions:
		return " in partitions " + numbers + " and perhaps more"
	default:
		return " in partitions " + numbers
	}
}

// behindBreaker maps each of a relay's circuit breakers to the kinds of problem that can trip it.
// Ownership is checked in the database, so database and schema problems trip its breaker too.
var behindBreaker = map[problem.Dependency][]problem.Dependency{
	problem.Database:  {problem.Database, problem.Schema},
	problem.Ownership: {problem.Ownership, problem.Database, problem.Schema},
	problem.Broker:    {problem.Broker},
	problem.Registry:  {problem.Registry},
}

// CauseOf looks up the dependency problem that a relay gives as the reason for not publishing, such
// as an unreachable broker. isKnown is false if there is none that this operator version knows.
func CauseOf(p report.Publishing) (row problem.Row, isKnown bool) {
	return p.Cause.RowIn(behindBreaker[problem.Dependency(p.Dependency)]...)
}

// NotPublishing returns the reason and the message of the condition Publishing for a fleet that
// does not publish.
func NotPublishing(spec *v1beta1.OutboxRelaySpec, p report.Publishing) (reason, message string) {
	symptom := problem.Publishing.Row(p.Code).Message
	if p.Cause == problem.TableOwnedBy {
		p.Details = nil // They hold only a hash of the owner, which must not be shown as its name.
	}
	_, isCausedByWarning := p.Cause.Warning()
	switch cause, isKnown := CauseOf(p); {
	case isKnown:
		return cause.Reason, symptom + ": " + Message(cause, spec, p.Details)
	case p.Code == problem.RowsHidden:
		return string(p.Code), Message(problem.Schema.Row(problem.RowSecurity), spec, nil)
	case p.Cause == problem.ShardsLocked && slices.Contains(p.Details, problem.DetailJournal):
		return string(problem.RowsNotServed), symptom + ": the table relayfleet_journal is locked" + sessionList(" by ", p.Details) +
			" (ShardsLocked); end the transaction, unless its commit waits for a synchronous standby"
	case isCausedByWarning:
		return string(p.Code), symptom + WarningsNote([]problem.Code{p.Cause})
	case p.Code == problem.ShardWithoutOwner:
		return string(p.Code), symptom + ": look for a session that still holds the shard's advisory lock, " +
			"for example in a pooler that does not run DISCARD ALL"
	}
	return conditions.ReasonCauseUnknown, symptom + ", and the cause is unknown: see the relays' logs"
}
