// Package remedies turns the problems that relays report into messages that name the fix.
//
// The message templates are in package problem. This package fills in the names from the spec,
// because reports are not trusted, and has the few messages whose advice depends on the spec.
package remedies

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Message returns the text that tells the user about a problem. It picks the most specific one: a
// variant for one of the reported details, then advice for this spec, then the standard message.
func Message(row problem.Row, spec *v1beta1.OutboxRelaySpec, details []string) string {
	variant := slices.IndexFunc(row.Variants, func(v problem.Variant) bool { return slices.Contains(details, v.Detail) })
	details = withoutServed(details)
	if variant >= 0 {
		return fill(row.Variants[variant].Message, spec, details)
	}
	if advise := adviceBySpec[row.Dependency][row.Code]; advise != nil {
		if advice := advise(spec, details); advice != "" {
			return advice
		}
	}
	return fill(row.Message, spec, details)
}

// withoutServed removes DetailServed, which a message would otherwise list as a column.
func withoutServed(details []string) []string {
	return slices.DeleteFunc(slices.Clone(details), func(detail string) bool { return detail == problem.DetailServed })
}

var placeholder = regexp.MustCompile(`\{\w+\}`)

// fill replaces placeholders such as {table} in a message template.
func fill(message string, spec *v1beta1.OutboxRelaySpec, details []string) string {
	return placeholder.ReplaceAllStringFunc(message, func(name string) string {
		switch name {
		case "{table}":
			return TableName(spec)
		case "{affectedTable}":
			return affectedTable(spec, details)
		case "{schema}":
			return fmt.Sprintf("%q", spec.EffectiveTable().Schema)
		case "{columns}":
			return columnList(columnNames(spec, details))
		case "{markers}":
			return markerNames(details)
		case "{markChange}":
			return problem.MarkChange(details)
		case "{movedTo}":
			return problem.MovedTo(details)
		case "{afterPublishing}":
			return afterPublishing(spec, details)
		case "{retentionAdvice}":
			return problem.RetentionAdvice(details)
		case "{preset}":
			return presetName(details)
		case "{uri}":
			return uriSource(spec)
		case "{ofSessions}":
			return sessionList(" of ", details)
		case "{owner}":
			return ownerName(details)
		case "{channel}":
			return ChannelName(spec)
		case "{brokers}":
			return brokerList(spec)
		case "{topic}":
			return TopicName(spec)
		case "{registry}":
			return RegistryName(spec)
		case "{databaseObjects}":
			return namedObjects(databaseSources(spec), details, "spec.database")
		case "{brokerObjects}":
			return namedObjects(brokerSources(spec), details, "spec.kafka")
		case "{collectorObjects}":
			return collectorObjects(spec, details)
		case "{registryObjects}":
			return registryObjects(spec, details)
		case "{subjects}":
			return requiredSubjects(spec)
		}
		return name
	})
}

// TableName names the spec's table in a message.
func TableName(spec *v1beta1.OutboxRelaySpec) string {
	t := spec.EffectiveTable()
	return fmt.Sprintf("%q", t.Schema+"."+t.Name)
}

// affectedTable names the table that has the problem. That is the outbox, unless the details name
// one of the relays' own tables.
func affectedTable(spec *v1beta1.OutboxRelaySpec, details []string) string {
	switch {
	case slices.Contains(details, problem.DetailCrashes):
		return "relayfleet_crashes"
	case slices.Contains(details, problem.DetailJournal):
		return "relayfleet_journal"
	}
	return TableName(spec)
}

// columnNames turns the roles that relays report, such as "key", into the columns that the spec
// maps them to. A role such as "header" can have several, and the report does not say which it is.
func columnNames(spec *v1beta1.OutboxRelaySpec, roles []string) (names []string) {
	mapped := resources.MappedColumns(spec)
	for _, role := range roles {
		var columns []string
		for _, c := range mapped {
			if c.Role == role {
				columns = append(columns, c.Column)
			}
		}
		if name := cmp.Or(strings.Join(columns, " or "), role); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// columnList joins column names for a message. The result starts with a space, unless it is empty.
func columnList(details []string) string {
	if len(details) == 0 {
		return ""
	}
	return " " + strings.Join(details, ", ")
}

// presetName names the preset in details[0] for a message, or gives a general phrase if it is
// unknown.
func presetName(details []string) string {
	if len(details) == 0 || !slices.Contains(settings.Presets(), details[0]) {
		return "another preset"
	}
	return "preset " + details[0]
}

// sessionList names the database sessions in details, after the preposition. It is empty if there
// are none.
func sessionList(preposition string, details []string) string {
	sessions := problem.Sessions(details)
	if len(sessions) == 0 {
		return ""
	}
	return preposition + strings.Join(sessions, " and ")
}

// ownerName describes the fleet that owns the table, whose name is in details[0]. The operator
// looks up owners only within the fleet's namespace, so that it leaks no names from others. A name
// of the form namespace/name is safe to show, because the fleet's own relays read it in their
// database.
func ownerName(details []string) string {
	switch {
	case len(details) == 0:
		return "another fleet (in another namespace or cluster, or run without an operator)"
	case strings.Contains(details[0], "/"):
		return report.DescribeFleet(details[0])
	default:
		return fmt.Sprintf("OutboxRelay %q", details[0])
	}
}

// Refusal returns the message for a fleet that may not use its table, because the table is reserved
// for another Kafka cluster or topic.
func Refusal(spec *v1beta1.OutboxRelaySpec, r report.Refusal) string {
	if r.Refusing == nil || r.Own == nil {
		return Message(problem.Ownership.Row(problem.DestinationProtected), spec, nil)
	}
	return r.Cause(TableName(spec)) + "; " + r.Advice("spec.destination.replaces")
}

// ChannelName names the spec's channel of notifications in a message.
func ChannelName(spec *v1beta1.OutboxRelaySpec) string {
	return fmt.Sprintf("channel %q", spec.WakeUp.Channel)
}

func brokerList(spec *v1beta1.OutboxRelaySpec) string {
	list := spec.Kafka.BootstrapServers
	if len(list) > 3 {
		return strings.Join(list[:3], ", ") + ", ..."
	}
	return strings.Join(list, ", ")
}

// TopicName names the spec's topic in a message.
func TopicName(spec *v1beta1.OutboxRelaySpec) string {
	if spec.EffectiveTopic() == "" {
		return "the topics named in the rows"
	}
	return fmt.Sprintf("topic %q", spec.EffectiveTopic())
}

// RegistryName names the spec's schema registry in a message. The URL is safe to show, because it
// cannot contain a password.
func RegistryName(spec *v1beta1.OutboxRelaySpec) string {
	if spec.SchemaRegistry == nil { // Relays with the previous spec may still use a registry.
		return "the schema registry"
	}
	return "the schema registry at " + string(spec.SchemaRegistry.URL)
}

func requiredSubjects(spec *v1beta1.OutboxRelaySpec) string {
	subjects := resources.RequiredSubjects(spec)
	if len(subjects) != 1 {
		return "a subject needed for spec.topic or spec.schemaRegistry.versions (the relays' logs say which)"
	}
	if version, isPinned := spec.SchemaRegistry.Versions[subjects[0]]; isPinned {
		return fmt.Sprintf("version %d of subject %.300q", version, subjects[0])
	}
	return fmt.Sprintf("subject %.300q", subjects[0])
}
