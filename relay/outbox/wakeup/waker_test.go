package wakeup_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

const lease = 15 * time.Second

func TestOneHolderWakesAllRelaysAndIsReplaced(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	holder := q.start(lease)
	q.awaitLocked(true)
	other := q.start(lease)
	q.requireWoken(holder, other)

	holder.stop()
	time.Sleep(100 * time.Millisecond) // The server ends the holder's session.
	q.awaitLocked(true)
	other.awaitNotified(true)
	q.exec(insert)
	other.awaitSignal()
}

func TestHolderThatHandsOverAsksForNoPause(t *testing.T) {
	t.Parallel()
	for name, handOver := range map[string]func(*relay){
		"it stops":           func(r *relay) { r.stop() },
		"it becomes a spare": func(r *relay) { r.isSpare.Store(true) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			q := newQueue(t)
			// A long writer keeps the relay from the lock, so that it accepts the pause of an overload.
			long := q.Connect(t, database.Owner)
			database.Exec(t, long, "BEGIN; "+insert)
			holder := q.start(lease)
			require.Eventually(t, func() bool { return holder.problem.Load() != nil }, soon, often)
			channel := database.Query[string](t, q.Owner, "SELECT 'relayfleet_' || 'outbox'::regclass::oid")
			q.exec("NOTIFY " + channel + ", 'pause 50ms'; NOTIFY " + channel)
			holder.awaitSignal()
			database.Exec(t, long, "COMMIT")
			holder.awaitNotified(true)

			listener := q.Connect(t, database.Owner)
			database.Exec(t, listener, "LISTEN "+channel)
			handOver(holder)
			ctx, cancel := context.WithTimeout(t.Context(), soon)
			defer cancel()
			notification, err := listener.WaitForNotification(ctx)
			require.NoError(t, err)
			require.Equal(t, "pause 0s", notification.Payload)
		})
	}
}

func TestSpareLeavesTheLockToARelayWithShards(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	spare := q.start(lease)
	q.awaitLocked(true)
	spare.isSpare.Store(true)
	q.awaitLocked(false)
	require.Never(t, q.isLocked, 1500*time.Millisecond, 100*time.Millisecond)
	q.requireWoken(q.start(lease))
}

func TestLongWriterKeepsTheRelayPollingAndNeverWaits(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	long := q.Connect(t, database.Owner)
	database.Exec(t, long, "BEGIN; "+insert)
	r := q.start(lease)
	require.Never(t, r.Notified, 1500*time.Millisecond, often)
	require.Zero(t, database.Query[int](t, q.Owner, "SELECT count(*)::int FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"))
	database.Exec(t, long, "COMMIT")
	q.requireWoken(r) // The first signal stands for the silent commit.
}

func TestRelayFollowsTheTrigger(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	r := q.start(3 * time.Second)
	q.requireWoken(r)
	q.exec("ALTER TABLE outbox DISABLE TRIGGER relayfleet_wake")
	r.awaitNotified(false)
	q.awaitLocked(false)
	require.Eventually(t, func() bool { return *r.problem.Load() != nil }, soon, often)
	r.awaitSignal()

	ddl, err := tablesql.Print("Queue", table, q.Role, schema.Use{})
	require.NoError(t, err)
	q.exec("DROP TABLE outbox; DROP SCHEMA IF EXISTS relayfleet CASCADE; " + ddl)
	q.requireWoken(r)
}

func TestRelayPollsWhereTransactionsCanBePrepared(t *testing.T) {
	t.Parallel()
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true, Settings: map[string]string{"max_prepared_transactions": "1"}})
	require.NoError(t, server.CreateRole(t.Context(), database.Owner))
	q := queue{database.NewEmptyOn(t, server, table), t}
	ddl, err := tablesql.Print("Queue", table, q.Role, schema.Use{})
	require.NoError(t, err)
	q.exec(ddl)
	require.Never(t, q.start(lease).Notified, time.Second, often)
	require.False(t, q.isLocked())
	q.exec("BEGIN; " + insert + "; PREPARE TRANSACTION 'a'")
	q.exec("COMMIT PREPARED 'a'")
}

func TestLockOfAFrozenRelayEndsWithTheLease(t *testing.T) {
	t.Parallel()
	for name, notifications := range map[string]string{
		"idle session": insert,
		// 24 MB exceed the buffers of the socket.
		"blocked session": "SELECT pg_notify('relayfleet_' || 'outbox'::regclass::oid, n || '" + strings.Repeat("x", 7900) + "') FROM generate_series(1, 3000) AS n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			q := newQueue(t)
			r := q.start(2 * time.Second)
			r.awaitNotified(true)
			r.frozen.Lock()
			thaw := sync.OnceFunc(r.frozen.Unlock)
			defer thaw()
			q.exec(notifications)
			q.awaitLocked(false)
			thaw()
			r.awaitNotified(false)
		})
	}
}

func TestWriterWithALockTimeoutStaysSilent(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	r := q.start(lease)
	q.requireWoken(r)
	q.exec("BEGIN; SET LOCAL lock_timeout = '1s'; " + insert + "; COMMIT")
	require.Never(t, func() bool { return len(r.Signals()) > 0 }, 300*time.Millisecond, often)
}

// The tests of load run alone: NOTIFY's lock is one for the whole server.

func TestAllRelaysPauseWhileCommitsComeFast(t *testing.T) {
	q := newQueue(t)
	holder := q.start(lease)
	q.awaitLocked(true)
	other := q.start(lease)
	q.requireWoken(holder, other)
	_, stop := q.write(2, "SET synchronous_commit = off")
	holder.awaitNotified(false)
	other.awaitNotified(false)
	stop()
	q.requireWoken(holder, other)
}

// With commits of 20 ms, notifying writers reach 50 commits a second together, however many they
// are.
func TestRelayLetsGoWhenSlowCommitsQueue(t *testing.T) {
	q := newQueue(t)
	r := q.start(lease)
	r.awaitNotified(true)
	commits, _ := q.write(8, "SET synchronous_commit = on; SET commit_siblings = 0; SET commit_delay = 20000")
	r.awaitNotified(false)
	require.Less(t, commits.Load(), int64(40))
	q.awaitLocked(false)
}
