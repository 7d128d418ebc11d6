package postgres_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgbouncer"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func startPooler(t *testing.T, d database.Database, mode string, size int) *pgbouncer.Pooler {
	pooler := pgbouncer.StartForTest(t, database.Server(t), pgbouncer.Options{Roles: []string{d.Role}, Mode: mode, PoolSize: size})
	d.WriteURI(t, pooler.URI(d.Name, d.Role))
	return pooler
}

func requireMismatch(t *testing.T, err error) {
	t.Helper()
	require.ErrorContains(t, err, "until its URI changes or it restarts")
	require.Equal(t, problem.PoolingMismatch, postgres.Classify(err).Code)
}

// A pooler in session mode stands in for a probe that passes by chance.
func TestPoolingMismatchStaysUntilTheURIChanges(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	pooler := startPooler(t, d, "transaction", 5)
	config := d.Config()
	ca, err := os.ReadFile(config.TLS.CAFile)
	require.NoError(t, err)
	config.TLS.CAFile = filepath.Join(t.TempDir(), "ca")
	require.NoError(t, os.WriteFile(config.TLS.CAFile, ca, 0o600))
	db := database.Open(t, config)
	err = db.Refresh(t.Context())
	requireMismatch(t, err)
	require.NotContains(t, err.Error(), "may remain", "nothing has been set")

	require.NoError(t, pooler.SetMode(t.Context(), "session"))
	logins := pooler.Logins()
	require.NoError(t, os.WriteFile(config.TLS.CAFile, append(ca, ca...), 0o600))
	requireMismatch(t, db.Refresh(t.Context()))
	requireMismatch(t, db.Pool().Ping(t.Context()))
	_, err = db.Connect(t.Context())
	requireMismatch(t, err)
	require.Equal(t, logins, pooler.Logins())

	d.WriteURI(t, d.URI(d.Role))
	require.NoError(t, db.Pool().Ping(t.Context()))
	d.WriteURI(t, pooler.URI(d.Name, d.Role))
	require.NoError(t, db.Refresh(t.Context()), "the URI has changed again")
}

func TestRefusedURIDoesNotStopTheOneThatWorks(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	db := d.Open(t)
	require.NoError(t, db.Refresh(t.Context()))
	pooler := startPooler(t, d, "transaction", 5)
	requireMismatch(t, db.Refresh(t.Context()))
	require.NoError(t, pooler.SetMode(t.Context(), "session"))
	requireMismatch(t, db.Refresh(t.Context()))
	require.NoError(t, db.Pool().Ping(t.Context()))
}

// switched is a relay whose pooler has gone over to transaction mode. The application is using the
// backend of one connection, so that connection's next request goes to a backend of the
// application.
type switched struct {
	db      *postgres.DB
	pooled  *pgxpool.Conn
	session *pgx.Conn
}

const takeLock = "SELECT pg_advisory_lock(2)::text"

