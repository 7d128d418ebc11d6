package rows_test

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func newStore(t testing.TB, d database.Database) *rows.Store {
	t.Helper()
	return openStore(t, d, d.Config())
}

func openStore(t testing.TB, d database.Database, config postgres.Config) *rows.Store {
	t.Helper()
	store, err := rows.New(database.Open(t, config), rows.Config{Table: d.Table, Mapping: d.Mapping, Lease: outboxtest.Lease})
	require.NoError(t, err)
	return store
}

// shape reads the table's columns from the catalog.
func shape(t testing.TB, d database.Database) outbox.Columns {
	t.Helper()
	found, err := outbox.ReadColumns(t.Context(), d.Owner, d.Table)
	require.NoError(t, err)
	return found
}

func claim(t *testing.T, store *rows.Store, limit int) event.Batch {
	t.Helper()
	batch, err := store.Claim(t.Context(), event.ClaimRequest{Rows: limit})
	require.NoError(t, err)
	return batch
}

func TestClaimReadsAllColumns(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, `INSERT INTO outbox (event_id, topic, key, payload, headers, created_at) VALUES
		('01890a5d-ac96-774b-bcce-b302099a8057', 'own', 'k', '\x00ff', '{"b": "2", "a": "1"}', clock_timestamp() - interval '1 hour'),
		(gen_random_uuid(), NULL, NULL, NULL, '{}', clock_timestamp() + interval '1 hour'),
		(gen_random_uuid(), NULL, '', '', '{"n": 1}', clock_timestamp())`)
	events := claim(t, newStore(t, d), 10).Events
	require.Len(t, events, 3)

	full := events[0]
	require.Equal(t, "01890a5d-ac96-774b-bcce-b302099a8057", full.ID)
	require.Equal(t, "1", full.Row)
	require.Equal(t, "own", full.Topic)
	require.Equal(t, []byte("k"), full.Key)
	require.Equal(t, []byte{0, 0xff}, full.Payload)
	require.Equal(t, []event.Header{{Key: "a", Value: []byte("1")}, {Key: "b", Value: []byte("2")}}, full.Headers)
	require.InDelta(t, time.Hour.Seconds(), full.Age.Seconds(), 60)
	require.WithinDuration(t, time.Now().Add(-time.Hour), full.CreatedAt, time.Minute)
	require.Empty(t, full.Invalid)

	require.Empty(t, events[1].Topic)
	require.Nil(t, events[1].Key)
	require.Nil(t, events[1].Payload, "a tombstone")
	require.Empty(t, events[1].Headers)
	require.Zero(t, events[1].Age, "a clock that was ahead")

	require.NotNil(t, events[2].Key, "an empty key is a key")
	require.NotNil(t, events[2].Payload, "an empty payload is no tombstone")
	require.Equal(t, []event.Header{{Key: "n", Value: []byte("1")}}, events[2].Headers)
}

// At the instant of expiry a claim succeeds and a settle does not, so a row never has two owners.
func TestLeaseExpiryBoundary(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, "INSERT INTO outbox (event_id) VALUES (gen_random_uuid())")
	batch := claim(t, newStore(t, d), 1)
	end := database.Query[time.Time](t, d.Owner, "SELECT lease_until FROM outbox")
	statements := rows.Statements(d.Table, d.Mapping, shape(t, d), 10)
	for _, name := range []string{"settle_sent", "settle_retry", "settle_failed", "release", "refund_attempt", "renew"} {
		for at, changed := range map[time.Time]int64{end: 0, end.Add(time.Hour): 0, end.Add(-time.Microsecond): 1} {
			tx, err := d.Owner.Begin(t.Context())
			require.NoError(t, err)
			tag, err := tx.Exec(t.Context(), rows.AtTime(statements[name].SQL, at), guardArgs(t, batch))
			require.NoError(t, err)
			require.Equal(t, changed, tag.RowsAffected(), "%s at %s", name, at)
			require.NoError(t, tx.Rollback(t.Context()))
		}
	}
	args := pgx.NamedArgs{"token": uuid.NewString(), "lease": time.Minute, "due_since": "-infinity", "outages": "{}"}
	tag, err := d.Owner.Exec(t.Context(), rows.AtTime(statements["claim"].SQL, end.Add(-time.Microsecond)), args)
	require.NoError(t, err)
	require.Zero(t, tag.RowsAffected())
	tag, err = d.Owner.Exec(t.Context(), rows.AtTime(statements["claim"].SQL, end), args)
	require.NoError(t, err)
	require.Equal(t, int64(1), tag.RowsAffected())
}

