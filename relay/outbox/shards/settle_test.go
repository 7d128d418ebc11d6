package shards_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestPublishedRowsAreDeletedOrMarked(t *testing.T) {
	const all = "a1 a2 b1"
	for name, test := range map[string]struct{ ddl, kept string }{
		"plain table":         {},
		"trigger that skips":  {trigger("BEFORE DELETE", "RETURN CASE WHEN OLD.key = 'a' THEN OLD END"), "b1"},
		"trigger that raises": {trigger("BEFORE DELETE", "RAISE 'append only'"), all},
		"rule":                {"CREATE RULE keep AS ON DELETE TO outbox DO INSTEAD NOTHING", all},
		"rule that also copies": {`CREATE TABLE archive (id bigint); ` + trigger("BEFORE DELETE", "RETURN NULL") + `;
			CREATE RULE copy AS ON DELETE TO outbox DO ALSO INSERT INTO archive VALUES (OLD.id)`, all},
		"row security": {`ALTER TABLE outbox ENABLE ROW LEVEL SECURITY;
			CREATE POLICY reads ON outbox FOR SELECT USING (true); CREATE POLICY marks ON outbox FOR UPDATE USING (true)`, all},
		"foreign key with cascade": {"CREATE TABLE receipts (id bigint REFERENCES outbox ON DELETE CASCADE); INSERT INTO receipts VALUES (1)", all},
	} {
		t.Run(name, func(t *testing.T) {
			q := newQueue(t)
			r := q.relay()
			q.Insert(all)
			b := r.Claim()
			q.Exec(test.ddl)
			require.Equal(t, event.RowCounts{Sent: 3}, r.Settle(b, outboxtest.Sent))
			r.Finish(b)
			require.Equal(t, test.kept, q.Where("true"))
			require.Empty(t, q.Unsent())
			require.Empty(t, r.Drain())
		})
	}
}

func TestKeptRowsCanBeRepublishedInOrder(t *testing.T) {
	q := newQueue(t)
	q.StoreConfig.Retention = nil
	r := q.relay()
	r.Request.Rows = 2
	q.Insert("a1 a2 b1 a3")
	require.Equal(t, "a1 a2 a3 b1", r.Drain())
	require.Equal(t, 3, r.Replay(sqlstore.Selection{Republish: true, Keys: []string{"a"}}))
	q.Insert("a4")
	require.Equal(t, "a1 a2 a3 a4", r.Drain())
	require.Equal(t, "a1 a2 b1 a3 a4", q.Where("sent_at IS NOT NULL"))
}

func TestRetentionDeletesOnlyRowsPublishedBeforeTheWindow(t *testing.T) {
	q := newQueue(t)
	q.StoreConfig.Retention = &sqlstore.Retention{Window: time.Hour}
	r := q.relay()
	r.Refuse["b1"] = outboxtest.Fail
	q.Insert("a1 a2 b1 b2")
	require.Equal(t, "a1 a2", r.Drain())
	q.Exec("UPDATE outbox SET sent_at = sent_at - interval '2 h', failed_at = failed_at - interval '2 h' WHERE payload <> 'a2'")
	deleted, _, err := r.store.Purge(t.Context())
	require.NoError(t, err)
	require.Equal(t, 1, deleted)
	require.Equal(t, "a2 b1 b2", q.Where("true"))
}

// A model without nullable fields writes a zero time into sent_at, and no relay sends such a row.
func TestRetentionSparesZeroTimes(t *testing.T) {
	for _, columnType := range []string{"timestamptz", "timestamp"} {
		t.Run(columnType, func(t *testing.T) {
			q := newQueue(t)
			q.StoreConfig.Retention = &sqlstore.Retention{Window: time.Hour}
			q.Exec("ALTER DATABASE " + q.Name + " SET TimeZone = 'Pacific/Auckland'; ALTER TABLE outbox ALTER sent_at TYPE " + columnType)
			q.Insert("a1 a2 a3 a4 b1 b2")
			q.Exec(`UPDATE outbox SET sent_at = (ARRAY['-infinity', '0001-01-01 00:00+00', '1970-01-01 00:00+00', '1970-01-01 23:59:59+00',
				'1970-01-02 00:00+00', '2020-01-01 00:00+00'])[id]::` + columnType)
			_, _, err := q.relay().store.Purge(t.Context())
			require.NoError(t, err)
			require.Equal(t, "a1 a2 a3 a4", q.Where("true"))
		})
	}
}

func TestRetentionWorksBesideARuleThatCopiesRows(t *testing.T) {
	q := newQueue(t)
	q.StoreConfig.Retention = &sqlstore.Retention{Window: time.Hour}
	q.Exec("CREATE TABLE archive (id bigint); CREATE RULE copy AS ON DELETE TO outbox DO ALSO INSERT INTO archive VALUES (OLD.id)")
	r := q.relay()
	q.Insert("a1 a2")
	require.Equal(t, "a1 a2", r.Drain())
	q.Exec("UPDATE outbox SET sent_at = sent_at - interval '2 h' WHERE id = 1")
	_, _, err := r.store.Purge(t.Context())
	require.NoError(t, err)
	require.Equal(t, "a2", q.Where("true"))
	require.Equal(t, []int64{1}, database.Query[[]int64](t, q.Owner, "SELECT array_agg(id) FROM archive"))
}

