package shards_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// These tests run behind dead retries and dead FAILED rows of the keys a and b, which an old
// snapshot keeps.

const deadPerKind = 1000

// leaveDeadDelayedRows returns the end of the snapshot.
func (q *queue) leaveDeadDelayedRows() (release func()) {
	snapshot := q.Begin("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT")
	q.Exec(`INSERT INTO outbox (key, payload, next_attempt_at, failed_at)
		SELECT key, 'dead', due, failed FROM generate_series(1, $1::int), (VALUES
			('a', now() - interval '1 min', NULL), ('b', 'infinity', NULL), ('a', now(), now())) AS kind (key, due, failed)`, deadPerKind)
	q.Exec("DELETE FROM outbox WHERE payload = 'dead'; SELECT pg_stat_force_next_flush()")
	return func() { database.Exec(q.t, snapshot, "COMMIT") }
}

// survey lets the relay see the latest statistics, and samples the table.
func (q *queue) survey(r relay) event.Backlog {
	q.totalWork()
	r.store.AllowCompleteListing()
	return r.Backlog()
}

// relayPastDeadRows has positions among the delayed and FAILED rows.
func (q *queue) relayPastDeadRows() relay {
	r := q.relay()
	require.Empty(q.t, r.Drain())
	q.survey(r)
	require.True(q.t, r.store.KnowsDeadDelayedRows())
	return r
}

func TestNoStatementStepsOverDeadDelayedRows(t *testing.T) {
	t.Parallel()
	t.Run("published rows are deleted", func(t *testing.T) { requireNoStepOverDeadDelayedRows(t, newMeasuredQueue(t)) })
	t.Run("published rows are kept", func(t *testing.T) {
		q := newMeasuredQueue(t)
		q.StoreConfig.Retention = nil
		requireNoStepOverDeadDelayedRows(t, q)
	})
}

func requireNoStepOverDeadDelayedRows(t *testing.T, q *queue) {
	t.Helper()
	q.Insert("f1 f2")
	q.Exec("UPDATE outbox SET next_attempt_at = now(), failed_at = now() WHERE payload = 'f1'") // It stays, below all dead rows.
	q.leaveDeadDelayedRows()
	r := q.relayPastDeadRows()
	probe := r.store.NewProbe()
	require.NoError(t, r.store.FindLowRows(t.Context()))
	w := q.measure(func() {
		q.Insert("a1 a2 b1 b2 f3")
		r.Refuse["a1"], r.Refuse["b1"] = event.Settlement{Action: event.Retry}, event.Settlement{Action: event.Retry}
		require.Equal(t, "a1 a2 b1 b2", r.Drain())
		backlog, err := r.store.Backlog(t.Context())
		require.NoError(t, err)
		require.Equal(t, []int{0, 2, 1}, []int{backlog.Eligible, backlog.Blocked, backlog.Failed})
		require.Equal(t, []string{"1"}, backlog.BlockedBy)
		require.Equal(t, []string{problem.FailedOther}, backlog.FailureCauses)
		require.Empty(t, look(t, probe).OldestRows)
	})
	require.Less(t, w.Tuples, deadPerKind/2)
}

// With ordering.onFailed Skip, the position of a key passes its FAILED rows.
func TestCausesIncludeSkippedRowsBehindDeadRows(t *testing.T) {
	t.Parallel()
	q := newMeasuredQueue(t)
	q.StoreConfig.Order.Halt = false
	q.Insert("a1")
	q.Exec("UPDATE outbox SET next_attempt_at = now(), failed_at = now(), last_error = $1", problem.WhyIllegalTopic)
	q.leaveDeadDelayedRows()
	r := q.relayPastDeadRows()
	q.skipLookback()
	require.Empty(t, r.Drain())
	q.survey(r)
	require.Equal(t, []string{problem.FailedIllegalTopic}, q.survey(r).FailureCauses)
}

