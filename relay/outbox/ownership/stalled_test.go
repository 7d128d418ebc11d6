package ownership_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// These tests cover transaction_timeout on a current server, and its stand-in under `hack/verify oldest_postgres`.

const shortLease = 3 * time.Second

func leasedRelay(t *testing.T, d database.Database) relay {
	config := d.Config()
	config.Lease, config.StatementTimeout = shortLease, 2*time.Second
	r := relayOn(t, database.Open(t, config), d, 1, 1, func(c *ownership.Config) { c.Lease = shortLease })
	r.requireOwns()
	return r
}

// stall runs a statement, and never sends the message that ends the request.
func stall(t *testing.T, conn *pgconn.PgConn, sql string) (pid uint32) {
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

func (r relay) stall(sql string) (pid uint32) {
	conn, err := r.db.Pool().Acquire(r.Context())
	require.NoError(r, err)
	return stall(r.T, conn.Hijack().PgConn(), sql)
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

func TestStalledTransactionOfASilentRelayEndsAndNoOtherSessionDoes(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	ofTheSameRole := stall(t, d.Connect(t, d.Role).PgConn(), "SELECT FROM outbox FOR UPDATE")
	silent, survivor := leasedRelay(t, d), leasedRelay(t, d)
	idle, err := silent.db.Pool().Acquire(t.Context())
	require.NoError(t, err)
	defer idle.Release()
	pid := silent.stall("SELECT FROM outbox FOR UPDATE")
	survivor.keepUntil("the stalled transaction should end", func() bool { return !isRunning(t, d, pid) })
	require.True(t, isRunning(t, d, ofTheSameRole), "no lock proves that this is a relay")
	require.True(t, isRunning(t, d, idle.Conn().PgConn().PID()), "an idle connection holds nothing")
}

func TestRelayEndsItsOwnStalledTransaction(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	r := leasedRelay(t, d)
	pid := r.stall("SELECT FROM outbox FOR UPDATE")
	r.keepUntil("the stalled transaction should end", func() bool { return !isRunning(t, d, pid) })
	r.keepUntil("the relay should own the table again", func() bool { return r.WithSession(func(*pgx.Conn) {}) })
}

func TestRelayEndsAStalledTransactionBeforeItOwnsTheTable(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	r := leasedRelay(t, d)
	r.End(t.Context())
	pid := r.stall("SELECT FROM outbox FOR UPDATE")
	outboxtest.Eventually(t, "the stalled transaction ends", func() bool {
		time.Sleep(500 * time.Millisecond)
		r.EndStalledTransactions(t.Context())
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
