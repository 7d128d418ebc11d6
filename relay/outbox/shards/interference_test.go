package shards_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestInterferenceThatCommitsAfterTheSettleIsReported(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	seen, r := q.WatchInterference(), q.relay()
	for sql, want := range map[string]outboxtest.Interference{
		"SELECT FROM outbox WHERE payload = 'a1' FOR UPDATE":    {},
		"UPDATE outbox SET payload = 'a9' WHERE payload = 'a1'": {Changed: 1},
		"DELETE FROM outbox WHERE payload = 'a1'":               {Vanished: 1},
	} {
		*seen = outboxtest.Interference{}
		q.Insert("a1 a2 b1")
		open := q.Begin(sql)
		require.Equal(t, "a1 a2 b1", r.Drain())
		database.Exec(t, open, "COMMIT")
		require.Empty(t, r.Drain())
		require.Empty(t, q.Where("true"))
		require.Equal(t, want, *seen, sql)
	}
}

func TestUpdateWithANewEventIDIsPublishedAndNotReported(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	seen, r := q.WatchInterference(), q.relay()
	q.Insert("a1 b1")
	b := r.Claim()
	q.Exec("UPDATE outbox SET payload = 'a2', event_id = DEFAULT WHERE payload = 'a1'")
	r.Publish(b)
	r.Await("a2")
	require.Zero(t, *seen)
}

func TestSoftDeleteIsNoInterference(t *testing.T) {
	t.Parallel()
	for _, change := range []string{"topic = 'deleted'", "sent_at = now()"} {
		q := newQueue(t)
		q.StoreConfig.Order = sqlstore.Order{}
		q.Exec(trigger("BEFORE DELETE", "UPDATE outbox SET "+change+" WHERE id = OLD.id; RETURN NULL") + "; ALTER FUNCTION react SECURITY DEFINER")
		seen, r := q.WatchInterference(), q.relay()
		q.Insert("a1 b1")
		require.Equal(t, "a1 b1", r.Drain())
		require.Empty(t, q.Unsent())
		require.Zero(t, *seen, change)
	}
}

// The trigger ends the application's transaction between the statements of the settle.
func TestRowWhoseLockEndsDuringTheSettleIsDeletedLater(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	r := q.relay()
	q.Insert("a1 b1")
	b := r.Claim()
	lock := q.Begin("SELECT FROM outbox WHERE payload = 'a1' FOR UPDATE")
	pid := database.Query[string](t, lock, "SELECT pg_backend_pid()::text")
	q.Exec(trigger("AFTER DELETE", "PERFORM pg_terminate_backend("+pid+", 60000) WHERE OLD.payload = 'b1'; RETURN NULL") +
		"; ALTER FUNCTION react SECURITY DEFINER")
	r.Publish(b)
	require.Empty(t, r.Drain())
	require.Empty(t, q.Where("true"))
}
