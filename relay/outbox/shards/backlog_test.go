package shards_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/outboxtest/conformance"
	"github.com/relayfleet/relayfleet/relay/outbox/outboxtest/database"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
)

// eligible samples the backlog after a search of that many shards.
func (r relay) eligible(searched int) int {
	r.store.SearchNext(searched)
	return r.Backlog().Eligible
}

// leaveDeadRows publishes manyRows events, evenly from all shards, while a snapshot keeps their rows.
func (q *queue) leaveDeadRows(relays ...relay) {
	q.Begin("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM outbox")
	q.fill("NULL", "NULL", "NULL")
	for _, r := range relays {
		r.Request.Rows = 1000
		r.Drain()
	}
	require.Empty(q.t, q.Unsent())
}

func (q *queue) requireCheapSample(r relay) {
	q.Insert("a1 b1 c1")
	w := q.measure(func() { require.Equal(q.t, 3, r.eligible(1)) })
	require.Less(q.t, w.Tuples, 2*manyRows/shards.Count, "only the searched shard's dead rows are read")
}

func TestSamplesDoNotReadDeadRowsOfAHeldSnapshotAgain(t *testing.T) {
	q := newMeasuredQueue(t)
	relays := []relay{q.relay(), q.relay()}
	rebalance(t, relays, 16, 16)
	q.leaveDeadRows(relays...)
	require.Zero(t, relays[0].eligible(0))
	q.requireCheapSample(relays[0])
}

func TestSearchesGiveANewSessionItsSamplePositions(t *testing.T) {
	q := newMeasuredQueue(t)
	r := q.relay()
	q.leaveDeadRows(r)
	for range shards.Count {
		r.store.SearchNext(1)
		require.NoError(t, r.store.SearchBelow(t.Context()))
	}
	q.requireCheapSample(r)
}

func TestSamplePositionPassesNoRowThatWaits(t *testing.T) {
	q := newQueue(t)
	r := q.idleRelay()
	q.Insert("a1")
	inFlight := r.Claim()
	late := q.Begin(conformance.InsertSQL("b1"))
	q.Insert("c1")
	require.Equal(t, "c1", r.Drain())
	require.Equal(t, 1, r.eligible(0))
	database.Exec(t, late, "COMMIT")
	require.Equal(t, 2, r.eligible(0), "a late commit is counted")
	require.Equal(t, "b1", r.Drain())
	for _, searched := range []int{0, 0, shards.Count, 0} {
		require.Equal(t, 1, r.eligible(searched), "a row below the watermark is counted while it is queued")
	}
	r.Publish(inFlight)
	require.Zero(t, r.eligible(0))
}

func TestShardsTakeTurnsInTheSearchForLowRows(t *testing.T) {
	q := newQueue(t)
	r := q.idleRelay()
	q.Insert("a1")
	require.Equal(t, "a1", r.Drain())
	require.Zero(t, r.eligible(shards.Count))
	q.Exec("INSERT INTO outbox (id, payload) OVERRIDING SYSTEM VALUE SELECT n, 'x' FROM generate_series(-32, -1) AS n") // One per shard.
	for _, searched := range []int{1, 20, 11} {
		require.Equal(t, searched, r.eligible(searched))
		require.Len(t, strings.Fields(r.Drain()), searched)
	}
	require.Empty(t, q.Unsent())
}

func TestSearchThatTimesOutCostsNoSampleAndShrinks(t *testing.T) {
	q := newQueue(t)
	r := q.idleRelay()
	q.Insert("a1")
	require.Equal(t, "a1", r.Drain())
	require.Zero(t, r.eligible(shards.Count))
	q.Exec(`CREATE FUNCTION is_in_time() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
			IF current_query() LIKE '%relayfleet:search_below%' THEN RAISE query_canceled; END IF; RETURN true; END $$;
		CREATE POLICY slow ON outbox USING (is_in_time()); ALTER TABLE outbox ENABLE ROW LEVEL SECURITY;
		INSERT INTO outbox (id, payload) OVERRIDING SYSTEM VALUE SELECT n, 'x' FROM generate_series(-32, -1) AS n`)
	q.Insert("a2")
	require.Equal(t, 1, r.eligible(shards.Count))
	q.Exec("ALTER TABLE outbox DISABLE ROW LEVEL SECURITY")
	require.Equal(t, 2, r.Backlog().Eligible, "the next search covers one shard")
}

func TestSearchSizeFollowsItsTime(t *testing.T) {
	for _, test := range []struct {
		searched int
		took     time.Duration
		want     int
	}{
		{32, time.Millisecond, 32},
		{32, 100 * time.Millisecond, 8},
		{32, 5 * time.Second, 1},
		{1, time.Second, 1},
		{1, 5 * time.Millisecond, 5},
		{1, 0, 32},
		{1, -time.Hour, 32},
	} {
		assert.Equal(t, test.want, shards.ShardsThatFit(test.searched, test.took), "%d shards in %s", test.searched, test.took)
	}
}
