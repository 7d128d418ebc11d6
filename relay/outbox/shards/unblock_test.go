package shards_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func (r relay) follow(t *testing.T) { require.NoError(t, r.store.FollowTable(t.Context())) }

// dueWithBlocked commits a1 as a due retry, and a2 and a3 as blocked behind it.
func (q *queue) dueWithBlocked(r relay) {
	q.Exec(outboxtest.InsertSQL("a1 a2 a3") + "; UPDATE outbox SET next_attempt_at = CASE WHEN payload = 'a1' THEN now() ELSE 'infinity' END")
	require.Empty(q.t, r.Claim().Events)
	r.follow(q.t)
}

// keepRow lets a row be updated, but not deleted, until release is called.
func (q *queue) keepRow(name string) (release func()) {
	q.Exec(trigger("BEFORE UPDATE OR DELETE", `IF OLD.payload = '`+name+`' AND (TG_OP = 'DELETE' OR NEW.sent_at IS NOT NULL) THEN RETURN NULL; END IF;
		RETURN COALESCE(NEW, OLD)`))
	return func() { q.Exec("DROP TRIGGER react ON outbox") }
}

// drainRetries is drain with the task that finds retries.
func (q *journaledQueue) drainRetries(r relay) string {
	published := q.drain(r)
	r.follow(q.t)
	return published + q.drain(r)
}

// settleFirst acknowledges the first event of a batch, and leaves the others in its entry.
func (q *journaledQueue) settleFirst(r relay, b event.Batch) {
	p, settlements := event.Progress{Entry: entryOf(b), Published: []int{0}, IsUnanswered: true}, make([]event.Settlement, len(b.Events))
	p.Parts[0].Events, settlements[0] = p.Parts[0].Events[1:], outboxtest.Sent
	b.Journal.End(p)
	_, err := r.store.Settle(q.t.Context(), b, settlements)
	require.NoError(q.t, err)
}

func TestBlockedRowsOfAnOpenEntryAreNotUnblocked(t *testing.T) {
	t.Parallel()
	for name, next := range map[string]func(*journaledQueue, relay, event.Batch) relay{
		"at the end of the batch": func(_ *journaledQueue, r relay, b event.Batch) relay {
			r.Finish(b)
			return r
		},
		"during the batch, after it and during its repeat": func(q *journaledQueue, r relay, b event.Batch) relay {
			r.follow(q.t)
			r.Finish(b)
			r.follow(q.t)
			return r
		},
		"by the next owner": func(q *journaledQueue, r relay, _ event.Batch) relay {
			q.kill(r)
			return q.relay()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			q := newJournaledQueue(t)
			r := q.idleRelay()
			q.dueWithBlocked(r)
			b := q.enter(r, "a1 a2 a3")
			q.settleFirst(r, b)
			named := q.Versions()
			r = next(q, r, b)
			repeat := q.awaitRepeat(r, "a2 a3")
			require.Empty(t, r.Claim().Events) // A claim of the other shards tells the relay that rows are delayed.
			r.follow(t)
			require.Equal(t, named, q.Versions())
			q.finish(r, repeat, "")
			require.Empty(t, q.drainRetries(r))
			require.Empty(t, q.Where("true"))
			q.requireInDoubt(r, 0)
		})
	}
}

func TestPublishedRowThatStaysIsNotUnblocked(t *testing.T) {
	t.Parallel()
	t.Run("exactly once", func(t *testing.T) {
		t.Parallel()
		q := newJournaledQueue(t)
		r := q.idleRelay()
		q.dueWithBlocked(r)
		release := q.keepRow("a2")
		require.Equal(t, "a1 a2 a3", q.drainRetries(r))
		q.kill(r)
		r = q.relay()
		require.Empty(t, q.drainRetries(r))
		q.kill(r)
		release()
		r = q.relay()
		require.Empty(t, q.drainRetries(r))
		require.Empty(t, q.Where("true"))
		q.requireInDoubt(r, 0)
	})
	t.Run("at least once", func(t *testing.T) {
		t.Parallel()
		q := newQueue(t)
		r := q.idleRelay()
		q.dueWithBlocked(r)
		release := q.keepRow("a2")
		require.Equal(t, "a1 a2 a3", r.Drain())
		q.kill(r)
		require.Empty(t, r.Drain())
		q.Insert("a4")
		require.Equal(t, "a4", r.Drain())
		require.Equal(t, "a2 a3 a4", q.Unsent())
		release()
		require.Empty(t, r.Drain())
		require.Empty(t, q.Where("true"))
	})
}