func TestRowHoldsBackItsKeyAtOnceBehindDeadRows(t *testing.T) {
	t.Parallel()
	const later = "UPDATE outbox SET failed_at = NULL, next_attempt_at = now() + interval '1 hour' WHERE payload = 'a1'"
	for name, change := range map[string]func(*queue, relay) relay{
		"marked as FAILED long ago": func(q *queue, r relay) relay {
			q.Insert("a1")
			q.Exec("UPDATE outbox SET failed_at = '2001-01-01', next_attempt_at = '2001-01-01'")
			require.Empty(q.t, r.Drain())
			q.survey(r)
			return r
		},
		"FAILED and then delayed": func(q *queue, r relay) relay {
			q.Insert("a1")
			r.Refuse["a1"] = outboxtest.Fail
			require.Empty(q.t, r.Drain())
			q.skipLookback()
			require.Empty(q.t, r.Drain())
			require.Equal(q.t, 1, q.survey(r).Failed)
			q.Exec(later)
			return r
		},
		"committed by a long writer": func(q *queue, r relay) relay {
			long := q.Begin(outboxtest.InsertSQL("a1") + ";" + later)
			q.Insert("c1")
			require.Equal(q.t, "c1", r.Drain())
			time.Sleep(time.Second)
			q.Insert("c2")
			require.Equal(q.t, "c2", r.Drain())
			q.Exec("UPDATE outbox SET attempts = 1; INSERT INTO outbox (payload, failed_at) VALUES ('z', now()); UPDATE outbox SET attempts = 1")
			q.survey(r)
			database.Exec(q.t, long, "COMMIT")
			return r
		},
		"a low row that the previous owner has refused": func(q *queue, r relay) relay {
			other := q.relay()
			rebalance(q.t, []relay{r, other}, 16, 16)
			q.survey(r)
			q.Exec(outboxtest.InsertWithIDSQL(-100_000, "a1") + ";" + later)
			other.store.End()
			rebalance(q.t, []relay{r}, shards.Count)
			return r
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			q := newMeasuredQueue(t)
			q.leaveDeadDelayedRows()
			r := change(q, q.relayPastDeadRows())
			q.Insert("a2 b1")
			require.Equal(t, "b1", r.Drain())
			q.Exec("UPDATE outbox SET failed_at = NULL, next_attempt_at = '2001-01-01' WHERE payload = 'a1'")
			q.survey(r)
			r.Await("a1 a2")
		})
	}
}

func TestRepairResumesAHaltedKeyBehindDeadRows(t *testing.T) {
	t.Parallel()
	for repair, want := range map[string]string{
		clearFailure: "a1 a2 a3",
		"DELETE FROM outbox WHERE failed_at IS NOT NULL":                                  "a2 a3",
		"UPDATE outbox SET failed_at = NULL, next_attempt_at = NULL WHERE payload = 'a1'": "a1 a2 a3",
	} {
		t.Run(repair, func(t *testing.T) {
			t.Parallel()
			q := newMeasuredQueue(t)
			q.leaveDeadDelayedRows()
			r := q.relayPastDeadRows()
			q.halt(r)
			require.Equal(t, 2, q.survey(r).Blocked)
			q.Exec(repair)
			r.eligible(t) // No search for low rows helps the relay.
			require.Equal(t, want, r.Drain())
		})
	}
}

func TestRepublishedRowHoldsBackItsKeyBehindDeadRows(t *testing.T) {
	t.Parallel()
	q := newMeasuredQueue(t)
	q.StoreConfig.Retention = nil
	q.Insert("a1")
	q.Exec("UPDATE outbox SET sent_at = now()")
	q.leaveDeadDelayedRows()
	r := q.relayPastDeadRows()
	require.Equal(t, 1, r.Replay(sqlstore.Selection{Republish: true}))
	q.Insert("a2")
	r.Refuse["a1"] = outboxtest.Fail
	require.Empty(t, r.Drain())
	require.Equal(t, 1, q.survey(r).Failed)
}

// The positions of key a have passed a1 before it becomes a retry.
func TestRevivedRowPrecedesLaterRowsBehindDeadRows(t *testing.T) {
	t.Parallel()
	for name, revive := range map[string]func(*queue, relay){
		"republished":     func(q *queue, r relay) { require.Equal(q.t, 1, r.Replay(sqlstore.Selection{Republish: true})) },
		"replayed":        func(q *queue, r relay) { require.Equal(q.t, 1, r.Replay(sqlstore.Selection{})) },
		"cleared by hand": func(q *queue, _ relay) { q.Exec(clearFailure) },
	} {
		for _, later := range []string{"queued", "retry"} {
			t.Run(name+" before a "+later+" row", func(t *testing.T) {
				t.Parallel()
				q := newMeasuredQueue(t)
				q.insertFailed("a1")
				if name == "republished" {
					q.StoreConfig.Retention = nil
					q.Exec("UPDATE outbox SET failed_at = NULL, sent_at = now()")
				} else {
					q.StoreConfig.Order.Halt = false
				}
				q.leaveDeadDelayedRows()
				q.skipLookback()
				r := q.relayPastDeadRows()
				r.lookAtRetries(t)
				r.Request.Rows = 1 // A claim of retries lists only the row that has been due for longest.
				q.Insert("a2")
				if later == "retry" {
					r.Refuse["a2"] = event.Settlement{Action: event.Retry}
					require.Empty(t, r.Publish(r.Claim()))
				}
				revive(q, r)
				first := r.Publish(r.Claim())
				require.NotContains(t, first, "a2")
				r.Await(strings.Join([]string{"a1", "a2"}[len(first):], " "))
				require.Zero(t, q.survey(r).Failed)
			})
		}
	}
}

