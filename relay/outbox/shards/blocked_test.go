package shards_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
)

// halt leaves a1 FAILED, and a2 and a3 blocked.
func (q *queue) halt(r relay) {
	r.Refuse["a1"] = outboxtest.Fail
	q.Insert("a1 a2 a3")
	q.insertNeighbour("n1")
	require.Equal(q.t, "n1", r.Drain())
	require.Equal(q.t, "a2 a3", q.Where("next_attempt_at = 'infinity'"))
}

const clearFailure = "UPDATE outbox SET failed_at = NULL WHERE failed_at IS NOT NULL"

func TestRepairResumesAHaltedKeyInOrder(t *testing.T) {
	q := newQueue(t)
	r := q.relay()
	r.Request.Rows = 2
	for repair, want := range map[string]string{clearFailure: "a1 a2 a3 a4", "DELETE FROM outbox WHERE failed_at IS NOT NULL": "a2 a3 a4"} {
		q.halt(r)
		q.Exec(repair)
		q.Insert("a4")
		require.Equal(t, want, r.Drain(), repair)
		require.Empty(t, q.Where("true"))
	}
}

func TestRowThatTheUserQueuesAgainPrecedesItsBlockedRows(t *testing.T) {
	q := newQueue(t)
	r := q.relay()
	q.halt(r)
	require.Empty(t, r.Drain())
	q.Exec("UPDATE outbox SET failed_at = NULL, next_attempt_at = NULL, attempts = NULL WHERE payload = 'a1'")
	require.Equal(t, "a1 a2 a3", r.Drain())
}

func TestRowThatTheUserQueuesAgainPrecedesItsBlockedRowsAfterATakeover(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	first, next := q.relay(), q.relay()
	q.halt(first)
	q.skipLookback()
	require.Empty(t, next.Drain())
	next.Backlog() // Its positions in the other relay's shards pass the FAILED row.
	q.Exec("UPDATE outbox SET failed_at = NULL, next_attempt_at = NULL WHERE payload = 'a1'")
	first.follow(t)
	require.Equal(t, "a2", q.Where("next_attempt_at <= now()"))
	first.store.End()
	rebalance(t, []relay{next}, shards.Count)
	require.Equal(t, "a1 a2 a3", next.Drain())
}

func TestRepairDuringAClaimKeepsTheOrder(t *testing.T) {
	q := newQueue(t)
	afterListing := q.afterListing()
	r := q.relay()
	r.Refuse["a1"] = outboxtest.Fail
	q.Insert("a1")
	require.Empty(t, r.Drain())
	q.Insert("a2")
	*afterListing = clearFailure
	r.Await("a1 a2")
}

func TestSecondFailedEventHaltsTheKeyAgain(t *testing.T) {
	q := newQueue(t)
	r := q.relay()
	q.halt(r)
	q.Exec(clearFailure + "; UPDATE outbox SET failed_at = now() WHERE payload = 'a2'")
	require.Equal(t, "a1", r.Drain())
	require.Equal(t, 1, r.Replay(sqlstore.Selection{}))
	require.Equal(t, "a2 a3", r.Drain())
}

func TestSkipWaitsForARetryButNotForAFailedEvent(t *testing.T) {
	q := newQueue(t)
	q.StoreConfig.Order.Halt = false
	r := q.relay()
	r.Refuse["a1"] = outboxtest.RetryLater
	q.Insert("a1 a2 a3")
	require.Empty(t, r.Drain())
	r.Refuse["a1"] = outboxtest.Fail
	q.Exec("UPDATE outbox SET next_attempt_at = now() WHERE id = 1")
	require.Equal(t, "a2 a3", r.Drain())
	q.Insert("a4")
	require.Equal(t, "a4", r.Drain())
	require.Equal(t, "a1", q.Unsent())
}

func TestWithoutOrderingNoEventIsBlocked(t *testing.T) {
	q := newQueue(t)
	q.StoreConfig.Order = sqlstore.Order{}
	r := q.relay()
	r.Refuse = map[string]event.Settlement{"a1": outboxtest.Fail, "a2": outboxtest.RetryLater}
	q.Insert("a1 a2 a3")
	require.Equal(t, "a3", r.Drain())
	r.Refuse["a4"] = event.Settlement{Action: event.Retry}
	q.Insert("a4")
	require.Equal(t, "a4", r.Drain(), "a due retry does not wait for an earlier one")
}

func TestRowsBlockedBeforeOrderingWasTurnedOffResumeTogether(t *testing.T) {
	q := newQueue(t)
	ordered := q.relay()
	ordered.Refuse["a1"] = outboxtest.Fail
	q.Insert("a1 a2 a3 a4")
	require.Empty(t, ordered.Drain())
	q.kill(ordered)

	q.StoreConfig.Order = sqlstore.Order{}
	r := q.relay()
	require.Empty(t, r.Claim().Events)
	require.NoError(t, r.store.FollowTable(t.Context()))
	require.Equal(t, "a2 a3 a4", q.Where("next_attempt_at <= now() AND failed_at IS NULL"))
	require.ElementsMatch(t, []string{"a2", "a3", "a4"}, strings.Fields(r.Drain()))
}

func TestLockedBlockedRowKeepsItsPlace(t *testing.T) {
	q := newQueue(t)
	r := q.relay()
	r.Refuse["a1"] = outboxtest.Fail
	q.Insert("a1 a2 a3")
	unlock := q.Lock("a2")
	require.Empty(t, r.Drain())
	require.Equal(t, "a3", q.Where("next_attempt_at = 'infinity'"))

	r.Request.Rows = 1
	q.Insert("b1")
	r.Await("b1") // The locked row fills each claim of its shard.
	r.Request.Rows = 10
	q.Exec(clearFailure)
	require.NoError(t, r.store.FollowTable(t.Context()))
	unlock()
	r.Await("a1 a2 a3")
}

func TestBlockedRowThatRejectsUpdatesBlocksNoOtherKey(t *testing.T) {
	q := newQueue(t)
	r := q.relay()
	q.halt(r)
	q.Insert("a4 b1")
	q.insertNeighbour("n2")
	q.Exec("ALTER TABLE outbox ADD CHECK (payload <> 'a4') NOT VALID")
	require.Equal(t, "b1 n2", r.Drain())
	q.Exec(clearFailure)
	require.Equal(t, "a1 a2 a3 a4", r.Drain())
}

func TestSearchForUnblockedKeysVisitsAllKeys(t *testing.T) {
	q := newQueue(t)
	q.Exec(`INSERT INTO outbox (key, payload, failed_at) SELECT n, 'f1', now() FROM generate_series(1, 450) AS n;
		INSERT INTO outbox (key, payload, next_attempt_at) SELECT n, 'f2', 'infinity' FROM generate_series(1, 450) AS n;
		DELETE FROM outbox WHERE id = (SELECT id FROM outbox ORDER BY hashtextextended(key, 0) DESC, id LIMIT 1)`)
	q.relay().Await("f2")
}