func TestBackendOfAnotherClientIsLeftAlone(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		ofPool bool
		use    func(context.Context, switched) error
	}{
		"Exec": {use: func(ctx context.Context, s switched) error {
			_, err := postgres.Guard(s.session).Exec(ctx, takeLock)
			return err
		}},
		"Query": {use: func(ctx context.Context, s switched) error {
			rows, err := postgres.Guard(s.session).Query(ctx, takeLock)
			if err == nil {
				defer rows.Close()
			}
			return err
		}},
		"QueryRow": {use: func(ctx context.Context, s switched) error {
			return postgres.Guard(s.session).QueryRow(ctx, takeLock).Scan(nil)
		}},
		"heartbeat": {use: func(ctx context.Context, s switched) error {
			var pid int32
			if err := s.session.QueryRow(ctx, "SELECT pg_backend_pid()").Scan(&pid); err != nil {
				return err
			}
			return postgres.RequireBackend(s.session, pid)
		}},
		"Flush": {ofPool: true, use: func(ctx context.Context, s switched) error {
			batch := &pgx.Batch{}
			batch.Queue(takeLock)
			return s.db.Flush(ctx, s.pooled, batch)
		}},
		"Reader": {ofPool: true, use: func(ctx context.Context, s switched) error {
			return s.db.Reader(s.pooled.Conn()).ReadAhead(ctx, postgres.NewRead(takeLock))
		}},
		"prepared statement": {ofPool: true, use: func(ctx context.Context, s switched) error {
			if err := s.pooled.QueryRow(ctx, "SELECT 1").Scan(nil); err != nil {
				return s.db.HandleError(err)
			}
			return s.db.Flush(ctx, s.pooled, &pgx.Batch{}) // A newer PgBouncer prepares the statement again.
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, d := t.Context(), database.New(t)
			pooler := startPooler(t, d, "session", 4)
			s := switched{db: d.Open(t)}
			var err error
			s.pooled, err = s.db.Pool().Acquire(ctx)
			require.NoError(t, err)
			defer s.pooled.Release()
			s.session, err = s.db.Connect(ctx)
			require.NoError(t, err)
			moved := s.session
			if test.ofPool {
				moved = s.pooled.Conn()
			}
			database.Query[int](t, moved, "SELECT 1") // A connection of the pool prepares it.
			require.NoError(t, pooler.SetMode(ctx, "transaction"))
			database.Query[int](t, moved, "SELECT 1") // The pooler takes the backend back after this.
			application := func(sql string) *pgx.Conn {
				conn, err := pgx.Connect(ctx, pooler.URI(d.Name, d.Role)+"?default_query_exec_mode=simple_protocol")
				require.NoError(t, err)
				t.Cleanup(func() { _ = conn.Close(context.WithoutCancel(ctx)) })
				_, err = conn.Exec(ctx, sql)
				require.NoError(t, err)
				return conn
			}
			application("BEGIN")
			other := application("SELECT pg_advisory_lock(1); SET work_mem = '7MB'")

			err = test.use(ctx, s)
			requireMismatch(t, err)
			require.ErrorContains(t, err, "may remain in backends")
			postgres.CloseSession(ctx, moved)
			require.Equal(t, "7MB {1}", database.Query[string](t, other, `SELECT current_setting('work_mem') || ' ' ||
				ARRAY(SELECT objid FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid())::text`))

			// The connection that still has its backend stops too, and no new one is made.
			logins := pooler.Logins()
			require.NoError(t, pooler.SetMode(ctx, "session"))
			_, err = postgres.Guard(s.session).Exec(ctx, takeLock)
			requireMismatch(t, err)
			s.pooled.Release()
			requireMismatch(t, s.db.Pool().Ping(ctx))
			require.Equal(t, logins, pooler.Logins())
			postgres.CloseSession(ctx, s.session)
		})
	}
}

func TestLostBackendsAndErrorsOfTriggersAreNoMismatch(t *testing.T) {
	t.Parallel()
	ctx, d := t.Context(), database.New(t)
	startPooler(t, d, "session", 5)
	db, super := d.Open(t), d.Connect(t, "postgres")
	for range 3 {
		session, err := db.Connect(ctx)
		require.NoError(t, err)
		_, err = postgres.Guard(session).Exec(ctx, "DO $$ BEGIN EXECUTE 'EXECUTE missing'; END $$")
		require.ErrorContains(t, err, "26000")
		require.NoError(t, db.Pool().Ping(ctx))

		database.Exec(t, super, "SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE usename = $1", d.Role)
		_, err = postgres.Guard(session).Exec(ctx, takeLock)
		require.Equal(t, problem.Unreachable, db.Classify(err).Code)
		postgres.CloseSession(ctx, session)
		db.Reconnect()
	}
}

func TestProbeBehindAPoolerThatBalancesReads(t *testing.T) {
	t.Parallel()
	connect := func(pooling settings.Pooling, forStandby string) error {
		d := database.New(t)
		d.WriteURI(t, testnet.NewBalancingProxy(t, database.Server(t).Address(), forStandby).URI(d.URI(d.Role)))
		config := d.Config()
		config.TLS, config.Pooling = settings.TLS{Mode: settings.TLSDisable}, pooling
		return database.Open(t, config).Pool().Ping(t.Context())
	}
	// By default, Pgpool-II balances a SELECT only if no comment precedes it, but any SHOW.
	const byDefault = `^(SELECT|(/\*.*\*/\s*)?SHOW)`
	require.NoError(t, connect(settings.PoolingSession, byDefault))
	require.NoError(t, connect(settings.PoolingTransaction, byDefault))

	const withAllowSQLComments = `^(/\*.*\*/\s*)?(SELECT|SHOW)`
	err := connect(settings.PoolingSession, withAllowSQLComments)
	require.ErrorContains(t, err, "send all reads to the primary")
	require.NotContains(t, err.Error(), "enlarge")
}

// openBehindBeginProxy opens a database whose pooler begins a transaction before each INSERT.
func openBehindBeginProxy(t *testing.T, pooling settings.Pooling) (database.Database, *testnet.BeginProxy, *postgres.DB) {
	d := database.New(t)
	database.Exec(t, d.Owner, "CREATE TABLE written (n int); GRANT ALL ON written TO PUBLIC")
	proxy := testnet.NewBeginProxy(t, database.Server(t).Address(), "INSERT")
	d.WriteURI(t, proxy.URI(d.URI(d.Role)))
	config := d.Config()
	config.TLS, config.Pooling = settings.TLS{Mode: settings.TLSDisable}, pooling
	return d, proxy, database.Open(t, config)
}