// The relay and the server share a clock here, so their times are comparable.
func TestLeaseExpiresInRelayNoLaterThanInDatabase(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, "INSERT INTO outbox (event_id) VALUES (gen_random_uuid())")
	batch := claim(t, newStore(t, d), 1)
	end := database.Query[time.Time](t, d.Owner, "SELECT lease_until FROM outbox")
	require.False(t, batch.Started.Add(batch.Lease).After(end), "%s and %s", batch.Started, end)
}

func TestRenewalAffectsOnlyListedRows(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, "INSERT INTO outbox (event_id) SELECT gen_random_uuid() FROM generate_series(1, 3)")
	store := newStore(t, d)
	batch := claim(t, store, 3)
	leases := "SELECT array_agg(lease_until ORDER BY id) FROM outbox"
	before := database.Query[[]time.Time](t, d.Owner, leases)
	settled, err := store.Renew(t.Context(), rows.Part(batch, 1))
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Renewed: 1}, settled)
	after := database.Query[[]time.Time](t, d.Owner, leases)
	require.Equal(t, before[0], after[0])
	require.True(t, after[1].After(before[1]))
	require.Equal(t, before[2], after[2])
}

// A claim raises synchronous_commit to "on" and keeps a stronger setting.
func TestClaimIsDurable(t *testing.T) {
	t.Parallel()
	for level, want := range map[string]string{
		"off": "on", "local": "on", "remote_write": "on", "on": "on", "remote_apply": "remote_apply",
	} {
		t.Run(level, func(t *testing.T) {
			d := database.New(t)
			database.Exec(t, d.Owner, `CREATE TABLE seen (level text); GRANT INSERT ON seen TO PUBLIC;
				CREATE FUNCTION look() RETURNS trigger LANGUAGE plpgsql AS
				$$ BEGIN INSERT INTO seen VALUES (current_setting('synchronous_commit')); RETURN NEW; END $$;
				CREATE TRIGGER look AFTER UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION look();
				INSERT INTO outbox (event_id) VALUES (gen_random_uuid())`)
			super, err := database.Server(t).Connect(t.Context(), d.Name)
			require.NoError(t, err)
			database.Exec(t, super, "ALTER ROLE "+d.Role+" SET synchronous_commit = "+level)
			require.NoError(t, super.Close(t.Context()))
			store := newStore(t, d)
			require.Len(t, claim(t, store, 1).Events, 1)
			require.Equal(t, want, database.Query[string](t, d.Owner, "SELECT level FROM seen"))
		})
	}
}

func TestPayloadsAreBounded(t *testing.T) {
	t.Parallel()
	const budget = 1 << 20
	d := database.New(t)
	// Five rows of which two fit, and a small one.
	database.Exec(t, d.Owner, `INSERT INTO outbox (event_id, payload)
		SELECT gen_random_uuid(), convert_to(repeat('x', $1::int), 'UTF8') FROM generate_series(1, 5)`, budget*2/5)
	database.Exec(t, d.Owner, "INSERT INTO outbox (event_id, payload) VALUES (gen_random_uuid(), 'small')")
	store := newStore(t, d)
	var taken []string
	for range 10 {
		batch, err := store.Claim(t.Context(), event.ClaimRequest{Rows: 500, Bytes: budget})
		require.NoError(t, err)
		bytes := 0
		for _, e := range batch.Events {
			bytes += len(e.Payload)
			taken = append(taken, e.Row)
			require.Equal(t, 1, e.Attempts, "rows over the budget get their attempt refunded")
		}
		require.LessOrEqual(t, bytes, budget)
	}
	require.Equal(t, []string{"1", "2", "3", "4", "5", "6"}, taken)
}

func TestReadTimeoutShrinksClaims(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, `CREATE FUNCTION comes_slowly() RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN
			IF current_query() LIKE '%o."headers"%' THEN PERFORM pg_sleep(0.25); END IF;
			RETURN true;
		END $$;
		ALTER TABLE outbox ENABLE ROW LEVEL SECURITY;
		CREATE POLICY comes_slowly ON outbox USING (comes_slowly());
		INSERT INTO outbox (event_id) SELECT gen_random_uuid() FROM generate_series(1, 16)`)
	config := d.Config()
	config.StatementTimeout = time.Second
	store, got := openStore(t, d, config), 0
	require.Eventually(t, func() bool {
		b, err := store.Claim(t.Context(), event.ClaimRequest{Rows: 16})
		got = len(b.Events)
		return err == nil && got > 0
	}, patience, often)
	require.Less(t, got, 8)
}

