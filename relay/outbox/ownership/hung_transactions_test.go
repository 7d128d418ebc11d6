package ownership_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgbouncer"
)

// These tests cover transaction_timeout on a current server, and its stand-in under `hack/verify
// versions`.

const shortLease = 3 * time.Second

func leasedRelay(t *testing.T, d database.Database) relay {
	r := relayOn(t, database.Open(t, leasedConfig(d)), d, 1, 1, func(c *ownership.Config) { c.Lease = shortLease })
	r.requireOwns()
	return r
}

func leasedConfig(d database.Database) postgres.Config {
	config := d.Config()
	config.Lease, config.StatementTimeout, config.HasOwnershipSession = shortLease, 2*time.Second, true
	return config
}

// tag starts each statement of a relay.
const tag = "/* relayfleet:test */ "

// hang runs a statement, and never sends the message that ends the request.
func hang(t *testing.T, conn *pgconn.PgConn, sql string) (pid uint32) {
	pipeline := conn.StartPipeline(context.Background())
	pipeline.SendQueryParams(sql, nil, nil, nil, nil)
	pipeline.SendFlushRequest()
	require.NoError(t, pipeline.Flush())
	result, err := pipeline.GetResults()
	require.NoError(t, err)
	require.NoError(t, result.(*pgconn.ResultReader).Read().Err)
	t.Cleanup(func() { _ = conn.Conn().Close() })
	return conn.PID()
}

func (r relay) hang(sql string) (pid uint32) {
	conn, err := r.db.Pool().Acquire(r.Context())
	require.NoError(r, err)
	return hang(r.T, conn.Hijack().PgConn(), tag+sql)
}

func isRunning(t *testing.T, d database.Database, pid uint32) bool {
	return database.Query[bool](t, d.Owner, "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE pid = $1)", pid)
}

// keepUntil goes on after an error, as the pipeline does.
func (r relay) keepUntil(what string, done func() bool) {
	r.Helper()
	for end := time.Now().Add(waitTimeout); !done(); time.Sleep(100 * time.Millisecond) {
		require.True(r, time.Now().Before(end), what)
		_ = r.Keep(r.Context())
	}
}

func TestHungTransactionOfASilentRelayEndsAndNoOtherSessionDoes(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	ofTheSameRole := hang(t, d.Connect(t, d.Role).PgConn(), tag+"SELECT FROM outbox FOR UPDATE")
	silent, survivor := leasedRelay(t, d), leasedRelay(t, d)
	idle, err := silent.db.Pool().Acquire(t.Context())
	require.NoError(t, err)
	defer idle.Release()
	pid := silent.hang("SELECT FROM outbox FOR UPDATE")
	survivor.keepUntil("the hung transaction should end", func() bool { return !isRunning(t, d, pid) })
	require.True(t, isRunning(t, d, ofTheSameRole), "no lock proves that this is a relay")
	require.True(t, isRunning(t, d, idle.Conn().PgConn().PID()), "an idle connection holds nothing")
}