const insertRow = "INSERT INTO written VALUES (1) RETURNING n"

func flushRow(ctx context.Context, db *postgres.DB) error {
	conn, release, err := db.Acquire(ctx)
	if err != nil {
		return err
	}
	defer release()
	batch := &pgx.Batch{}
	batch.Queue(insertRow)
	return db.Flush(ctx, conn, batch)
}

func TestTransactionThatStaysOpenHasNotCommitted(t *testing.T) {
	t.Parallel()
	for name, write := range map[string]func(context.Context, *postgres.DB, *pgx.Conn) error{
		"Flush": func(ctx context.Context, db *postgres.DB, _ *pgx.Conn) error { return flushRow(ctx, db) },
		"QueryRows": func(ctx context.Context, db *postgres.DB, _ *pgx.Conn) error {
			_, err := postgres.QueryRows[struct{ N int }](ctx, db, insertRow)
			return err
		},
		"QueryRow of the pool": func(ctx context.Context, db *postgres.DB, _ *pgx.Conn) error {
			return db.Pool().QueryRow(ctx, insertRow).Scan(nil)
		},
		"Reader": func(ctx context.Context, db *postgres.DB, session *pgx.Conn) error {
			return db.Reader(session).ReadAhead(ctx, postgres.NewRead(insertRow))
		},
		"session after a transaction of its own": func(ctx context.Context, _ *postgres.DB, session *pgx.Conn) error {
			_, _ = session.Exec(ctx, postgres.BeginSQL+postgres.RollbackSQL)
			_, err := postgres.Guard(session).Exec(ctx, insertRow)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx := t.Context()
			d, proxy, db := openBehindBeginProxy(t, settings.PoolingSession)
			session, err := db.Connect(ctx)
			require.NoError(t, err)
			defer postgres.CloseSession(ctx, session)

			err = write(ctx, db, session)
			requireMismatch(t, err)
			require.ErrorContains(t, err, "did not commit")
			require.Equal(t, []string{problem.DetailOpenTransaction}, db.Classify(err).Details)
			database.Exec(t, d.Owner, "BEGIN; SET LOCAL lock_timeout = '30s'; LOCK written; COMMIT") // The transaction must end.
			require.Zero(t, database.Query[int](t, d.Owner, "SELECT count(*) FROM written"))

			// A health check only reads, so it would pass and let the relay start again.
			requireMismatch(t, db.Pool().Ping(ctx))
			_, err = db.Connect(ctx)
			requireMismatch(t, err)
			_, err = postgres.Guard(session).Exec(ctx, takeLock)
			requireMismatch(t, err)
			d.WriteURI(t, proxy.URI(d.URI(d.Role))+"?connect_timeout=10")
			require.NoError(t, db.Pool().Ping(ctx))
		})
	}
}

func TestExplicitTransactionsAreNoMismatch(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	d, _, db := openBehindBeginProxy(t, settings.PoolingTransaction)
	require.NoError(t, flushRow(ctx, db), "the pooler begins while the statement is prepared, and Flush commits")
	require.NoError(t, pgx.BeginFunc(ctx, db.Pool(), func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, "SAVEPOINT s; ROLLBACK TO s")
		require.NoError(t, err)
		return tx.QueryRow(ctx, insertRow).Scan(nil)
	}))
	require.Equal(t, 2, database.Query[int](t, d.Owner, "SELECT count(*) FROM written"))
}

// A timeout of the session would also end the transactions of its next client.
func TestTransactionTimeoutBehindAPoolerLastsOneTransaction(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	startPooler(t, d, "session", 5)
	config := d.Config()
	config.Lease = 7 * time.Second
	db := database.Open(t, config)
	conn, err := db.Connect(t.Context())
	require.NoError(t, err)
	defer postgres.CloseSession(t.Context(), conn)
	const timeout = "SELECT COALESCE(current_setting('transaction_timeout', true), '')"
	want := map[string]string{"0": "7s", "": ""} // Before PostgreSQL 17 there is no such setting.
	var inTransaction string
	require.NoError(t, postgres.Guard(conn).QueryRow(t.Context(), timeout).Scan(&inTransaction))
	ofSession := database.Query[string](t, conn, timeout)
	require.Contains(t, want, ofSession)
	require.Equal(t, want[ofSession], inTransaction)
}
