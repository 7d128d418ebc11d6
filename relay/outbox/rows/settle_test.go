package rows_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// hasLockWaiter reports whether a session of this database waits for a lock.
func hasLockWaiter(t *testing.T, conn *pgx.Conn) bool {
	t.Helper()
	return database.Query[bool](t, conn, `SELECT EXISTS (
		SELECT FROM pg_locks AS l JOIN pg_stat_activity AS a USING (pid) WHERE NOT l.granted AND a.datname = current_database())`)
}

// withLongTimeouts returns a configuration whose lock and statement timeouts outlast the test.
func withLongTimeouts(d database.Database) postgres.Config {
	config := d.Config()
	config.LockTimeout, config.StatementTimeout = patience, patience
	return config
}

// A settle checks the lease after it has obtained the row lock.
func TestLeaseExpiresWhileSettleWaitsForLock(t *testing.T) {
	t.Parallel()
	for name, action := range map[string]event.Action{"sent": event.Sent, "retry": event.Retry, "fail": event.Fail} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			requireStaleAfterWaitForLock(t, action)
		})
	}
}

func requireStaleAfterWaitForLock(t *testing.T, action event.Action) {
	t.Helper()
	d := database.New(t)
	database.Exec(t, d.Owner, "INSERT INTO outbox (event_id) VALUES (gen_random_uuid())")
	store := openStore(t, d, withLongTimeouts(d))
	batch := claim(t, store, 1)
	database.Exec(t, d.Owner, "BEGIN; UPDATE outbox SET headers = headers")
	type answer struct {
		settled event.RowCounts
		err     error
	}
	answered := make(chan answer, 1)
	go func() {
		settled, err := store.Settle(t.Context(), batch, []event.Settlement{{Action: action}})
		answered <- answer{settled, err}
	}()
	observer := d.Connect(t, database.Owner)
	require.Eventually(t, func() bool { return hasLockWaiter(t, observer) }, patience, often)
	database.Exec(t, d.Owner, "UPDATE outbox SET lease_until = clock_timestamp(); COMMIT")
	require.Equal(t, answer{settled: event.RowCounts{Stale: 1}}, <-answered)
}

// Published events are recorded even if the rest of the batch cannot be.
func TestSettleRecordsSentEventsFirst(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, `CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'no'; END $$;
		CREATE TRIGGER refuse BEFORE UPDATE ON outbox FOR EACH ROW WHEN (NEW.status IN ('READY', 'FAILED')) EXECUTE FUNCTION refuse();
		INSERT INTO outbox (event_id) SELECT gen_random_uuid() FROM generate_series(1, 3)`)
	store := newStore(t, d)
	settled, err := store.Settle(t.Context(), claim(t, store, 3), []event.Settlement{{Action: event.Fail}, {Action: event.Retry}, {Action: event.Sent}})
	require.Error(t, err)
	require.Equal(t, event.RowCounts{Sent: 1}, settled)
	require.Equal(t, int64(1), database.Query[int64](t, d.Owner, "SELECT count(*) FROM outbox WHERE status = 'SENT'"))
}

func TestSettleThatATriggerSkipsFails(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, `CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
		CREATE TRIGGER skip BEFORE UPDATE ON outbox FOR EACH ROW WHEN (NEW.status = 'SENT' AND NEW.id = 1) EXECUTE FUNCTION skip();
		INSERT INTO outbox (event_id) SELECT gen_random_uuid() FROM generate_series(1, 2)`)
	store := newStore(t, d)
	batch, sent := claim(t, store, 2), []event.Settlement{{Action: event.Sent}, {Action: event.Sent}}
	_, err := store.Settle(t.Context(), batch, sent)
	require.ErrorContains(t, err, "a trigger")
	database.Exec(t, d.Owner, "DROP TRIGGER skip ON outbox")
	settled, err := store.Settle(t.Context(), batch, sent)
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Sent: 1, AlreadyRecorded: 1}, settled)
}

func TestErrorsThatSmallerBatchesMayAvoid(t *testing.T) {
	t.Parallel()
	for code, may := range map[string]bool{
		"55P03": true,  // lock timeout
		"57014": true,  // statement timeout
		"23514": true,  // check violation
		"MY001": true,  // a trigger's custom code
		"53200": true,  // out of memory, or of room for locks
		"53100": false, // disk full
		"53300": false, // too many connections
		"57P01": false, // the server is shutting down
		"42P01": false, // there is no such table
		"25006": false, // read-only transaction
	} {
		err := fmt.Errorf("settle: %w", &pgconn.PgError{Code: code})
		require.Equal(t, may, sqlstore.SmallerBatchMayWork(err), code)
	}
	require.True(t, sqlstore.SmallerBatchMayWork(context.DeadlineExceeded))
	require.False(t, sqlstore.SmallerBatchMayWork(context.Canceled))

	silent := testnet.NewFakeServer(t)
	silent.Handle(testnet.Discard)
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	_, err := pgconn.Connect(ctx, "postgres://relay@"+silent.Address()+"/shop?sslmode=disable")
	require.ErrorIs(t, err, context.DeadlineExceeded)
	require.False(t, sqlstore.SmallerBatchMayWork(postgres.Classify(err)), "a timeout while connecting")
}

func TestLostOwnershipAllowsOnlySettles(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, "INSERT INTO outbox (event_id) VALUES (gen_random_uuid())")
	isLost := false
	store, err := rows.New(d.Open(t), rows.Config{
		Table: d.Table, Mapping: d.Mapping, Lease: outboxtest.Lease, QueueOwnershipCheck: func(flush *pgx.Batch) {
			if isLost {
				flush.Queue("SELECT 'the table is not ours'::int")
			}
		},
	})
	require.NoError(t, err)
	batch := claim(t, store, 1)
	isLost = true
	_, err = store.Claim(t.Context(), event.ClaimRequest{Rows: 1})
	require.ErrorContains(t, err, "not ours")
	_, err = store.Renew(t.Context(), batch)
	require.ErrorContains(t, err, "not ours")
	settled, err := store.Settle(t.Context(), batch, []event.Settlement{{Action: event.Sent}})
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Sent: 1}, settled)
}

// Another relay may have published the row after the lease, and retention may have deleted it.
func TestRowThatIsGoneAfterTheLeaseHasNotVanished(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, "INSERT INTO outbox (event_id) VALUES (gen_random_uuid())")
	reports := 0
	store, err := rows.New(d.Open(t), rows.Config{Table: d.Table, Mapping: d.Mapping, Lease: time.Second, Interfered: func(int, int) { reports++ }})
	require.NoError(t, err)
	batch := claim(t, store, 1)
	time.Sleep(time.Second)
	database.Exec(t, d.Owner, "DELETE FROM outbox")
	settled, err := store.Settle(t.Context(), batch, []event.Settlement{{Action: event.Sent}})
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Stale: 1}, settled)
	require.Zero(t, reports)
}