// The pooler passes the sessions of a killed relay on, with their locks and settings.
func TestApplicationInTheSessionOfAKilledRelayIsNotEnded(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	pooler := pgbouncer.StartForTest(t, database.Server(t), pgbouncer.Options{Roles: []string{d.Role}, Mode: "session", WithoutReset: true})
	d.WriteURI(t, pooler.URI(d.Name, d.Role))
	var log strings.Builder
	survivor := relayOn(t, database.Open(t, leasedConfig(d)), d, 1, 1, func(c *ownership.Config) {
		c.Lease, c.Log = shortLease, slog.New(slog.NewTextHandler(&log, nil))
	})
	survivor.requireOwns()
	killed, commandConfig := database.Open(t, leasedConfig(d)), leasedConfig(d)
	commandConfig.HasOwnershipSession = false
	connect := func(db *postgres.DB) (*pgx.Conn, uint32) {
		conn, err := db.Connect(t.Context())
		require.NoError(t, err)
		return conn, database.Query[uint32](t, conn, "SELECT pg_backend_pid()::oid")
	}
	cut, cutPID := connect(killed)
	command, commandPID := connect(database.Open(t, commandConfig))
	idle, passedOn := connect(killed)
	require.NoError(t, idle.PgConn().Conn().Close())
	var application *pgx.Conn
	outboxtest.Eventually(t, "the application gets the relay's session", func() bool {
		conn, err := pgx.Connect(t.Context(), pooler.URI(d.Name, d.Role))
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.PgConn().Conn().Close() })
		application = conn
		return database.Query[uint32](t, conn, "SELECT pg_backend_pid()::oid") == passedOn
	})

	hang(t, application.PgConn(), "SELECT 'business "+tag+"' FROM outbox FOR UPDATE")
	hang(t, command.PgConn(), tag+"SELECT FROM outbox FOR UPDATE")
	began := time.Now()
	hang(t, cut.PgConn(), tag+"SELECT 'business' FROM outbox FOR UPDATE")
	survivor.keepUntil("the relay's hung request should end", func() bool {
		return !isRunning(t, d, cutPID) && time.Since(began) > shortLease
	})
	require.True(t, isRunning(t, d, passedOn), "the lock is the relay's, but the statement is not")
	require.True(t, isRunning(t, d, commandPID), "a command has no ownership session that could show that it lives")
	require.Contains(t, log.String(), fmt.Sprintf("pid=%d ", cutPID))
	require.NotContains(t, log.String(), fmt.Sprintf("pid=%d ", passedOn))
	require.NotContains(t, log.String(), "business")
}

func TestRelayEndsItsOwnHungTransaction(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	r := leasedRelay(t, d)
	pid := r.hang("SELECT FROM outbox FOR UPDATE")
	r.keepUntil("the hung transaction should end", func() bool { return !isRunning(t, d, pid) })
	r.keepUntil("the relay should own the table again", func() bool { return r.WithSession(func(*pgx.Conn) {}) })
}

func TestRelayEndsAHungTransactionBeforeItOwnsTheTable(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	r := leasedRelay(t, d)
	r.End(t.Context())
	pid := r.hang("SELECT FROM outbox FOR UPDATE")
	outboxtest.Eventually(t, "the hung transaction ends", func() bool {
		time.Sleep(500 * time.Millisecond)
		r.EndHungTransactions(t.Context())
		return !isRunning(t, d, pid)
	})
}

func TestCommitThatWaitsForAStandbyOutlivesItsRelay(t *testing.T) {
	t.Parallel()
	server := database.StartServer(t)
	d := database.NewEmptyOn(t, server, outbox.Table{Schema: "public", Name: "outbox"})
	database.Exec(t, d.Owner, "CREATE TABLE outbox (id int); GRANT ALL ON outbox TO "+d.Role+"; GRANT USAGE ON SCHEMA public TO "+d.Role)
	gone, survivor := leasedRelay(t, d), leasedRelay(t, d)
	database.RequireStandbys(t, server, "gone")
	committed := make(chan error, 1)
	go func() {
		_, err := gone.db.Pool().Exec(context.Background(), "INSERT INTO outbox VALUES ($1)", 1)
		committed <- err
	}()
	gone.End(t.Context())
	super := d.Connect(t, "postgres")
	survivor.keepUntil("the commit should wait for longer than a lease", func() bool {
		require.Empty(t, committed)
		return database.Query[bool](t, super, `SELECT EXISTS (SELECT FROM pg_stat_activity
			WHERE wait_event = 'SyncRep' AND xact_start < clock_timestamp() - $1::interval)`, shortLease+time.Second)
	})
	database.RequireStandbys(t, server, "")
	require.NoError(t, <-committed)
}

// A request of several messages would stop the idle timeout with its first one.
func TestSessionSendsEachRequestAsOneMessage(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	r := leasedRelay(t, d)
	var sent strings.Builder
	require.True(t, r.WithSession(func(conn *pgx.Conn) {
		conn.PgConn().Frontend().Trace(&sent, pgproto3.TracerOptions{SuppressTimestamps: true})
	}))
	r.requireOwns()
	require.Contains(t, sent.String(), "F\tQuery")
	require.NotContains(t, sent.String(), "F\tSync")
}
