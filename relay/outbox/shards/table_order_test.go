package shards_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
)

// orderOrdersTable sets the ordering mode of later relays to Table or Key, and builds its indexes.
func (q *queue) orderOrdersTable(isOn bool) {
	q.StoreConfig.Order.OrdersTable = isOn
	for _, index := range shards.Config(q.StoreConfig).Indexes(sqlstore.Layout{}) {
		q.Exec("DROP INDEX " + index.Name + ";" + index.Create)
	}
}

func TestTableOrderHoldsAllEventsBehindARefusedOne(t *testing.T) {
	t.Parallel()
	for name, key := range map[string]string{"with a key column": "key", "without one": ""} {
		t.Run(name, func(t *testing.T) {
			q := newQueue(t)
			q.StoreConfig.Mapping.Key = key
			q.orderOrdersTable(true)
			r := q.idleRelay()
			q.Insert("d1 a1 n1 c1 b1 n2 a2 e1")
			q.Exec("UPDATE outbox SET key = NULL WHERE key = 'n'")
			r.Refuse = map[string]event.Settlement{"n1": outboxtest.RetryLater, "b1": outboxtest.Fail}
			require.Equal(t, "d1 a1", r.DrainInOrder())
			q.Insert("f1")
			q.Exec("UPDATE outbox SET next_attempt_at = now() WHERE payload = 'n1'")
			require.Equal(t, "n1 c1", r.DrainInOrder())
			backlog := r.Backlog()
			require.Equal(t, 4, backlog.Blocked)
			require.Equal(t, []string{"5"}, backlog.BlockedBy)
			require.Equal(t, 1, r.Replay(sqlstore.Selection{}))
			q.Insert("c2")
			require.Equal(t, "b1 n2 a2 e1 f1 c2", r.DrainInOrder())
		})
	}
}

func TestTableOrderDoesNotRepeatWhatOtherPartitionsHaveTaken(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	q.StoreConfig.Order.Halt = false
	q.orderOrdersTable(true)
	r := q.idleRelay()
	q.Insert("e1 a1 b1 c1 d1")
	b := r.Claim()
	_, err := r.store.Settle(t.Context(), b, []event.Settlement{{}, outboxtest.RetryLater, outboxtest.Sent, {}, outboxtest.Sent})
	require.NoError(t, err)
	r.Finish(b)
	require.Equal(t, "e1", r.DrainInOrder())
	q.Exec("UPDATE outbox SET next_attempt_at = now() WHERE payload = 'a1'")
	r.Refuse["a1"] = outboxtest.Fail
	require.Equal(t, "c1", r.DrainInOrder(), "Skip goes on")
}

func TestTableOrderDoesNotScanTheEmptyShards(t *testing.T) {
	for name, hasOwnIndexes := range map[string]bool{"on its own indexes": true, "on the indexes of Key": false} {
		t.Run(name, func(t *testing.T) {
			q := newMeasuredQueue(t)
			q.orderOrdersTable(hasOwnIndexes)
			q.StoreConfig.Order.OrdersTable = true
			r := q.idleRelay()
			q.fill("'a'", "NULL", "NULL")
			q.Exec("ANALYZE outbox")
			oneScan := q.measure(func() { q.Exec("SELECT count(payload) FROM outbox") }).Buffers
			limit := 3 * oneScan
			if hasOwnIndexes {
				limit = oneScan / 2
			}
			for range 3 { // Each claim starts with another shard.
				var b event.Batch
				claim := q.measure(func() { b = r.Claim() })
				require.NotEmpty(t, b.Events)
				assert.Less(t, claim.Buffers, limit)
				r.Publish(b)
			}
		})
	}
}

