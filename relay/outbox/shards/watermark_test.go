package shards_test

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// These tests never sample the backlog, which would find a row that the watermark has missed.

func TestWatermarkWaitsForOpenWriters(t *testing.T) {
	const prepare, commitPrepared = "PREPARE TRANSACTION 'late'", "COMMIT PREPARED 'late'"
	insert := outboxtest.InsertSQL("a1")
	for name, test := range map[string]struct {
		begin, then, end string
		unordered        bool
	}{
		"late commit":           {begin: insert, end: "COMMIT"},
		"without ordering":      {begin: insert, end: "COMMIT", unordered: true},
		"nextval before insert": {begin: "SELECT nextval('outbox_id_seq')", end: outboxtest.InsertWithIDSQL(2, "a1") + "; COMMIT"},
		"prepared transaction":  {begin: insert, then: prepare, end: commitPrepared},
	} {
		t.Run(name, func(t *testing.T) {
			q := newQueue(t)
			if test.unordered {
				q.StoreConfig.Order = sqlstore.Order{}
			}
			r := q.relay()
			q.Insert("b1") // Only the first nextval assigns a transaction id.
			late := q.Begin(test.begin)
			q.Insert("b2")
			require.Equal(t, "b1 b2", r.Drain())
			database.Exec(t, late, test.then)
			require.Empty(t, r.Drain())
			database.Exec(t, late, test.end)
			q.Insert("a2")
			require.Equal(t, "a1 a2", r.Drain())
		})
	}
}

func TestWatermarkPassesALongWriterAndReturnsForIt(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	r := q.idleRelay()
	long := q.Begin("SAVEPOINT s;" + outboxtest.InsertSQL("a1"))
	q.Insert("b1 b2")
	require.Equal(t, "b1 b2", r.Drain())
	time.Sleep(time.Second)
	require.Empty(t, r.Drain())
	q.Exec(outboxtest.InsertWithIDSQL(2, "c1"))
	require.Empty(t, r.Drain(), "claims start above the long writer's number")

	q.Insert("a0")
	inFlight := r.Claim()
	database.Exec(t, long, "COMMIT")
	q.Insert("a2")
	require.Equal(t, "c1", r.Drain())
	r.Publish(inFlight) // It must not raise its shard's position again.
	require.Equal(t, "a1 a2", r.Drain())
}

// pg_dump and the view pg_sequences lock the sequence as a writer does, and an ORM draws numbers
// before it writes.
func TestWatermarkPassesALongTransactionThatHasWrittenNothing(t *testing.T) {
	t.Parallel()
	insert := outboxtest.InsertWithIDSQL(2, "a1")
	for name, steps := range map[string][]string{
		"writes and commits at once": {insert + "; COMMIT"},
		"writes and stays open":      {insert, "COMMIT"},
		"writes and is prepared":     {insert + "; PREPARE TRANSACTION 'unwritten'", "COMMIT PREPARED 'unwritten'"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			q := newMeasuredQueue(t)
			r := q.idleRelay()
			q.Insert("b1")
			// A nextval of its own would assign a transaction id after each checkpoint.
			long := q.Begin("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT pg_sequence_last_value('outbox_id_seq')")
			q.Exec("SELECT nextval('outbox_id_seq')")
			require.False(t, database.Query[bool](t, long, "SELECT pg_current_xact_id_if_assigned() IS NOT NULL"))
			q.Insert(series("c", 1, 300))
			r.Request.Rows = 1000
			outboxtest.Eventually(t, "claims start above the dead rows", func() bool { return q.measure(func() { r.Drain() }).Tuples < 100 })
			for _, step := range steps {
				require.Empty(t, r.Drain())
				database.Exec(t, long, step)
			}
			q.Insert("a2")
			require.Equal(t, "a1 a2", r.Drain())
		})
	}
}

// No snapshot lists the newest transaction.
func TestWatermarkPassesALongWriterInAnIdleDatabase(t *testing.T) {
	t.Parallel()
	q := newMeasuredQueue(t)
	r := q.idleRelay()
	long := q.Begin(outboxtest.InsertSQL(series("a", 1, 300)))
	outboxtest.Eventually(t, "claims start above the uncommitted rows", func() bool { return q.measure(func() { r.Drain() }).Tuples < 100 })
	database.Exec(t, long, "COMMIT")
	require.Equal(t, series("a", 1, 300), r.Drain())
}