func TestSettleFindsRowsThatHaveMoved(t *testing.T) {
	for _, move := range []string{"VACUUM FULL outbox", "UPDATE outbox SET topic = 'other' WHERE id = 3"} {
		t.Run(move, func(t *testing.T) {
			q := newQueue(t)
			r := q.relay()
			r.Request.Rows = 2
			q.Insert(series("a", 1, 6))
			r.Publish(r.Claim())
			b := r.Claim()
			q.Exec(move)
			require.Equal(t, event.RowCounts{Sent: 2}, r.Settle(b, outboxtest.Sent))
			r.Finish(b)
			require.Equal(t, "a5 a6", r.Drain())
		})
	}
}

func TestSettleSparesAnotherEventWithTheSameAddressAndID(t *testing.T) {
	q := newQueue(t)
	r := q.relay()
	q.Insert("a1")
	b := r.Claim()
	q.Exec("DELETE FROM outbox")
	outboxtest.Eventually(t, "the address is free", func() bool {
		q.Exec("VACUUM (TRUNCATE, INDEX_CLEANUP ON) outbox")
		return database.Query[int](t, q.Owner, "SELECT pg_relation_size('outbox')") == 0
	})
	q.Exec(outboxtest.InsertWithIDSQL(1, "a2"))
	r.Publish(b)
	require.Equal(t, "a2", r.Drain())
}

// A rewrite moves other rows of the same transaction to the claimed addresses. Without ordering,
// even their numbers may be equal.
func TestSettleAfterARewriteSparesRowsWithTheSameNumber(t *testing.T) {
	q := newQueue(t)
	q.StoreConfig.Order, q.StoreConfig.Mapping.Sequence = sqlstore.Order{}, "revision"
	q.Exec("ALTER TABLE outbox ADD revision integer NOT NULL DEFAULT 1; CREATE INDEX newest ON outbox (id DESC)")
	q.recreateIndexes()
	r := q.relay()
	r.Request.Rows = 2
	q.Insert("a1 a2 a3 a4")
	b := r.Claim()
	q.Exec("CLUSTER outbox USING newest")
	r.Backlog() // It notices the rewrite, so the settle gets current statements.
	require.Equal(t, []string{"a1", "a2"}, r.Publish(b))
	require.Equal(t, "a3 a4", q.Unsent())
}

func TestLockedRowIsPublishedOnceAndDeletedLater(t *testing.T) {
	q := newQueue(t)
	r := q.relay()
	q.Insert("a1 a2")
	unlock := q.Lock("a1")
	require.Equal(t, "a1 a2", r.Drain())
	require.Equal(t, "a1 a2", q.Unsent())
	require.Zero(t, r.Backlog().Eligible)
	unlock()
	require.Empty(t, r.Drain())
	require.Empty(t, q.Where("true"))
}

func TestNumberOfALockedRowHidesNoEventAfterATruncate(t *testing.T) {
	q := newQueue(t)
	r := q.relay()
	q.Insert("a1")
	unlock := q.Lock("a1")
	require.Equal(t, "a1", r.Drain())
	unlock()
	q.Exec("TRUNCATE outbox RESTART IDENTITY")
	q.Insert("a2 a3")
	b, err := r.store.Claim(t.Context(), event.ClaimRequest{Rows: 10})
	require.NoError(t, err)
	require.Len(t, b.Events, 2)
}

func TestTooManyUnremovableRowsStopClaims(t *testing.T) {
	q := newQueue(t)
	r := q.relay()
	r.Request.Rows = 2000
	q.Insert(series("a", 1, 2001))
	q.Exec(trigger("BEFORE UPDATE OR DELETE", "RETURN NULL"))
	require.Len(t, r.Publish(r.Claim()), 2000)
	_, err := r.store.Claim(t.Context(), r.Request)
	require.ErrorContains(t, err, "neither deleted nor marked")
	q.Exec("DROP TRIGGER react ON outbox")
	require.NoError(t, r.store.FollowTable(t.Context()))
	require.Equal(t, "a2001", r.Drain())
}

func TestInvalidArgumentsAreErrors(t *testing.T) {
	q := newQueue(t)
	r := q.relay()
	q.Insert("a1")
	_, err := r.store.Claim(t.Context(), event.ClaimRequest{})
	require.Error(t, err)
	b := r.Claim()
	_, err = r.store.Settle(t.Context(), b, nil)
	require.Error(t, err)
	b.Claim = "another store's"
	_, err = r.store.Settle(t.Context(), b, []event.Settlement{outboxtest.Sent})
	require.Error(t, err)
	require.Equal(t, "a1", q.Unsent())
}
