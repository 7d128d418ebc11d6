package remedies

import (
	"strings"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// failures has the name and the next step for each of problem.FailureCauses. A step begins with
// what a manifest can do, because its reader may have no access to the database or the pods.
var failures = map[string]struct{ name, step string }{
	problem.FailedTooLarge: {"too large for the topic", "Set kafka.compression if it is None, or raise the topic's max.message.bytes."},
	problem.FailedOverOtherLimit: {
		"over a size limit of the broker or the relay", "Discard those events, or make their payloads and headers smaller.",
	},
	problem.FailedIllegalTopic:   {"an illegal topic name", "Discard those events, or correct the topic in their rows."},
	problem.FailedNoTopic:        {"no topic", "Set spec.topic, or name a topic in those rows."},
	problem.FailedTopicMissing:   {"a missing topic", "Create the topic that those rows name, or correct the name."},
	problem.FailedTopicForbidden: {"a forbidden topic", "Grant the relays Write and Describe on the topic that those rows name."},
	problem.FailedByBroker: {
		"refused by the broker", "Check the topic's settings and the broker's policies; a compacted topic, for example, needs keys.",
	},
	problem.FailedBySchema: {"refused by the schema", "Register or pin a version of the schema that fits, or correct those rows."},
	problem.FailedFraming: {
		"unclear Avro framing", "Set schemaRegistry.avroInput to Binary only if the application writes Avro without a schema id.",
	},
	problem.FailedNoSchema: {"a missing or unusable schema", "Register a usable schema, and let the relays' login read it."},
	problem.FailedInvalidRow: {
		"an invalid row", "Check the mapping and the values of the event id, headers, CloudEvents type and record name.",
	},
	problem.FailedByDatabase: {
		"a row that PostgreSQL cannot read or update", "Have the table's owner check the last error of those rows.",
	},
	problem.FailedPoison: {
		"a poison event", "If relays ran out of memory, raise their limit. Such an event may already have been published.",
	},
	problem.FailedMarked: {"marked as FAILED on request", "Discard those events, or create or correct their topic."},
	problem.FailedUnrecorded: {
		"not recorded", "Look for \"event marked FAILED\" in the relays' logs, and set mapping.columns.lastError to record later errors.",
	},
	problem.FailedOther: {"another cause", "Read the last error of those rows."},
}

// These divide the message of FailedEvents, so that CausesAndSteps can take it apart.
const (
	beforeCauses = "; among the oldest: "
	beforeSteps  = ". "
)

// FailedEvents returns the message of that condition. effect says what the events block, and causes
// are from problem.FailureCauses. All causes come before the first step, because a Kubernetes event
// cuts off a long message.
func FailedEvents(effect string, causes []string) string {
	if len(causes) == 0 {
		return effect + ": replay or discard them"
	}
	var names, steps []string
	for _, cause := range causes {
		failure := failures[cause]
		if len(causes) > 1 {
			label := strings.ToUpper(failure.name[:1]) + failure.name[1:]
			failure.step = label + ": " + strings.ToLower(failure.step[:1]) + failure.step[1:]
		}
		names, steps = append(names, failure.name), append(steps, failure.step)
	}
	return effect + beforeCauses + strings.Join(names, ", ") + beforeSteps + strings.Join(steps, " ") +
		" Then replay or discard the events with an OutboxReplay"
}

// CausesAndSteps returns those two parts of a message of FailedEvents, or "" if it has no causes.
func CausesAndSteps(message string) (causes, steps string) {
	_, rest, _ := strings.Cut(message, beforeCauses)
	causes, steps, _ = strings.Cut(rest, beforeSteps)
	return causes, steps
}

// WithCauses returns what a message says about the effect of FAILED events, followed by causes.
func WithCauses(message, causes string) string {
	effect, _, _ := strings.Cut(message, beforeCauses)
	return effect + beforeCauses + causes
}