func TestSlowLargeRowDoesNotBlockOthers(t *testing.T) {
	d := database.New(t)
	database.Exec(t, d.Owner, `CREATE FUNCTION comes_slowly(payload bytea) RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN
			IF current_query() LIKE '%relayfleet:read %' AND length(payload) > 0 THEN PERFORM pg_sleep(60); END IF;
			RETURN true;
		END $$;
		ALTER TABLE outbox ENABLE ROW LEVEL SECURITY;
		CREATE POLICY comes_slowly ON outbox USING (comes_slowly(payload));
		INSERT INTO outbox (event_id, payload) SELECT gen_random_uuid(), convert_to(repeat('x', (n = 1)::int << 21), 'UTF8') FROM generate_series(1, 4) AS n`)
	config := d.Config()
	config.StatementTimeout = 500 * time.Millisecond
	store, isTooSlow := openStore(t, d, config), map[string]bool{}
	require.Eventually(t, func() bool {
		b, _ := store.Claim(t.Context(), event.ClaimRequest{Rows: 4})
		for _, e := range b.Events {
			isTooSlow[e.Row] = e.TooSlow
		}
		return len(isTooSlow) == 4
	}, patience, often)
	require.Equal(t, map[string]bool{"1": true, "2": false, "3": false, "4": false}, isTooSlow)
}

// Only a periodic full scan finds rows far below the watermark.
func TestWatermark(t *testing.T) {
	d := database.New(t)
	insertOld := "INSERT INTO outbox (event_id, next_attempt_at) VALUES (gen_random_uuid(), now() - interval '1 hour')"
	store := newStore(t, d)
	require.Empty(t, claim(t, store, 10).Events)
	store.LookingBackIsExpensive()
	database.Exec(t, d.Owner, insertOld)
	require.Empty(t, claim(t, store, 10).Events)
	store.ForceFullScan()
	batch := claim(t, store, 10)
	require.Len(t, batch.Events, 1)

	store.LookingBackIsExpensive()

	// The more frequent lookback finds a row that is only slightly late.
	database.Exec(t, d.Owner, "INSERT INTO outbox (event_id, next_attempt_at) VALUES (gen_random_uuid(), now() - interval '1 second')")
	require.Eventually(t, func() bool { return len(claim(t, store, 10).Events) == 1 }, patience, time.Millisecond)

	// An empty claim raises the watermark. A row released in an outage keeps its old due time and must
	// still be found.
	require.Empty(t, claim(t, store, 10).Events)
	_, err := store.Release(t.Context(), batch, []int{0}, event.KeepDueTime)
	require.NoError(t, err)
	require.Len(t, claim(t, store, 10).Events, 1)
}

// A snapshot that is held for hours can make a full scan exceed the statement timeout.
func TestFullScanTimeoutDoesNotBlockNewEvents(t *testing.T) {
	t.Parallel()
	for name, order := range effort.Only(map[string]sqlstore.Order{"any order": {}, "by key": orders["halting"], "by priority": orders["priority"]}, "by key") {
		t.Run(name, func(t *testing.T) {
			d := openOrdered(t, order)
			waits := d.put(t, "a", -30_000) // Due before the relay starts.
			t.Parallel()
			slowDownFullScans(t, d)
			store := d.store(t)
			_, err := store.Claim(t.Context(), event.ClaimRequest{Rows: 10})
			require.True(t, postgres.Classify(err).Overload, err)
			require.ElementsMatch(t, texts(waits, d.put(t, "a", 0)), taken(t, store, event.ClaimRequest{Rows: 10}))
		})
	}
}

// slowDownFullScans makes a claim sleep for a minute on a row that was due over an hour ago.
func slowDownFullScans(t *testing.T, d orderedTable) {
	// Under a policy, only leakproof functions can be conditions of an index scan.
	database.Exec(t, d.Connect(t, "postgres"), "ALTER FUNCTION hashtextextended LEAKPROOF")
	database.Exec(t, d.Owner, `CREATE FUNCTION is_quick(due timestamptz) RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN
			IF current_query() LIKE '%SKIP LOCKED%' AND due < now() - interval '1 hour' THEN PERFORM pg_sleep(60); END IF;
			RETURN true;
		END $$;
		ALTER TABLE outbox ENABLE ROW LEVEL SECURITY;
		CREATE POLICY is_quick ON outbox USING (is_quick(next_attempt_at));
		INSERT INTO outbox (event_id, next_attempt_at) VALUES (gen_random_uuid(), now() - interval '1 day')`)
}

func TestWatermarkStaysBelowUnclaimedRows(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, `INSERT INTO outbox (event_id, next_attempt_at)
		SELECT gen_random_uuid(), now() - interval '1 hour' FROM generate_series(1, 3)`)
	store := newStore(t, d)
	for range 3 {
		require.Len(t, claim(t, store, 1).Events, 1)
		store.LookingBackIsExpensive()
	}
}
