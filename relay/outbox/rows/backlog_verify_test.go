//go:build verify

//verify:check publishing/packages

package rows_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestKeysAreCountedWithoutReadingTheirRows(t *testing.T) {
	d := openOrdered(t, orders["halting"])
	many := effort.Pick(50_000, 200_000) // Both exceed the read limit below.
	database.Exec(t, d.Owner, `INSERT INTO outbox (event_id, key, next_attempt_at)
		SELECT gen_random_uuid(), 'hot', now() - interval '1 hour' FROM generate_series(1, $1::int)`, many)
	d.put(t, "a", -1000)
	d.put(t, "z", -1000)
	database.Exec(t, d.Owner, "VACUUM ANALYZE outbox")
	store := d.store(t)
	b := look(t, store)
	require.Equal(t, 3, *b.ActiveKeys)
	require.Equal(t, b.Cap, b.Eligible)
	require.Greater(t, many, 3*b.Cap)
	store.Close() // Sessions flush their statistics when they end.
	read := "SELECT idx_tup_read FROM pg_stat_user_indexes WHERE indexrelname = "
	require.Eventually(t, func() bool { return database.Query[int64](t, d.Owner, read+"'outbox_ordered'") > 0 }, patience, 10*time.Millisecond)
	require.Less(t, database.Query[int64](t, d.Owner, read+"'outbox_ordered'"), int64(20))
	require.Less(t, database.Query[int64](t, d.Owner, read+"'outbox_queue'"), int64(3*b.Cap))

	statement := rows.OrderedStatements(d.Table, d.Mapping, shape(t, d.Database), 500, d.order)["backlog_ordered"].SQL
	relays, err := d.Open(t).Pool().Acquire(t.Context())
	require.NoError(t, err)
	defer relays.Release()
	for _, mode := range []string{"force_custom_plan", "force_generic_plan"} {
		plan := explain(t, relays.Conn(), statement, nil, mode)
		require.Contains(t, plan, "outbox_ordered")
		require.NotContains(t, strings.Join(mentioning(plan, "outbox"), "\n"), "Seq Scan", plan)
	}
}

// The blocked rows exceed the backlog query's cap.
func TestBacklogFindsEligibleRowsBehindBlockedRows(t *testing.T) {
	t.Parallel()
	d := openOrdered(t, orders["halting"])
	insert := func(keys string, n int) {
		database.Exec(t, d.Owner, `INSERT INTO outbox (event_id, key, next_attempt_at, status, failed_at) SELECT gen_random_uuid(), `+keys+`,
			now() - interval '1 hour', 'FAILED', now() FROM generate_series(1, $1::int) AS n`, n)
		database.Exec(t, d.Owner, `INSERT INTO outbox (event_id, key, next_attempt_at) SELECT gen_random_uuid(), `+keys+`,
			now() - interval '1 hour' FROM generate_series(1, $1::int) AS n`, n)
	}
	insert("'halted'", 6000)
	insert("'halted ' || n", 6000)
	store := d.store(t)
	b := look(t, store)
	require.Zero(t, b.Eligible)
	require.Zero(t, b.OldestEligible)
	require.Equal(t, b.Cap, b.Blocked)

	// The backlog query samples the first 1,000 keys of the index.
	free := database.Query[string](t, d.Owner, "SELECT n::text FROM generate_series(1, 1000) AS n ORDER BY hashtextextended(n::text, 0) LIMIT 1")
	d.put(t, free, -60_000)
	d.put(t, free, -1000)
	b = look(t, store)
	require.Positive(t, b.Eligible)
	require.InDelta(t, 60, b.OldestEligible.Seconds(), 30)
}

func TestAgesOfEveryPresetWithTimesThatSayNothing(t *testing.T) {
	t.Parallel()
	for preset, name := range presets {
		t.Run(preset, func(t *testing.T) {
			d := open(t, preset, outbox.Table{Schema: "public", Name: name})
			store := d.Store(t)
			set := func(column, value string) {
				database.Exec(t, d.Owner, "UPDATE "+d.Table.SQL()+" SET "+quote(column)+" = "+value)
			}
			d.Insert(t, 3)
			if d.Mapping.CreatedAt != "" {
				set(d.Mapping.CreatedAt, "now() + interval '1 day'")
				b := look(t, store)
				require.Equal(t, b.OldestEligible, b.OldestUnsent, "the due time stands in")
			}
			set(d.Mapping.NextAttemptAt, "'-infinity'")
			look(t, store)
			time.Sleep(10 * time.Millisecond)
			b := look(t, store)
			require.GreaterOrEqual(t, min(b.OldestEligible, b.OldestUnsent), 10*time.Millisecond)

			set(d.Mapping.NextAttemptAt, "now() + interval '1 day'")
			later := look(t, store)
			require.Zero(t, later.OldestEligible)
			require.Greater(t, later.OldestUnsent, b.OldestUnsent)
		})
	}
}
