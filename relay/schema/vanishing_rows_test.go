package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// readAsClaim reads the waiting rows through the index of claims.
const readAsClaim = `SET enable_seqscan = off; SET enable_bitmapscan = off;
	SELECT payload FROM outbox WHERE next_attempt_at IS NULL AND failed_at IS NULL AND sent_at IS NULL;`

func TestRelayJudgesVanishingRowsOnceAPeriod(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	checker := schema.New(d.Open(t), d.Table, d.Mapping, byKey).WithoutClaimsDelay()
	monitor(t, checker)
	vanish(t, d)
	require.Empty(t, monitor(t, checker).Findings, "an early check ends no interval")
	vanish(t, d)
	found := find(afterPeriod(t, checker), problem.RowsVanish)
	require.NotNil(t, found)
	require.Contains(t, found.Message, "6 rows were inserted and 6 deleted")
	require.Equal(t, found, find(afterPeriod(t, checker), problem.RowsVanish), "an interval without inserts keeps its verdict")

	database.Exec(t, d.Owner, threeEvents+"UPDATE outbox SET sent_at = now(); SELECT pg_stat_force_next_flush()")
	require.Equal(t, found, find(monitor(t, checker), problem.RowsVanish), "an early check keeps it too")
	require.Empty(t, afterPeriod(t, checker).Findings)
	require.Empty(t, afterPeriod(t, checker).Findings, "a quiet, healthy table stays healthy")
}

// The claiming session has just reported its statistics, so it keeps those of the claim for ten
// seconds.
func TestClaimThatIsCountedLateIsNoVanishedRow(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	checker := schema.New(d.Open(t), d.Table, d.Mapping, byShard)
	checkAll(t, checker)
	database.Exec(t, d.Owner, threeEvents)
	claimer := d.Connect(t, database.Owner)
	database.Exec(t, claimer, "SELECT pg_stat_force_next_flush()")
	database.Exec(t, claimer, readAsClaim)
	database.Exec(t, d.Owner, "DELETE FROM outbox; SELECT pg_stat_force_next_flush()")
	require.Empty(t, checkAll(t, checker).Findings)
}

// The relays that a rollout replaces, or another fleet that owns the table, may have another
// retention.
func TestRowsThatOtherRelaysDeleteHaveNotVanished(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	keepsRows := schema.New(d.Open(t), d.Table, d.Mapping, byKey).WithoutClaimsDelay()
	checkAll(t, keepsRows)
	database.Exec(t, d.Owner, threeEvents+readAsClaim+"DELETE FROM outbox; SELECT pg_stat_force_next_flush()")
	require.Empty(t, checkAll(t, keepsRows).Findings)
}

func TestRowsOutsideTheFilterMayVanish(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, `ALTER TABLE outbox ADD lane text DEFAULT 'cdc';
		DROP INDEX outbox_shards, outbox_due, outbox_delayed, outbox_halted, outbox_failed`)
	d.Mapping.Filter = settings.Filter{Column: "lane", Values: []string{"kafka"}}
	apply(t, ownerChecker(t, d, byShard), false, d.Role)
	checker := schema.New(d.Open(t), d.Table, d.Mapping, byShard).WithoutClaimsDelay()
	checkAll(t, checker)
	vanish(t, d)
	require.Empty(t, schema.Codes(checkAll(t, checker).Findings, schema.Warning))
}
