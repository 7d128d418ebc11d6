package shards_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// newSlowQueue returns a table in which no statement can delete or update 40 rows in time. The
// sequence attempts counts the transactions that try.
func newSlowQueue(t *testing.T) *queue {
	q := newQueue(t)
	q.openPool(func(c *postgres.Config) { c.StatementTimeout = time.Second })
	q.Exec("CREATE SEQUENCE attempts; GRANT USAGE ON attempts TO " + q.Role + ";" + trigger("AFTER UPDATE OR DELETE", `
		IF current_setting('test.counted', true) IS DISTINCT FROM 'yes' THEN
			PERFORM nextval('public.attempts'), set_config('test.counted', 'yes', true);
		END IF;
		PERFORM pg_sleep(0.03); RETURN NULL`))
	return q
}

func TestSlowDeletesAreRepeatedInSmallerParts(t *testing.T) {
	t.Parallel()
	q := newSlowQueue(t)
	r := q.idleRelay()
	r.Request.Rows = 100
	q.Exec("INSERT INTO outbox (key, payload) SELECT n % 40, ('e' || n)::bytea FROM generate_series(1, 60) AS n")
	q.Insert(series("a", 1, 20))
	b := r.Claim()
	require.Len(t, b.Events, 80)
	_, err := r.store.Settle(t.Context(), b, slices.Repeat([]event.Settlement{outboxtest.Sent}, 80))
	require.True(t, sqlstore.SmallerBatchMayWork(err), "%v", err)
	require.EqualValues(t, 1, database.Query[int64](t, q.Owner, "SELECT last_value FROM attempts"), "the same rows are not tried again")
	r.Finish(b)

	unlock := q.Lock("a2")
	removeAllBut := func(left string) {
		outboxtest.Eventually(t, "the published rows are removed", func() bool { return r.store.FollowTable(t.Context()) == nil && q.Unsent() == left })
	}
	removeAllBut(series("a", 2, 20))
	unlock()
	removeAllBut("")
	require.Empty(t, r.Drain())
}

func TestSlowUnblockingIsRepeatedWithFewerKeys(t *testing.T) {
	t.Parallel()
	q := newSlowQueue(t)
	r := q.idleRelay()
	q.Exec("INSERT INTO outbox (key, payload, next_attempt_at) SELECT n, 'e', 'infinity' FROM generate_series(1, 40) AS n")
	require.Empty(t, r.Claim().Events)
	outboxtest.Eventually(t, "all keys are unblocked", func() bool {
		return r.store.FollowTable(t.Context()) == nil && q.Where("next_attempt_at = 'infinity'") == ""
	})
}

func TestSlowPurgeIsRepeatedWithFewerRows(t *testing.T) {
	t.Parallel()
	q := newSlowQueue(t)
	q.StoreConfig.Retention.Window = time.Hour
	q.Exec("INSERT INTO outbox (payload, sent_at) SELECT 'e', now() - interval '1 day' FROM generate_series(1, 40)")
	store := q.relay().store
	outboxtest.Eventually(t, "the purge ends", func() bool {
		_, more, err := store.Purge(t.Context())
		return err == nil && !more
	})
	require.Empty(t, q.Where("true"))
}
