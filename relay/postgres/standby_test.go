package postgres_test

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgbouncer"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

func flush(ctx context.Context, t *testing.T, db *postgres.DB, batch *pgx.Batch, sql string) error {
	t.Helper()
	conn, err := db.Pool().Acquire(context.WithoutCancel(ctx))
	require.NoError(t, err)
	defer conn.Release()
	batch.Queue(sql)
	return db.Flush(ctx, conn, batch)
}

// whenTrue returns a context that ends once a query is true.
func whenTrue(t *testing.T, conn *pgx.Conn, query string) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	go func() {
		defer cancel()
		for isTrue := false; conn.QueryRow(ctx, query).Scan(&isTrue) == nil && !isTrue; {
			time.Sleep(20 * time.Millisecond)
		}
	}()
	return ctx
}

func TestCommitThatWaitsForAStandbyIsNamedAndLeftAlone(t *testing.T) {
	t.Parallel()
	const insert, waiting = "INSERT INTO log DEFAULT VALUES", "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
	for _, pooling := range []settings.Pooling{settings.PoolingSession, settings.PoolingTransaction} {
		t.Run(string(pooling), func(t *testing.T) {
			t.Parallel()
			d := database.NewEmptyOn(t, database.StartServer(t), outbox.Table{Schema: "public"})
			database.Exec(t, d.Owner, "CREATE TABLE log (); GRANT INSERT ON log TO PUBLIC; GRANT USAGE ON SCHEMA public TO PUBLIC")
			if pooling == settings.PoolingTransaction {
				d.WriteURI(t, pgbouncer.StartForTest(t, d.Server, pgbouncer.Options{Roles: []string{d.Role}, PoolSize: 5}).URI(d.Name, d.Role))
			}
			config := d.Config()
			config.Pooling, config.StatementTimeout = pooling, 3*time.Second
			db, super := database.Open(t, config), d.Connect(t, "postgres")
			database.RequireStandbys(t, d.Server, "gone")
			require.NoError(t, flush(t.Context(), t, db, postgres.AsynchronousBatch(), insert))

			// One commit is given up at once, as in a shutdown, and one after the server's timeouts have
			// passed.
			require.Error(t, flush(whenTrue(t, super, "SELECT ("+waiting+") = 1"), t, db, &pgx.Batch{}, insert))
			limited := &pgx.Batch{}
			limited.Queue("SELECT set_config(name, '3s', true) FROM pg_settings WHERE name = 'transaction_timeout'")
			err := flush(whenTrue(t, super, "SELECT ("+waiting+" AND query_start < now() - interval '3.5 s') = 2"), t, db, limited, insert)
			require.Equal(t, problem.StandbyMissing, postgres.Classify(err).Code, err)
			require.ErrorContains(t, err, "synchronous_standby_names is 'gone'")
			require.False(t, pgconn.SafeToRetry(err))

			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			err = flush(ctx, t, db, &pgx.Batch{}, insert)
			require.Equal(t, problem.StandbyMissing, postgres.Classify(err).Code, err)
			require.True(t, pgconn.SafeToRetry(err))
			require.Equal(t, 2, database.Query[int](t, super, waiting))
			require.Equal(t, 1, database.Query[int](t, super, "SELECT count(*) FROM log"), "a commit that no standby has is visible")

			database.RequireStandbys(t, d.Server, "")
			<-whenTrue(t, super, "SELECT count(*) = 3 FROM log").Done()
			require.NoError(t, flush(t.Context(), t, db, &pgx.Batch{}, insert))
			require.Equal(t, 4, database.Query[int](t, super, "SELECT count(*) FROM log"))
		})
	}
}

// hideSenders takes the WAL senders out of one of the server's views, in one database.
func hideSenders(t *testing.T, super *pgx.Conn, view string) {
	t.Helper()
	definition := database.Query[string](t, super, "SELECT rtrim(pg_get_viewdef('"+view+"'), ';')")
	database.Exec(t, super, "SET allow_system_table_mods = on; CREATE OR REPLACE VIEW pg_catalog."+view+
		" AS SELECT * FROM ("+definition+") AS v WHERE pid NOT IN (SELECT pid FROM pg_stat_get_wal_senders())")
}