func TestSequenceBehindAListedKeyIsFound(t *testing.T) {
	t.Parallel()
	for _, column := range []string{"next_attempt_at", "failed_at"} {
		t.Run(column, func(t *testing.T) {
			t.Parallel()
			q := newMeasuredQueue(t)
			q.useUUIDAsPrimaryKey()
			q.leaveDeadDelayedRows()
			r := q.relayPastDeadRows()
			q.Exec(outboxtest.InsertWithIDSQL(9_000_000, "c1") + "; UPDATE outbox SET " + column + " = now() + interval '1 hour'")
			q.survey(r)
			r.store.Elapse(longestWait)
			r.requireSequenceBehind(t)
		})
	}
}

func TestClearedFailuresOfMoreKeysThanAreListedAreRetried(t *testing.T) {
	t.Parallel()
	q := newMeasuredQueue(t)
	q.leaveDeadDelayedRows()
	q.Exec(`INSERT INTO outbox (key, payload, failed_at, next_attempt_at)
		SELECT n, 'x', now(), now() - interval '1 min' FROM generate_series(0, $1::int) AS n`, shards.MaxListedKeys)
	r := q.relayPastDeadRows()
	require.Empty(t, r.Drain())
	q.Exec(clearFailure)
	q.totalWork()
	r.store.AllowCompleteListing()
	require.Equal(t, sqlstore.BacklogCap, r.eligible(t)) // No search for low rows helps the relay.
	r.follow(t)
	require.NotEmpty(t, r.Claim().Events)
}

func TestClearedFailureWaitsForNoRetryWithoutOrdering(t *testing.T) {
	t.Parallel()
	q := newMeasuredQueue(t)
	q.StoreConfig.Order = sqlstore.Order{}
	q.leaveDeadDelayedRows()
	q.Insert("a1 a2")
	q.Exec(`UPDATE outbox SET next_attempt_at = now() + interval '1 hour' WHERE payload = 'a1';
		UPDATE outbox SET next_attempt_at = now() - interval '1 min', failed_at = now() WHERE payload = 'a2'`)
	r := q.relayPastDeadRows()
	q.Exec(clearFailure)
	require.Equal(t, 1, q.survey(r).Eligible)
	require.Equal(t, "a2", r.Drain())
}

func TestRecentLowRowThatAnotherRelayHasRefusedIsCounted(t *testing.T) {
	t.Parallel()
	q := newMeasuredQueue(t)
	q.leaveDeadDelayedRows()
	r := q.relayPastDeadRows()
	q.Exec(outboxtest.InsertWithIDSQL(deadPerKind, "c1") + "; UPDATE outbox SET failed_at = now()")
	require.Equal(t, 1, q.survey(r).Failed)
}

func TestDeletedRetriesAreNotReadBeforeTheirTime(t *testing.T) {
	t.Parallel()
	q := newMeasuredQueue(t)
	q.leaveDeadDelayedRows()
	q.Exec("INSERT INTO outbox (next_attempt_at) SELECT now() + interval '1 hour' FROM generate_series(1, 1000); DELETE FROM outbox")
	r := q.relayPastDeadRows()
	require.Less(t, q.measure(func() { r.Drain() }).Tuples, 100)
}

func TestScansReturnToTheBeginningAfterVacuum(t *testing.T) {
	q := newMeasuredQueue(t)
	release := q.leaveDeadDelayedRows()
	r := q.relayPastDeadRows()
	q.Exec("INSERT INTO outbox (id, key, payload, next_attempt_at) OVERRIDING SYSTEM VALUE VALUES (-100000, 'c', 'c1', '2001-01-01')")
	release()
	outboxtest.Eventually(t, "vacuum removes the dead rows", func() bool {
		q.Exec("VACUUM (INDEX_CLEANUP ON) outbox")
		q.survey(r)
		return !r.store.KnowsDeadDelayedRows()
	})
	require.Equal(t, "c1", r.Drain())
}

func TestPurgeDoesNotStepOverTheRowsThatItHasDeleted(t *testing.T) {
	t.Parallel()
	q := newMeasuredQueue(t)
	q.StoreConfig.Retention = &sqlstore.Retention{Window: time.Hour}
	q.Exec("CREATE INDEX IF NOT EXISTS outbox_sent ON outbox (sent_at) WHERE sent_at IS NOT NULL")
	q.Exec("INSERT INTO outbox (payload, sent_at) SELECT 'x', now() - interval '1 day' + n * interval '1 s' FROM generate_series(1, 5500) AS n")
	q.Begin("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT")
	r := q.relay()
	purge := func() (more bool) {
		_, more, err := r.store.Purge(t.Context())
		require.NoError(t, err)
		return more
	}
	for more := true; more; {
		require.Less(t, q.measure(func() { more = purge() }).Tuples, 3500)
	}
	require.Empty(t, q.Where("true"))
	purge()
	require.Less(t, q.measure(func() { purge() }).Tuples, 10)
}
