package shards_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// The rows of these tests have no key unless they say so. The shard of such a row is its id modulo 32.

const (
	// costlyRows cost a search of all shards three times its budget.
	costlyRows = 3 * shards.BackgroundPages
	// pagesOfOneTurn allows for the shard that exceeds the budget, and for the indexes.
	pagesOfOneTurn = shards.BackgroundPages + costlyRows/shards.Count + 1000
)

// leaveCostlyRows is leaveDeadRows with rows so wide that those of a shard share no page.
func (q *queue) leaveCostlyRows(relays ...relay) {
	q.Begin("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT")
	q.Exec("INSERT INTO outbox (payload) SELECT rpad('x', 250)::bytea FROM generate_series(1, $1::int)", costlyRows)
	q.skipLookback()
	for _, r := range relays {
		r.Request.Rows = 1000
		r.Drain()
	}
	require.Empty(q.t, q.Unsent())
}

const rowPerShard = "INSERT INTO outbox (payload) SELECT 'n' FROM generate_series(1, 32)"

// lookAtAll repeats a probe that a busy machine has cut short.
func lookAtAll(t *testing.T, probe event.Probe) (snapshot event.QueueSnapshot) {
	outboxtest.Eventually(t, "a probe reads all heads", func() bool { snapshot = look(t, probe); return snapshot.HasOldestRows })
	return snapshot
}

func TestProbeReadsFewRowsBehindASettleInFlight(t *testing.T) {
	for name, test := range map[string]struct {
		key      string
		wantHead int64
	}{
		"a key for each row": {"NULL", 501},
		"one key":            {"'a'", shards.MaxPassedRows + 1},
	} {
		t.Run(name, func(t *testing.T) {
			q := newMeasuredQueue(t)
			q.Exec("INSERT INTO outbox (id, key, payload) OVERRIDING SYSTEM VALUE SELECT 32 * n, " + test.key + ", 'x' FROM generate_series(1, 10000) AS n")
			q.Begin("DELETE FROM outbox WHERE id <= 32 * 500")
			r := q.relay()
			var snapshot event.QueueSnapshot
			outboxtest.Eventually(t, "a probe reads all heads", func() bool {
				w := q.measure(func() { snapshot = look(t, r.store.NewProbe()) })
				require.Less(t, w.Tuples, shards.MaxPassedRows+100)
				return snapshot.HasOldestRows
			})
			require.Len(t, snapshot.OldestRows, 1)
			require.Equal(t, 32*test.wantHead, snapshot.OldestRows[0].Number)
		})
	}
}

func TestSearchesKeepTheirBudgetAndFindEveryLowRowUnderLoad(t *testing.T) {
	q := newMeasuredQueue(t)
	r := q.relay()
	q.leaveCostlyRows(r)
	// These rows are behind all dead rows of their shards.
	q.Exec("INSERT INTO outbox (id, payload) OVERRIDING SYSTEM VALUE SELECT $1 + n, 'low' FROM generate_series(-31, 0) AS n", costlyRows)
	var published string
	for searches := 0; strings.Count(published, "low") < shards.Count; searches++ {
		require.Less(t, searches, shards.Count, "each search covers another shard")
		q.Exec(rowPerShard)
		w := q.measure(func() { require.NoError(t, r.store.FindLowRows(t.Context())) })
		require.Less(t, w.Buffers, pagesOfOneTurn)
		published += r.Drain()
	}
}

func TestProbeBeyondItsBudgetSeesTheHeadsOfItsOwnShards(t *testing.T) {
	q := newMeasuredQueue(t)
	r := q.relay()
	q.leaveCostlyRows(r)
	probe := r.store.NewRescanningProbe()
	for range 4 {
		q.Exec(rowPerShard)
		var snapshot event.QueueSnapshot
		outboxtest.Eventually(t, "a probe reads all heads", func() bool {
			require.Less(t, q.measure(func() { snapshot = look(t, probe) }).Buffers, pagesOfOneTurn)
			return snapshot.HasOldestRows
		})
		require.Len(t, snapshot.OldestRows, shards.Count)
		require.Empty(t, snapshot.LeftToOwners)
		require.ElementsMatch(t, snapshot.OldestRows, lookAtAll(t, probe).OldestRows, "rows that are not served stay the heads")
		r.Drain()
	}
}

func TestProbeBeyondItsBudgetFindsAndKeepsRowsThatClaimsHavePassed(t *testing.T) {
	q := newMeasuredQueue(t)
	r := q.relay()
	q.leaveCostlyRows(r)
	probe := r.store.NewRescanningProbe()
	lookAtAll(t, probe)
	q.Exec("INSERT INTO outbox (id, payload) OVERRIDING SYSTEM VALUE SELECT $1 + n, 'low' FROM generate_series(-31, 0) AS n", costlyRows)
	var seen []event.OldestRow
	for probes := 0; len(seen) < shards.Count; probes++ {
		require.Less(t, probes, shards.Count, "each probe rescans another shard")
		q.Exec(rowPerShard)
		require.NotContains(t, r.Drain(), "low")
		heads := lookAtAll(t, probe).OldestRows
		require.Subset(t, heads, seen)
		seen = heads
	}
}

func TestProbeBeyondItsBudgetReadsTheShardsOfOthersInTurn(t *testing.T) {
	q := newMeasuredQueue(t)
	relays := []relay{q.relay(), q.relay()}
	rebalance(t, relays, 16, 16)
	q.leaveCostlyRows(relays...)
	q.Exec(rowPerShard)
	probe := relays[0].store.NewRescanningProbe()
	snapshot := lookAtAll(t, probe)
	if len(snapshot.OldestRows) < shards.Count { // A busy machine may have repeated the probe until it had read all.
		require.ElementsMatch(t, relays[1].store.Owned(), snapshot.LeftToOwners)
	}
	for probes := 0; len(snapshot.OldestRows) < shards.Count; probes++ {
		require.Less(t, probes, shards.Count)
		for _, shard := range relays[0].store.Owned() {
			require.True(t, slices.ContainsFunc(snapshot.OldestRows, func(h event.OldestRow) bool { return h.Shard == shard }), "shard %d", shard)
		}
		snapshot = lookAtAll(t, probe)
	}
	require.Empty(t, snapshot.LeftToOwners)
}

func TestGoodSampleOfPagesSparesTheCountOfALargeBacklog(t *testing.T) {
	const rows = 40_000 // Nine fill a page.
	q := newMeasuredQueue(t)
	q.Exec("INSERT INTO outbox (payload) SELECT rpad('x', 800)::bytea FROM generate_series(1, $1::int)", rows)
	require.Less(t, rows/database.Query[int](t, q.Owner, "SELECT pg_relation_size('outbox') / 8192"), 10, "the sample has fewer rows than the cap")
	r := q.relay()
	w := q.measure(func() { require.InEpsilon(t, rows, r.Backlog().EstimatedRows, 0.15) })
	require.Less(t, w.Buffers, rows/2)
}