func TestSequenceBehindStopsClaimsUntilItIsRepaired(t *testing.T) {
	q := newQueue(t)
	r := q.idleRelay()
	q.Exec(outboxtest.InsertWithIDSQL(100, "a1"))
	for range 2 {
		_, err := r.store.Claim(t.Context(), r.Request)
		require.Error(t, err)
		require.Equal(t, problem.SequenceBehind, postgres.Classify(err).Code)
	}
	q.Exec("SELECT setval('outbox_id_seq', 100)")
	q.Insert("a2")
	require.Equal(t, "a1 a2", r.Drain())

	q.Exec("SELECT setval('outbox_id_seq', 1)")
	q.Insert("a3")
	require.Equal(t, "a3", r.Drain(), "a sequence may fall while no row is above it")
}

func TestClaimsAfterTimeoutsSkipNoRow(t *testing.T) {
	q, timesOut := newQueue(t), false
	q.StoreConfig.QueueOwnershipCheck = func(tx *pgx.Batch) {
		if timesOut {
			tx.Queue("DO $$ BEGIN RAISE query_canceled; END $$")
		}
	}
	r := q.relay()
	q.Exec(`INSERT INTO outbox (id, payload) OVERRIDING SYSTEM VALUE VALUES (1, 'b1'), (32, 'a1'), (320000, 'a2'), (150018, 'c1');
		SELECT setval('outbox_id_seq', 320000)`) // Without keys, a is in shard 0, b in 1 and c in 2.
	timesOut = true
	_, err := r.store.Claim(t.Context(), r.Request)
	require.Error(t, err)
	timesOut = false
	b, err := r.store.Claim(t.Context(), r.Request)
	require.NoError(t, err)
	require.Empty(t, b.Events, "this claim only reads the sequence's position")
	timesOut = true
	_, err = r.store.Claim(t.Context(), r.Request)
	require.Error(t, err)
	timesOut = false
	require.Equal(t, []string{"b1"}, r.Publish(r.Claim()), "the slow shard does not go first again")
	require.NoError(t, r.store.FollowTable(t.Context()))
	require.Equal(t, []string{"a1"}, r.Publish(r.Claim()), "its scan ends early, like that of c")
	require.Equal(t, "a2 c1", r.Drain())
}

func TestClaimThatTimesOutAfterSomeRowsScansLessNextTime(t *testing.T) {
	q := newQueue(t)
	r := q.relay()
	// Without keys, a is in shard 0. The delayed row is for claim_state.sql to time out on.
	q.Exec(`INSERT INTO outbox (id, payload, next_attempt_at) OVERRIDING SYSTEM VALUE
		VALUES (1, 'b1', now() + interval '1 hour'), (32, 'a1', NULL), (320000, 'a2', NULL); SELECT setval('outbox_id_seq', 320000)`)
	r.Release(r.Claim(), event.DueNow, 0, 1)
	repair := q.timeOut("claim_state")
	_, err := r.store.Claim(t.Context(), r.Request)
	require.Error(t, err)
	repair()
	require.Equal(t, []string{"a1"}, r.Publish(r.Claim()))
	require.Equal(t, "a2", r.Drain())
}

func TestShardThatTimesOutGoesBehindAllOthers(t *testing.T) {
	q, timesOut := newQueue(t), false
	q.StoreConfig.QueueOwnershipCheck = func(tx *pgx.Batch) {
		if timesOut {
			tx.Queue("DO $$ BEGIN RAISE query_canceled; END $$")
		}
	}
	r := q.idleRelay()
	r.Request.Rows = 2
	q.Insert(series("a", 1, 10))
	q.Exec("SELECT setval('outbox_id_seq', 1000)")
	require.Equal(t, []string{"a1", "a2"}, r.Publish(r.Claim()))
	require.Equal(t, []string{"a3", "a4"}, r.Publish(r.Claim()))
	q.Insert("b1")
	timesOut = true
	_, err := r.store.Claim(t.Context(), r.Request)
	require.Error(t, err)
	timesOut = false
	require.Contains(t, r.Publish(r.Claim()), "b1")
}

func TestWatermarkRisesAtEachTickUnlessLocksAreSlowToRead(t *testing.T) {
	q := newQueue(t)
	r := q.idleRelay()
	for took, want := range map[time.Duration]bool{10 * time.Millisecond: true, 60 * time.Millisecond: false} {
		q.Insert("a1")
		require.Equal(t, []string{"a1"}, r.Publish(r.Claim()))
		hasCaughtUp, err := r.store.TickAfterRead(t.Context(), took)
		require.NoError(t, err)
		require.Equal(t, want, hasCaughtUp, "after a read of %v", took)
	}
}
