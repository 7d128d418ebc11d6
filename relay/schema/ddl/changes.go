package ddl

import (
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// Changes are the options of schema apply and schema print.
type Changes struct {
	// DryRun shows the statements and does not run them.
	DryRun bool
	// Role, if set, receives a relay's grants.
	Role string
	// WithoutConstraints skips constraints, for a table whose current poller would violate them.
	WithoutConstraints bool
	// KeepTriggers leaves the triggers of an existing table unchanged. Only a new table then gets
	// the wake-up trigger.
	KeepTriggers bool
	// Show is called with each statement before it runs.
	Show func(statement string)
	// Note, if set, is told before any change what the user should know: which rows relays will
	// publish, or that an option has no effect. It is also told why the wake-up trigger is left out.
	Note func(sentence string)
	// Warn, if set, is called before any change, once for each publication whose subscribers need
	// the same DDL.
	Warn func(report.Publication)
	// Payload is the type of the payload in a table that is created: json, jsonb, text or bytea.
	// Unset: settings.DefaultPayloadType.
	Payload string
	// OwnSchema puts missing relayfleet_* tables into a schema of their own, if the role may create
	// them there.
	OwnSchema bool
	// ExistingRows says whether relays publish or skip the rows that a table has before it is first
	// claimed by shard: facts.PublishRows or facts.SkipRows.
	ExistingRows string
}

// Validate refuses an unknown value of an option.
func (changes Changes) Validate() error {
	if !slices.Contains([]string{"", "json", "jsonb", "text", "bytea"}, changes.Payload) {
		return fmt.Errorf("--payload %q is none of json, jsonb, text and bytea", changes.Payload)
	}
	if !slices.Contains([]string{"", facts.PublishRows, facts.SkipRows}, changes.ExistingRows) {
		return fmt.Errorf("--existing-rows %q is neither publish nor skip", changes.ExistingRows)
	}
	return nil
}
