package remedies

import (
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Replay covers the problems that only a replay has.
var Replay = Table{
	report.AuditTableMissing: {sameAsCode, NeedsUser, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return fmt.Sprintf("schema %q has no table relayfleet_replay, which records what was replayed, or the relays' role lacks SELECT or INSERT on it: "+
			"run relayfleet schema apply with --role, and the replay continues", spec.EffectiveTable().Schema)
	}},
	report.DiscardRefused: {sameAsCode, NeedsUser, func(spec *v1alpha1.OutboxRelaySpec, details []string) string {
		if slices.Contains(details, report.DetailDelete) {
			return "a discard deletes the row, and the relays' role lacks that right: grant it DELETE on table " + TableName(spec) + ", and the discard continues"
		}
		return "the table relayfleet_replay lacks the column that keeps a discarded event: run relayfleet schema apply, and the discard continues"
	}},
	report.TooEarly: {sameAsCode, Outage, fixedMessage("selection.failedBefore is in the future by the database's clock: the replay begins then")},
}