func TestPublishedRowThatStaysBlocksNoRetry(t *testing.T) {
	t.Parallel()
	for _, kept := range []string{"a1", "a2"} {
		q := newQueue(t)
		r := q.idleRelay()
		r.Request.Rows = 2
		q.dueWithBlocked(r)
		q.keepRow(kept)
		require.Equal(t, "a1 a2 a3", r.Drain())
		r.Request.Rows = 1
		q.insertNeighbour("n1")
		q.Exec("UPDATE outbox SET next_attempt_at = now() WHERE payload = 'n1'")
		require.Equal(t, "n1", r.Drain())
	}
}

func TestPublishedRetryThatStaysIsNotBlockedByAReplay(t *testing.T) {
	t.Parallel()
	q := newJournaledQueue(t)
	q.StoreConfig.Order.Halt = false
	r := q.idleRelay()
	q.Exec(outboxtest.InsertSQL("a1 a2") + "; UPDATE outbox SET next_attempt_at = now(), failed_at = CASE WHEN payload = 'a1' THEN now() END")
	release := q.keepRow("a2")
	require.Equal(t, "a2", q.drainRetries(r))
	q.Exec(clearFailure)
	require.Equal(t, "a1", q.drainRetries(r))
	q.kill(r)
	release()
	r = q.relay()
	require.Empty(t, q.drainRetries(r))
	require.Empty(t, q.Where("true"))
	q.requireInDoubt(r, 0)
}

func TestBlockedReplayIsNotInDoubt(t *testing.T) {
	t.Parallel()
	q := newJournaledQueue(t)
	q.StoreConfig.Retention = nil
	r := q.idleRelay()
	q.Insert("a1 a2")
	require.Equal(t, "a1 a2", q.drain(r))
	require.Equal(t, 2, r.Replay(sqlstore.Selection{Republish: true}))
	require.Empty(t, r.Claim().Events)
	r.follow(t)
	require.Equal(t, "a1 a2", outboxtest.Names(r.Claim()))
	require.Equal(t, "a2", q.Where("next_attempt_at = 'infinity'"))
	q.kill(r)
	r = q.relay()
	require.Equal(t, "a1 a2", q.drainRetries(r))
	q.requireInDoubt(r, 0)
}

func TestUnblockedEventInDoubtIsNotTakenForAReplay(t *testing.T) {
	t.Parallel()
	q := newJournaledQueue(t)
	r := q.idleRelay()
	q.dueWithBlocked(r)
	unlock := q.Lock("a2")
	require.Equal(t, "a1 a2 a3", q.drain(r))
	q.kill(r)
	unlock()
	q.Exec("UPDATE outbox SET last_error = 'edited' WHERE payload = 'a2'")

	r = q.relay()
	require.Empty(t, r.Claim().Events)
	r.follow(t)
	require.Equal(t, "a2", q.Where("next_attempt_at <= now()"))
	q.kill(r)
	r = q.relay()
	require.Equal(t, "a2 a3", q.drainRetries(r))
	q.requireInDoubt(r, 2)
}

func TestKeyIsUnblockedWhileItsShardIsAlwaysInABatchOfRetries(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	r := q.idleRelay()
	r.Request.Rows = 2
	q.Insert(series("a", 1, 9))
	q.insertNeighbour("n1")
	q.Exec("UPDATE outbox SET next_attempt_at = CASE WHEN payload = 'a1' THEN now() ELSE 'infinity' END")
	conn := q.Begin("SELECT FROM outbox WHERE payload = 'n1' FOR UPDATE")
	require.Empty(t, r.Claim().Events)
	r.follow(t)
	database.Exec(t, conn, "ROLLBACK")

	b := r.Claim()
	require.Equal(t, "a1 a2", outboxtest.Names(b))
	r.follow(t)
	r.Publish(b)
	require.True(t, slices.Contains(r.Publish(r.Claim()), "n1"))
}

func TestLockedRecordOfAShardWithRetriesStopsNoOtherShard(t *testing.T) {
	t.Parallel()
	q := newJournaledQueue(t)
	r := q.idleRelay()
	q.dueWithBlocked(r)
	lock := q.Begin("SELECT FROM relayfleet_journal WHERE shard = hashtextextended('a', 0) & 31 FOR UPDATE")
	q.Insert("b1")
	require.Equal(t, "b1", q.drain(r))
	database.Exec(t, lock, "ROLLBACK")
	outboxtest.Eventually(t, "the retries are published", func() bool { return q.drainRetries(r) == "a1 a2 a3" })
}
