//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRelayWaitsUntilItsJournalCanServe(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	schema := func(command string) *program {
		return l.start(nil, binary, "schema", command, "--database-url", l.url, "--delivery", "ExactlyOnce")
	}
	l.relay("--create", "--drain").requireExit(0)
	l.exec("INSERT INTO outbox (key, payload) VALUES ('a', '1')")
	schema("check").requireExit(1, "blocking TableMissing", `CREATE TABLE IF NOT EXISTS "relayfleet"."relayfleet_journal"`)

	relay := l.relay("--delivery", "ExactlyOnce")
	relay.awaitLog("schema apply --delivery ExactlyOnce")
	require.Zero(t, l.records())
	schema("apply").requireExit(0, "nothing is wrong")
	require.Eventually(t, func() bool { return l.records() == 1 }, soon, often)
	l.requireJournal()
	schema("statements").requireExit(0, "-- == journal_write ==")
	relay.terminate()
	relay.requireExit(0)

	l.exec("ALTER TABLE relayfleet.relayfleet_journal SET UNLOGGED; INSERT INTO outbox (key, payload) VALUES ('a', '2')")
	l.relay("--delivery", "ExactlyOnce").awaitLog("is UNLOGGED")
	require.EqualValues(t, 1, l.records())
}
