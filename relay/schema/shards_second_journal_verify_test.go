//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestAdviceRemovesTheSecondJournal(t *testing.T) {
	t.Parallel()
	d, checker := newWithTablesOfAnotherOutbox(t, false)
	database.Exec(t, d.Owner, journalRecord("public", "1 min")+"REVOKE ALL ON relayfleet.relayfleet_journal FROM "+d.Role)
	require.Contains(t, find(checkAll(t, checker), problem.SecondJournal).Advice, `keep only "relayfleet"."relayfleet_journal"`)
	database.Exec(t, d.Owner, "DROP TABLE public.relayfleet_journal")
	requireApplied(t, ownerChecker(t, d, exactlyOnce), schema.Changes{Role: d.Role})
	require.Empty(t, checkAll(t, checker).Findings)
}