// On Neon a background worker confirms commits, and neither of the views lists it.
func TestHiddenStandbyIsMissingOnlyWhenItIsGone(t *testing.T) {
	t.Parallel()
	d := database.NewEmptyOn(t, database.StartServer(t), outbox.Table{Schema: "public"})
	super, ordinary := d.Connect(t, "postgres"), d.Connect(t, d.Role)
	standby, err := d.Server.StartStandby(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { _ = standby.Remove(context.Background()) })
	areMissing := func(names string) bool {
		database.RequireStandbys(t, d.Server, names)
		// This setting may be a moment late in a session that is already open.
		<-whenTrue(t, ordinary, "SELECT current_setting('synchronous_standby_names') = "+postgres.Literal(names)).Done()
		standbys, err := postgres.ReadStandbys(t.Context(), ordinary)
		require.NoError(t, err)
		return standbys.AreMissing()
	}
	database.RequireStandbys(t, d.Server, "standby")

	hideSenders(t, super, "pg_stat_replication") // This commit needs the standby.
	require.False(t, areMissing("standby"))
	require.True(t, areMissing("gone"), "pg_stat_activity still has the sender's name")

	require.False(t, areMissing("standby"))
	hideSenders(t, super, "pg_stat_activity")
	require.False(t, areMissing("standby"))
	require.True(t, areMissing("2 (standby, gone)"))

	require.NoError(t, standby.StopImmediate(t.Context()))
	<-whenTrue(t, super, "SELECT NOT EXISTS (SELECT FROM pg_stat_get_wal_senders())").Done()
	require.True(t, areMissing("standby"))
}

func TestServerWithoutWALSendersMissesNoStandby(t *testing.T) {
	t.Parallel()
	server := pgserver.StartForTest(t, pgserver.Options{
		NotDurable: true, Settings: map[string]string{"max_wal_senders": "0", "synchronous_standby_names": "gone"},
	})
	conn, err := server.Connect(t.Context(), "postgres")
	require.NoError(t, err)
	defer conn.Close(t.Context())
	database.Exec(t, conn, "CREATE TABLE committed ()")
	standbys, err := postgres.ReadStandbys(t.Context(), conn)
	require.NoError(t, err)
	require.False(t, standbys.AreMissing())
}

// Aurora has functions about replication that fail when they are called.
func TestWALSendersAreNotReadWithoutASynchronousStandby(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	tx, err := d.Connect(t, "postgres").Begin(t.Context())
	require.NoError(t, err)
	defer func() { _ = tx.Rollback(t.Context()) }()
	database.Exec(t, tx.Conn(), `ALTER FUNCTION pg_stat_get_wal_senders RENAME TO original;
		CREATE FUNCTION pg_catalog.pg_stat_get_wal_senders() RETURNS TABLE (pid int) STABLE LANGUAGE plpgsql
		AS 'BEGIN RAISE feature_not_supported; END'`)
	standbys, err := postgres.ReadStandbys(t.Context(), tx.Conn())
	require.NoError(t, err)
	require.False(t, standbys.AreMissing())
}

func TestSearchIsCancelledWithItsContext(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	config := d.Config()
	config.StatementTimeout = time.Hour
	db, super := database.Open(t, config), d.Connect(t, "postgres")
	const sleeps = "EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND datname = current_database())"
	require.Error(t, flush(postgres.OnlyReads(whenTrue(t, super, "SELECT "+sleeps)), t, db, &pgx.Batch{}, "SELECT pg_sleep(600)"))
	<-whenTrue(t, super, "SELECT NOT "+sleeps).Done()
	require.False(t, database.Query[bool](t, super, "SELECT "+sleeps))
}

func TestStandbysAreCountedAsTheServerDoes(t *testing.T) {
	t.Parallel()
	for wanted, areMissing := range map[string]bool{
		"": false, "a": false, "A": false, "gone": true, "gone, a": false, "*": false, `"b, ""2"""`: false, "first": true,
		"2 (a, gone)": true, `FIRST 2 (a,"b, ""2""")`: false, "any 1(gone,a)": false, "ANY 2 (*)": false, "ANY 3 (*)": true,
	} {
		require.Equal(t, areMissing, postgres.Standbys{Wanted: wanted, Connected: []*string{new("a"), new(`b, "2"`)}}.AreMissing(), wanted)
	}
}
