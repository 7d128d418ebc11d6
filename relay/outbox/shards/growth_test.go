package shards_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// These tests compare the buffers that the same work takes behind few and behind many dead rows.

// requireNoGrowth gives buffers a table under an old snapshot, and the number of dead rows to
// leave.
func requireNoGrowth(t *testing.T, few int, buffers func(q *queue, dead int) int) {
	measure := func(dead int) int {
		q := newMeasuredQueue(t)
		q.Begin("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT")
		return buffers(q, dead)
	}
	withFew, withMany := measure(few), measure(10*few)
	t.Logf("%d buffers with %d dead rows, and %d with ten times as many", withFew, few, withMany)
	require.LessOrEqual(t, withMany, 2*withFew)
}

// buffersOf counts the buffers of one table or index.
func (q *queue) buffersOf(relation string, do func()) int {
	fetched := func() int {
		q.totalWork()
		return database.Query[int](q.t, q.Owner, "SELECT pg_stat_get_blocks_fetched('"+relation+"'::regclass)")
	}
	before := fetched()
	do()
	return fetched() - before
}

// leaveDeadRetries leaves rows of key a, of which four fill a page. Every other one had FAILED.
func (q *queue) leaveDeadRetries(rows int) {
	q.Exec(`INSERT INTO outbox (key, topic, payload, next_attempt_at, failed_at)
		SELECT 'a', 'dead', rpad('x', 1800)::bytea, now() - interval '1 min', CASE WHEN n % 2 = 0 THEN now() END
		FROM generate_series(1, $1::int) AS n`, rows)
	q.Exec("DELETE FROM outbox WHERE topic = 'dead'; SELECT pg_stat_force_next_flush()")
}

func (q *queue) useUUIDAsPrimaryKey() {
	q.Exec("ALTER TABLE outbox DROP CONSTRAINT outbox_pkey, ADD pk uuid PRIMARY KEY DEFAULT gen_random_uuid()")
	q.StoreConfig.Mapping.ID, q.StoreConfig.Mapping.Sequence = "pk", "id"
}

func (q *queue) insertFailed(name string) {
	q.Insert(name)
	q.Exec("UPDATE outbox SET next_attempt_at = now() - interval '1 min', failed_at = now() WHERE payload = $1", []byte(name))
}

// lookAtRetries must be called before the first retry exists. If a retry is already due when a new
// owner first looks for retries, the owner scans its shard from the beginning.
func (r relay) lookAtRetries(t *testing.T) { require.Empty(t, r.Drain()) }

// retryOnce takes two events of key a through a refusal, a block and a batch of retries.
func (q *queue) retryOnce(r relay) {
	q.Insert("a8 a9")
	r.Refuse["a8"] = event.Settlement{Action: event.Retry}
	require.Equal(q.t, "a8 a9", r.Drain())
}

func TestNoStatementStepsOverDeadRowsBetweenSkippedOnes(t *testing.T) {
	for name, order := range map[string]sqlstore.Order{"Skip": {ByKey: true}, "None": {}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			requireNoGrowth(t, 200, func(q *queue, dead int) int {
				q.StoreConfig.Order = order
				for _, failed := range []string{"a1", "a2"} {
					q.insertFailed(failed)
					q.leaveDeadRetries(dead)
				}
				q.skipLookback()
				q.Insert("b1")
				r := q.relay()
				require.Equal(t, "b1", r.Drain())
				q.survey(r)
				require.Equal(t, 2, q.survey(r).Failed)
				r.lookAtRetries(t)
				return q.buffersOf("outbox", func() {
					r.eligible(t)
					q.retryOnce(r)
				})
			})
		})
	}
}

func TestSamplesListMoreKeysRatherThanStepOverDeadRows(t *testing.T) {
	t.Parallel()
	requireNoGrowth(t, 400, func(q *queue, dead int) int {
		const keys = 15
		q.Exec("INSERT INTO outbox (key, failed_at) SELECT n, now() FROM generate_series(1, $1::int) AS n", keys)
		q.leaveDeadRetries(dead)
		r := q.relay()
		r.store.SetMinListedKeys(keys - 1)
		require.Empty(t, r.Drain())
		require.Equal(t, keys, q.survey(r).Failed)
		r.lookAtRetries(t)
		return q.buffersOf("outbox", func() {
			r.eligible(t)
			q.retryOnce(r)
		})
	})
}

func TestComparisonOfTheSequenceDoesNotStepOverDeadRows(t *testing.T) {
	t.Parallel()
	requireNoGrowth(t, 400, func(q *queue, dead int) int {
		q.useUUIDAsPrimaryKey()
		q.insertFailed("f1")
		q.leaveDeadRetries(dead)
		r := q.relayPastDeadRows()
		r.store.Elapse(longestWait)
		return q.measure(func() { require.Empty(t, r.Claim().Events) }).Buffers
	})
}
