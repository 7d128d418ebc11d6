package suggest

import (
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// flagsToFields rewords advice about schema apply for a user who edits an OutboxRelay.
var flagsToFields = strings.NewReplacer(
	choosePublishOrSkip, "set provision.table.existingRows to Publish or Skip",
	choosePublish, "set provision.table.existingRows to Publish",
	PreviewAssumesPublish, "provision.table.existingRows must be Publish, which is assumed here, or Skip",
	"With --existing-rows publish", "With Publish",
)

// Spec renders the fields to merge into the OutboxRelay that has the present settings. It leaves
// out what the user has decided: the table, the topic and the connections.
func (s Suggestion) Spec(present settings.Settings, o Output) string {
	hasTopic := present.Topic != "" || present.TopicFrom.Template != ""
	s.Entries = slices.DeleteFunc(s.sortedEntries(), func(e Entry) bool { return hasTopic && strings.HasPrefix(e.Key, "topic") })
	if present.Delivery == settings.ExactlyOnce && !s.ByShard {
		s.Entries = append(s.Entries, Entry{
			Key: "delivery", Value: string(settings.AtLeastOnce),
			Why: "Claims in rows rule out ExactlyOnce, so consumers must drop duplicates.",
		})
	}

	var d document
	d.comment("Suggested by relayfleet schema suggest. Each comment gives the reason for a guess: check them.")
	d.comment("Copy these fields into your OutboxRelay. Replace its mapping and retention as a whole, and keep its other fields.")
	if present.Mapping.Filter.Column != "" || len(present.Mapping.Headers) > 0 {
		d.comment("Carry over any mapping.filter and mapping.headers that you have written, because the guesses ignore them.")
	}
	if len(s.Open()) > 0 {
		d.comment("These fields do not work yet: see the comments that begin with ANSWER or RUN FIRST.")
	}
	for _, note := range s.Notes {
		d.comment(note)
	}
	for _, e := range s.Entries {
		e.Key, e.Why = "spec."+e.Key, flagsToFields.Replace(e.Why)
		d.entry(e)
	}
	d.path = nil
	writeNextSteps(&d, o)
	// The SQL is left out, because it would push the fields off the screen.
	problems := where(o.Problems, func(p string) bool { return p != PreviewNeedsOwner && p != PreviewNeedsAnswers })
	for i, p := range problems {
		problems[i] = flagsToFields.Replace(p)
	}
	writePreview(&d, Output{Problems: problems})
	return d.String()
}

// writeNextSteps says what else belongs in the same edit. These are comments, because only the user
// knows the values.
func writeNextSteps(d *document, o Output) {
	d.line("")
	d.comment("Do not apply the edit yet. First give it to compare --manifest, as in docs/guides/existing-tables.md, " +
		"to see what would change for consumers. Then stop the table's old publisher, and apply it.")
	if o.NeedsApply {
		d.comment("The table lacks columns, indexes, grants or the wake-up trigger. To have a Job add them, the spec also needs:")
		d.code("provision: {table: {ownerURIFrom: {secretKeyRef: {name: SECRET, key: uri}}}}")
		d.comment("SECRET holds the connection URI of the table's owner. If the relays' login is the owner, table: {} is enough.")
	}
	if o.NeedsChoiceOfRows {
		d.comment("Also set provision.table.existingRows. With the suggested fields, " +
			"Publish sends the rows that sentAt does not mark as published. Skip marks them without sending them, even waiting events.")
	}
}
