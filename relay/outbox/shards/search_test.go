package shards_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

const insertOverdue = "INSERT INTO outbox (key, payload, next_attempt_at) VALUES ('c', 'c1', now() - interval '10 s')"

func TestSearchFindsARowThatTheUserHasMadeDue(t *testing.T) {
	t.Parallel()
	const republish = "UPDATE outbox SET sent_at = NULL"
	for name, test := range map[string]struct{ before, change string }{
		"republished retry":       {"next_attempt_at = now() - interval '1 min', sent_at = now()", republish},
		"republished blocked row": {"next_attempt_at = 'infinity', sent_at = now()", republish},
		"cleared failure":         {"next_attempt_at = now() - interval '1 min', failed_at = now()", clearFailure},
		"inserted":                {"sent_at = now()", insertOverdue},
		"inserted as -infinity":   {"sent_at = now()", "INSERT INTO outbox (key, payload, next_attempt_at) VALUES ('c', 'c1', '-infinity')"},
	} {
		for table, prepare := range map[string]func(*queue){
			"ordered":                   func(*queue) {},
			"partitioned and unordered": func(q *queue) { q.Partition(); q.StoreConfig.Order = sqlstore.Order{} },
		} {
			t.Run(name+", "+table, func(t *testing.T) {
				t.Parallel()
				q := newQueue(t)
				prepare(q)
				q.StoreConfig.Retention = nil
				q.Insert("c1")
				q.Exec("UPDATE outbox SET " + test.before)
				q.leaveDeadDelayedRows()
				q.skipLookback()
				q.Insert("d1")
				r, watcher := q.relay(), q.relay()
				require.Equal(t, "d1", r.Drain())
				q.Exec("DELETE FROM outbox WHERE payload = 'd1'")
				for _, each := range []relay{r, watcher, r, watcher} {
					each.store.AllowCompleteListing()
					each.Backlog()
					require.True(t, each.store.KnowsDeadDelayedRows())
				}

				q.Exec(test.change + "; SELECT pg_stat_force_next_flush()")
				r.store.AllowCompleteListing()
				watcher.store.AllowCompleteListing()
				require.Equal(t, 1, watcher.Backlog().Eligible, "the backlog of a relay without the shard")
				r.Backlog()
				require.Equal(t, "c1", r.Drain())
			})
		}
	}
}

func TestProbeFindsARowThatTheUserHasMadeDue(t *testing.T) {
	t.Parallel()
	q := newMeasuredQueue(t)
	q.leaveDeadDelayedRows()
	probe := q.relayPastDeadRows().store.NewProbe()
	require.Empty(t, lookAtAll(t, probe).OldestRows)
	q.Exec(insertOverdue)
	require.Len(t, lookAtAll(t, probe).OldestRows, 1)
}

func TestSearchOfDelayedRowsKeepsItsBudgetAndReachesEveryShard(t *testing.T) {
	t.Parallel()
	const dead = 2 * shards.SearchRange
	q := newMeasuredQueue(t)
	q.Exec("INSERT INTO outbox DEFAULT VALUES; DELETE FROM outbox; ANALYZE outbox") // With these statistics, every index looks free.
	q.Begin("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT")
	q.Exec(`INSERT INTO outbox (payload, next_attempt_at)
		SELECT rpad('x', 250)::bytea, now() - interval '1 min' FROM generate_series(1, $1::int)`, dead)
	q.Exec("DELETE FROM outbox")
	r := q.relayPastDeadRows()
	q.Exec("INSERT INTO outbox (payload, next_attempt_at) SELECT 'due', now() - interval '10 s' FROM generate_series(1, 32)")
	for range 3 {
		require.Less(t, q.measure(func() { require.NoError(t, r.store.FindLowRows(t.Context())) }).Tuples, 2*dead/3)
	}
	require.Equal(t, shards.Count, r.eligible(t))
}

// A rewind makes the next scans step over the dead rows again.
func TestSearchRewindsForNoRowThatScansFind(t *testing.T) {
	t.Parallel()
	q := newMeasuredQueue(t)
	q.Exec("INSERT INTO outbox (key, next_attempt_at) VALUES ('c', now() + interval '1 hour'), ('c', 'infinity')")
	q.leaveDeadDelayedRows()
	q.skipLookback()
	r := q.relayPastDeadRows()
	require.NoError(t, r.store.FindLowRows(t.Context()))
	require.Less(t, q.measure(func() { r.eligible(t) }).Tuples, deadPerKind/2)
}
