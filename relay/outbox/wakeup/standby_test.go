package wakeup_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// newQueueWithoutItsStandby has a server whose synchronous standby is gone. Only sessions that ask
// for it wait for the standby.
func newQueueWithoutItsStandby(t *testing.T) queue {
	t.Helper()
	server := pgserver.StartForTest(t, pgserver.Options{
		NotDurable: true, Settings: map[string]string{"synchronous_standby_names": "gone", "synchronous_commit": "local"},
	})
	require.NoError(t, server.CreateRole(t.Context(), database.Owner))
	q := queue{database.NewEmptyOn(t, server, table), t}
	ddl, err := tablesql.Print("Queue", table, q.Role, schema.Use{})
	require.NoError(t, err)
	q.exec(ddl)
	return q
}

// requireOthersPassAWaitingCommit leaves one insert waiting for the standby, until the test ends or
// the standby is given up.
func (q queue) requireOthersPassAWaitingCommit() {
	var committing sync.WaitGroup
	ctx, cancel := context.WithCancel(q.t.Context())
	waiting := q.Connect(q.t, database.Owner)
	q.t.Cleanup(func() { cancel(); committing.Wait() })
	database.Exec(q.t, waiting, "SET synchronous_commit = on")
	committing.Go(func() { _, _ = waiting.Exec(ctx, insert) })
	require.Eventually(q.t, func() bool {
		return database.Query[bool](q.t, q.Owner, "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep')")
	}, soon, often)

	ctx, stop := context.WithTimeout(ctx, soon)
	defer stop()
	for _, statement := range []string{insert, "NOTIFY application"} {
		_, err := q.Connect(q.t, database.Owner).Exec(ctx, statement)
		require.NoError(q.t, err, statement)
	}
}

// The trigger of earlier versions notifies whenever a relay holds the lock, so only the relay can
// protect its writers.
func TestRelayLeavesTheLockAloneBesideASynchronousStandby(t *testing.T) {
	t.Parallel()
	q := newQueueWithoutItsStandby(t)
	q.exec(database.EarlierWakeTrigger)
	r := q.start(3 * time.Second)
	require.Never(t, r.Notified, time.Second, often)
	q.requireOthersPassAWaitingCommit()

	database.RequireStandbys(t, q.Server, "")
	q.requireWoken(r)
	database.RequireStandbys(t, q.Server, "gone")
	r.awaitNotified(false)
	q.awaitLocked(false)
	require.Eventually(t, func() bool { return *r.problem.Load() != nil }, soon, often)
	require.ErrorContains(t, *r.problem.Load(), "synchronous_standby_names")
}

// A relay of an earlier version takes the lock there, and any relay keeps it for a moment after the
// setting has changed.
func TestTriggerIsSilentBesideASynchronousStandby(t *testing.T) {
	t.Parallel()
	q := newQueueWithoutItsStandby(t)
	database.Exec(t, q.Connect(t, q.Role), "SELECT pg_advisory_lock(1919249505, 'outbox'::regclass::oid::int4)")
	q.requireOthersPassAWaitingCommit()
}

func TestOwnStatementsNeitherWaitForTheStandbyNorTakeTheLock(t *testing.T) {
	t.Parallel()
	q := newQueueWithoutItsStandby(t)
	all, err := schema.New(q.Open(t), table, settings.PresetQueue.Mapping(), schema.Use{}).AllStatements(t.Context(), 1, "outbox")
	require.NoError(t, err)
	statement := func(name string) string {
		return all[slices.IndexFunc(all, func(s sqlstore.Statement) bool { return s.Name == name })].SQL
	}
	args := pgx.NamedArgs{"table_oid": database.Query[uint32](t, q.Owner, "SELECT 'outbox'::regclass::oid"), "channel": "a", "payload": "", "timeout": "0"}
	ctx, cancel := context.WithTimeout(t.Context(), soon)
	defer cancel()
	conn := q.Connect(t, database.Owner)
	database.Exec(t, conn, "SET synchronous_commit = on")
	for _, name := range []string{"wake_unlock", "wake_probe", "listen_probe", "replay_wake"} {
		// The insert stands for the WAL that a read writes when it prunes a page of the catalog.
		database.Exec(t, conn, "BEGIN; "+insert)
		_, err := conn.Exec(ctx, statement(name), pgx.QueryExecModeSimpleProtocol, args)
		require.NoError(t, err, name)
		_, err = conn.Exec(ctx, "COMMIT")
		require.NoError(t, err, name)
	}

	database.Exec(t, conn, statement("wake_lock"), args)
	require.False(t, q.isLocked())
}
