package shards_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/test/kit/effort"
)

// manyRows is far more than the statements of these tests may read.
var manyRows = effort.Pick(10_000, 100_000)

// newMeasuredQueue has a pool of one connection, which keeps its generic plans.
func newMeasuredQueue(t *testing.T) *queue {
	q := newQueue(t)
	q.openPool(func(c *postgres.Config) { c.MaxConnections = 1 })
	return q
}

// work is what the server has done on the outbox and its indexes.
type work struct{ Tuples, Buffers, Updates int }

func (q *queue) totalWork() (w work) {
	const flush = "SELECT pg_stat_force_next_flush()"
	_, err := q.db.Pool().Exec(q.t.Context(), flush)
	require.NoError(q.t, err)
	q.Exec(flush)
	require.NoError(q.t, q.Owner.QueryRow(q.t.Context(), `SELECT
			seq_tup_read + (SELECT sum(idx_tup_read)::int8 FROM pg_stat_user_indexes WHERE relname = 'outbox'),
			heap_blks_hit + heap_blks_read + idx_blks_hit + idx_blks_read, n_tup_upd
		FROM pg_stat_user_tables JOIN pg_statio_user_tables USING (relname) WHERE relname = 'outbox'`).Scan(&w.Tuples, &w.Buffers, &w.Updates))
	return w
}

func (q *queue) measure(do func()) work {
	before := q.totalWork()
	do()
	after := q.totalWork()
	return work{after.Tuples - before.Tuples, after.Buffers - before.Buffers, after.Updates - before.Updates}
}

// fill inserts manyRows rows. The values are expressions over their number n.
func (q *queue) fill(key, nextAttemptAt, failedAt string) {
	q.Exec("INSERT INTO outbox (payload, key, next_attempt_at, failed_at) SELECT 'x', "+key+", "+nextAttemptAt+", "+failedAt+
		" FROM generate_series(1, $1::int) AS n", manyRows)
}

// measureSteps takes batches through each kind of statement.
func (q *queue) measureSteps(r relay) map[string]work {
	var b event.Batch
	measured := map[string]work{}
	step := func(name string, do func()) { measured[name] = q.measure(do) }
	claim := func() { b = r.Claim(); require.NotEmpty(q.t, b.Events) }
	step("claim", claim)
	step("settle by address", func() { r.Publish(b) })
	claim()
	step("settle a retry", func() { r.Settle(b, event.Settlement{Action: event.Retry}); r.Finish(b) })
	step("block", func() {
		other, err := r.store.Claim(q.t.Context(), r.Request)
		require.NoError(q.t, err)
		r.Finish(other)
	})
	step("maintain", func() { require.NoError(q.t, r.store.FollowTable(q.t.Context())) })
	step("claim retries", claim)
	q.Exec("UPDATE outbox SET topic = 'moved' WHERE id = " + b.Events[0].Row)
	step("settle by key", func() { r.Publish(b) })
	return measured
}

func TestWorkOfABatchDoesNotGrowWithTheTable(t *testing.T) {
	const analyze = "VACUUM ANALYZE outbox"
	tests := []struct{ name, empty, oneRow, small, large string }{
		{name: "statistics of one row", oneRow: analyze},
		{name: "statistics of a hot key", large: analyze},
		{name: "statistics of an empty table", empty: analyze},
		{name: "statistics of a small table", small: analyze},
		{name: "no statistics"},
	}
	for _, test := range effort.Pick(tests[:2], tests) {
		t.Run(test.name, func(t *testing.T) {
			q := newMeasuredQueue(t)
			q.Exec(test.empty)
			r := q.idleRelay()
			q.Insert("a1")
			q.Exec(test.oneRow)
			q.Insert(series("a", 2, 40))
			q.Exec(test.small)
			q.measureSteps(r) // The server makes its plans now.
			r.Drain()
			q.kill(r) // The next session settles by address again.
			r = q.idleRelay()

			q.fill("'a'", "NULL", "NULL")
			q.Exec(test.large)
			for step, w := range q.measureSteps(r) {
				assert.Positive(t, w.Buffers, step)
				assert.Less(t, w.Tuples, 1000, step)
				assert.Less(t, w.Buffers, 1000, step)
			}
		})
	}
}

func TestBlockedRowsAreSteppedOverOnce(t *testing.T) {
	q := newMeasuredQueue(t)
	r := q.idleRelay()
	q.halt(r)
	q.fill("'a'", "NULL", "NULL")
	r.Request.Rows = 1000
	blocking := q.measure(func() { require.Empty(t, r.Drain()) })
	require.Equal(t, manyRows, blocking.Updates)
	require.Less(t, blocking.Tuples, 10*manyRows)
	q.requireCheapNeighbour(r)
}

func TestFailedRowsAndLaterRetriesAreNotRead(t *testing.T) {
	q := newMeasuredQueue(t)
	r := q.idleRelay()
	q.halt(r)
	q.fill("'f' || n", "now()", "now()")
	q.fill("'a'", "now() + interval '1 hour' + n * interval '1 s'", "NULL")
	q.requireCheapNeighbour(r)
	// Looking into 32 shards takes one descent of the index each.
	maintain := q.measure(func() { require.NoError(t, r.store.FollowTable(t.Context())) })
	require.Less(t, maintain.Buffers, effort.Pick(95, 140))
	q.Exec("ANALYZE outbox")
	q.requireCheapNeighbour(r)
}

func TestClaimsDoNotReadDeadRowsOfAHeldSnapshot(t *testing.T) {
	q := newMeasuredQueue(t)
	r := q.idleRelay()
	q.Begin("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM outbox")
	q.fill("'a'", "NULL", "NULL")
	r.Request.Rows = 1000
	require.Len(t, strings.Fields(r.Drain()), manyRows)
	q.requireCheapNeighbour(r)
}

func (q *queue) requireCheapNeighbour(r relay) {
	q.insertNeighbour("n2")
	w := q.measure(func() { require.Equal(q.t, "n2", r.Drain()) })
	require.Less(q.t, w.Tuples, 1000)
	require.Less(q.t, w.Buffers, 1000)
	require.Zero(q.t, w.Updates)
}
