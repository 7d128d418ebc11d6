package load_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

// connect returns a function that runs statements on one connection of a relay.
func (f *fixture) connect(role, relay string) func(sql string) {
	config := f.pool.Config().ConnConfig.Copy()
	config.User, config.Password, config.RuntimeParams["application_name"] = role, server.Password(role), relay
	conn, err := pgx.ConnectConfig(f.t.Context(), config)
	require.NoError(f.t, err)
	f.t.Cleanup(func() { _ = conn.Close(context.Background()) })
	return func(sql string) {
		_, err := conn.Exec(f.t.Context(), sql)
		require.NoError(f.t, err)
	}
}

func TestWritesWithoutTheShardAreDetected(t *testing.T) {
	f := newQueue(t, 4)
	require.NoError(t, f.tables.Watch(t.Context()))
	role := f.pool.Config().ConnConfig.Database
	require.NoError(t, server.CreateRole(t.Context(), role))
	f.exec(f.tables.Grants(role))
	session, writer, other := f.connect(role, "a"), f.connect(role, "a"), f.connect(role, "b")
	shardKey, sessionKey := shards.LockKeys(f.tables.Outbox())
	start := fmt.Sprintf("SELECT pg_advisory_lock(%d, 1);", sessionKey)
	take := fmt.Sprintf("SELECT pg_advisory_lock(%d, (hashtextextended(key, 0) & 31)::int) FROM shop.outbox;", shardKey)
	takeAnother := fmt.Sprintf("SELECT pg_advisory_lock(%d, (~hashtextextended(key, 0) & 31)::int) FROM shop.outbox;", shardKey)
	const (
		end        = "SELECT pg_advisory_unlock_all();"
		blindGuard = "SET LOCAL synchronous_commit = off;"
		retry      = "UPDATE shop.outbox SET attempts = 1, next_attempt_at = now() WHERE id = 4;"
	)
	guard := blindGuard + fmt.Sprintf("SELECT pg_try_advisory_xact_lock_shared(%d, 1);", sessionKey)
	requireStale := func(want int64, why string) {
		v, err := load.Checker{Tables: f.tables}.Check(t.Context())
		require.NoError(t, err)
		require.Equal(t, want, v.StaleWrites, why)
		f.exec("DELETE FROM shop.stale_writes")
	}

	session(start + takeAnother)
	writer(guard + retry + "DELETE FROM shop.outbox WHERE id = 1")
	requireStale(2, "the relay holds another shard")

	session(take)
	writer(guard + `DELETE FROM shop.outbox WHERE id = 2;
		UPDATE shop.outbox SET sent_at = now() WHERE id = 3; UPDATE shop.outbox SET failed_at = now() WHERE id = 4`)
	requireStale(0, "the relay holds the shard")
	other(retry)
	requireStale(1, "a write to a FAILED row that is no replay")
	other("DELETE FROM shop.outbox WHERE id = 3; UPDATE shop.outbox SET failed_at = NULL, attempts = 0")
	requireStale(0, "retention and a replay")

	writer("BEGIN;" + guard)
	session(end)
	other(take)
	writer(retry + "COMMIT")
	requireStale(0, "the session ended after the guard")
	writer(blindGuard + retry)
	requireStale(1, "another relay held the shard before the transaction")

	other(end)
	writer(guard + retry)
	requireStale(1, "the guard's result is ignored")
	writer(retry)
	requireStale(1, "no guard")
}
