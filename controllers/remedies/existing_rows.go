package remedies

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// existingRows explains why the Job has left a table with rows alone. It names Publish only with
// its effect, because that one word can send and delete a table's whole history.
func existingRows(spec *v1beta1.OutboxRelaySpec, details []string) string {
	if markerNames(details) != unnamedMarker {
		return Message(problem.Schema.Row(problem.StatusUnmapped), spec, details)
	}
	if table := spec.Provision.Table; table != nil && table.ExistingRows != "" && slices.Contains(details, problem.DetailRetention) {
		return "the rows of table " + TableName(spec) + " may be your application's history, so the Job has not changed it: " +
			"set spec.retention.policy, where " + problem.RetentionChoices
	}
	publish := "Publish sends every row that mapping.columns.sentAt does not mark, " + afterPublishing(spec, details)
	choice := copyFirst + ", then set spec.provision.table.existingRows: " +
		publish + "; Skip sends none, not even waiting events"
	switch table := spec.Provision.Table; {
	case slices.Contains(details, problem.DetailServed): // Skipping would lose the waiting events.
		choice = "if it has never kept a published or skipped row, leave spec.mapping alone and set spec.provision.table.existingRows: " +
			publish + "; otherwise suspend the fleet, and restore the mark of those rows"
	case table != nil && table.ExistingRows == "Skip":
		choice = "Skip is not applied a second time, so run relayfleet schema apply --existing-rows skip, " +
			"which skips waiting events too, or change spec.provision.table.existingRows: " + publish
	}
	return "table " + TableName(spec) + " holds rows that may already have been published, so the Job has not changed it: " + choice
}

// afterPublishing says what the spec's retention does to published rows, with claims by shard.
func afterPublishing(spec *v1beta1.OutboxRelaySpec, details []string) string {
	switch r := spec.Retention; {
	case slices.Contains(details, problem.DetailRetention):
		return "and you must also set spec.retention.policy, where " + problem.RetentionChoices
	case r.Policy == string(settings.RetentionKeep):
		return "and keeps them"
	case r.SentSeconds > 0:
		return fmt.Sprintf("and deletes them under your retention of %d seconds", r.SentSeconds)
	default:
		return "and deletes them at once"
	}
}

// unnamedMarker stands in for a column whose name was not safe to show.
const unnamedMarker = "an unmapped column"

// markerNames names the columns in details that may mark published rows.
func markerNames(details []string) string {
	var names []string
	for _, detail := range details {
		if name, isCandidate := strings.CutPrefix(detail, problem.DetailCandidatePrefix); isCandidate {
			names = append(names, strconv.Quote(name))
		}
	}
	if len(names) == 0 {
		return unnamedMarker
	}
	return "the unmapped column " + strings.Join(names, " or ")
}

var namedMarkers = regexp.MustCompile(`unmapped column "\w+"( or "\w+")* may mark published rows`)

// MarkerSentence returns a sentence with the columns that a condition's message names as possible
// marks of published rows, or "".
func MarkerSentence(message string) string {
	if found := namedMarkers.FindString(message); found != "" {
		return "The " + found + "."
	}
	return ""
}
