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

func TestJournalTrialsNeitherChangeRecordsNorWaitForRelays(t *testing.T) {
	t.Parallel()
	d := newQueueWithJournal(t)
	database.Exec(t, d.Owner, journalSecurity+`CREATE POLICY own ON relayfleet_journal USING (outbox = 'outbox'::regclass);
		INSERT INTO relayfleet_journal (outbox, shard, generation, written_by) SELECT 'outbox'::regclass, generate_series(0, 31), 1, '1'`)
	database.Exec(t, d.Owner, "BEGIN; SELECT FROM relayfleet_journal FOR UPDATE")
	found := checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, exactlyOnce)).Findings
	require.Len(t, found, 1)
	require.Equal(t, problem.ShardsLocked, found[0].Code)
	require.Equal(t, []int64{32, 1}, database.Query[[]int64](t, d.Owner, "SELECT ARRAY[count(*), max(generation)] FROM relayfleet_journal"))
}
