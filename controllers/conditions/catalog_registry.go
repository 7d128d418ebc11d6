package conditions

import (
	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

var schemaRegistryReachable = Condition{
	Name: v1alpha1.ConditionSchemaRegistryReachable, Healthy: "True", Events: true, Present: "with `spec.schemaRegistry`",
	Summary: "False as soon as one relay cannot read a schema. Running relays go on with the [schemas in their cache](../guides/schema-registry.md#outages). " +
		"Other events wait, and new relays do not become ready.",
	Reasons: []Reason{
		{ReasonReachable, "True", "The relays can read schemas.", ""},
		{ReasonNotReported, "Unknown", "No relay has reported yet.", "See [BacklogKnown](#backlogknown)."},
		{ReasonRegistryUnreachable, "False", "The registry does not answer, or fails. No event uses up an attempt.", "Check that it runs, then `schemaRegistry.url` and network policies."},
		{ReasonRegistryMisconfigured, "False", "The path, TLS, a Secret or the login is wrong.", "Correct what the message names."},
		{
			ReasonSubjectUnusable, "False",
			"The subject of `spec.topic`, or a pinned version, is missing or cannot be compiled.",
			"Register the schema, or correct `schemaRegistry.subjectStrategy` or `versions`.",
		},
		{
			string(report.SubjectUnavailable), "False",
			"A subject that rows name is missing, forbidden or cannot be compiled. Other events continue.",
			"Register or allow the subject that the relays' log names, or correct the rows.",
		},
		unknownProblem,
	},
}