func TestTableOrderStopsBehindAPublishedRowThatStaysLocked(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	q.orderOrdersTable(true)
	r := q.idleRelay()
	r.Request.Rows = 500
	q.Exec("INSERT INTO outbox (key, payload) SELECT n, ('a' || n)::bytea FROM generate_series(1, 2003) AS n")
	unlock := q.Lock("a1")
	for range 4 {
		require.Len(t, r.Publish(r.Claim()), 500)
	}
	_, err := r.store.Claim(t.Context(), r.Request)
	require.ErrorContains(t, err, "2000 published rows can be neither deleted nor marked as sent: end the transaction that locks them")
	unlock()
	require.NoError(t, r.store.FollowTable(t.Context()))
	require.Equal(t, "a2001 a2002 a2003", r.DrainInOrder())
	require.Empty(t, q.Unsent())
}

func TestOrderingModeChangesWithBlockedAndFailedRows(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	r := q.idleRelay()
	change := func(toTable bool) {
		before := shards.Config(q.StoreConfig).ConfigHash()
		q.kill(r)
		q.orderOrdersTable(toTable)
		require.NotEqual(t, before, shards.Config(q.StoreConfig).ConfigHash())
		r = q.relay()
	}
	q.Insert("a1 b1 c1 a2 b2")
	r.Refuse = map[string]event.Settlement{"a1": outboxtest.Fail, "b1": outboxtest.RetryLater}
	require.Equal(t, "c1", r.Drain())
	q.Insert("c2 d1")
	q.Exec("UPDATE outbox SET next_attempt_at = now() WHERE payload = 'b1'")

	change(true)
	require.Empty(t, r.Drain())
	q.Insert("c3 a3")
	change(false)
	r.Await("b1 b2 c2 c3 d1")
	q.Insert("d2 a4")
	change(true)
	r.Replay(sqlstore.Selection{})
	require.Equal(t, "a1 a2 a3 d2 a4", r.DrainInOrder())
}

func TestChangeOfTheOrderingModeRepeatsNothingUncounted(t *testing.T) {
	t.Parallel()
	for _, fromTable := range []bool{false, true} {
		t.Run(fmt.Sprint("from Table: ", fromTable), func(t *testing.T) {
			q := newJournaledQueue(t)
			q.orderOrdersTable(fromTable)
			q.killWithEntry("a1 a2 b1")
			q.orderOrdersTable(!fromTable)
			r := q.relay()
			require.Equal(t, "a1 a2 b1", q.awaitDrain(r))
			q.requireInDoubt(r, 3)

			q.Insert("a3")
			unlock := q.Lock("a3")
			require.Equal(t, "a3", q.drain(r))
			q.kill(r)
			q.StoreConfig.Order.OrdersTable = fromTable // The lock allows no other indexes.
			r = q.relay()
			require.Empty(t, q.drain(r))
			q.requireInDoubt(r, 4) // The record of its new shard does not list the locked row.
			unlock()
			require.NoError(t, r.store.FollowTable(t.Context()))
			require.Empty(t, q.Unsent())
		})
	}
}

func TestTableOrderRepeatsAnEntryOnlyUnderItsKeyColumn(t *testing.T) {
	t.Parallel()
	q := newJournaledQueue(t)
	q.Exec("ALTER TABLE outbox ADD other_key text DEFAULT 'b'")
	q.orderOrdersTable(true)
	r := q.killWithEntry("a1 b1")
	repeat := q.awaitRepeat(r, "a1 b1")
	require.Equal(t, repeat.Events[0].OrderKey(), repeat.Events[1].OrderKey())
	q.kill(r)
	q.StoreConfig.Mapping.Key = "other_key"
	r = q.relay()
	require.Equal(t, "a1 b1", q.awaitDrain(r))
	q.requireInDoubt(r, 2)
}

func TestTableOrderRepublishesInTheOrderOfTheInserts(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	q.StoreConfig.Retention = nil
	q.orderOrdersTable(true)
	q.Insert("a1 b1 c1")
	q.Exec("UPDATE outbox SET sent_at = now() - id * interval '1 minute'")
	r := q.idleRelay()
	replay := sqlstore.Replay{Selection: sqlstore.Selection{Republish: true, Before: r.Backlog().SampledAt}, Request: []byte("again")}
	first, err := r.store.Find(t.Context(), replay, 2)
	require.NoError(t, err)
	require.Equal(t, []sqlstore.RowKey{{ID: "1"}, {ID: "2"}}, first)
}
