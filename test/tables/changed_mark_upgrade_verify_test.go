//go:build verify

//verify:check upgrades/relays

package tables

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/releases"
)

func TestUpgradeAfterAChangeOfTheMark(t *testing.T) {
	buildProgram(t)
	previous, err := relays.BuildCommit(t.Context(), t.TempDir(), releases.WithoutMarkCheck)
	require.NoError(t, err)
	withPrevious := `PATH="` + filepath.Dir(previous) + `:$PATH"; `
	// The previous version adds a new column without a question, and builds a second set of indexes.
	t.Run("indexes of two mappings", func(t *testing.T) {
		u := newUser(t)
		u.serve(markedBySentAt, publishRows)
		u.configure("mapping: {columns: {sentAt: done_at}}") // It would refuse if rows were kept.
		u.run(withPrevious + apply)
		u.configure(markedByDoneAt)
		u.sql("UPDATE outbox SET done_at = sent_at")
		requireTwoMappingsWork(u)
		requireChangeBackNeedsConfirming(u)
	})
	for name, fleet := range changedFleets {
		t.Run(name, func(t *testing.T) { fleet.upgrade(newUser(t), withPrevious) })
	}
}

// changedFleet has changed its mark under the previous version, so that waiting rows look published
// by its first mapping.
type changedFleet struct {
	first, second string
	// lastChange is SQL that runs just before the upgrade.
	lastChange string
	// needsStep is true if the previous version has built no indexes for the second mapping.
	needsStep bool
}

func byStatuses(statuses string) string {
	return "ordering: {mode: None}\nmapping: {preset: Relayfleet, columns: {status: phase, nextAttemptAt: due_at, attempts: tries}, statuses: {" + statuses + "}}"
}

const byFilledColumn = "mapping: {columns: {sentAt: touched_at}}"

var changedFleets = map[string]changedFleet{
	"filled column, then a new one":       {first: byFilledColumn},
	"default statuses, then shards":       {first: byStatuses("")},
	"filled column, then an existing one": {first: byFilledColumn, second: "mapping: {columns: {sentAt: done_at}}", needsStep: true},
	"another ready":                       {first: byStatuses(""), second: byStatuses("ready: OPEN"), needsStep: true},
	"a first inProgress": {
		first: byStatuses("ready: OPEN, inProgress: ''"), second: byStatuses("ready: OPEN"), needsStep: true,
		lastChange: "UPDATE outbox SET phase = 'INPROGRESS', lease_until = now()",
	},
}

func (f changedFleet) upgrade(u *user, withPrevious string) {
	u.sql("CREATE TABLE outbox (" + eventColumns + `, key text DEFAULT 'k', created_at timestamptz NOT NULL DEFAULT now(),
		phase text NOT NULL DEFAULT 'OPEN', touched_at timestamptz, done_at timestamptz)`)
	for _, mapping := range []string{f.first, f.second} {
		u.configure(mapping)
		u.run(withPrevious + apply + publishRows)
	}
	u.publish("before", withPrevious+drain)
	u.sql("DELETE FROM outbox; INSERT INTO outbox (payload, touched_at) VALUES ('waiting', now());" + f.lastChange)
	if f.needsStep { // These are the commands of docs/reference/findings.md.
		require.Contains(u.t, u.refused(drain), "what marks a row as published")
		require.True(u.t, u.runSQLOfChangedMark(wasWrong))
		u.run(apply)
	}
	u.publish("after", drain)
	require.ElementsMatch(u.t, []string{"k before", "k waiting", "k after"}, withoutHeaders(u.records()))
}
