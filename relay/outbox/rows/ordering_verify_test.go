//go:build verify

//verify:check order/by_key

package rows_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestFailedEventBlocksSuspectedPoisonOfItsKey(t *testing.T) {
	t.Parallel()
	for halt, want := range map[bool]int{true: 0, false: 1} {
		d := openOrdered(t, sqlstore.Order{ByKey: true, Halt: halt})
		first := d.put(t, "a", -2)
		d.put(t, "a", -1)
		for range 2 {
			require.Len(t, taken(t, d.store(t), event.ClaimRequest{Rows: 10}), 2)
			database.Exec(t, d.Owner, "UPDATE outbox SET lease_until = clock_timestamp() WHERE status = 'INPROGRESS'")
		}
		database.Exec(t, d.Owner, "UPDATE outbox SET status = 'FAILED', failed_at = now(), lease_until = NULL WHERE id = $1", first)
		require.Len(t, taken(t, d.store(t), event.ClaimRequest{Rows: 10, SuspectedPoison: true, MaxAttempts: 10}), want)
	}
}

func TestOrderedClaimDoesNotReadFailedOrFutureRows(t *testing.T) {
	const many, limit = 20_000, 50
	d := openOrdered(t, orders["halting"])
	database.Exec(t, d.Owner, `INSERT INTO outbox (event_id, key, status, failed_at, next_attempt_at)
		SELECT gen_random_uuid(), 'old ' || n, s, CASE s WHEN 'FAILED' THEN now() END, now() + interval '1 hour'
		FROM generate_series(1, $1::int) AS n, unnest('{FAILED,READY}'::text[]) AS s`, many)
	database.Exec(t, d.Owner, "VACUUM ANALYZE outbox")
	d.Insert(t, 5*limit)
	store := d.store(t)
	for range 5 {
		require.Len(t, claim(t, store, limit).Events, limit)
	}
	store.Close() // Sessions flush their statistics when they end.
	read := `SELECT sum(idx_tup_read)::bigint FROM pg_stat_user_indexes WHERE relname = 'outbox'`
	require.Eventually(t, func() bool { return database.Query[int64](t, d.Owner, read) >= 5*limit }, patience, 10*time.Millisecond)
	require.Less(t, database.Query[int64](t, d.Owner, read), int64(many/2))
}

// The plan must use the key index at every table size.
func TestOrderedClaimFindsEarlierRowsByIndex(t *testing.T) {
	const oneKey = 20_000 // That many rows wait, all of one key.
	for _, size := range []int{0, 100, 3000, effort.Pick(40_000, 200_000), oneKey} {
		d := openOrdered(t, sqlstore.Order{ByKey: true})
		d.fill(t, size)
		if size == oneKey {
			database.Exec(t, d.Owner, "UPDATE outbox SET status = 'READY', key = 'hot', failed_at = NULL")
			database.Exec(t, d.Owner, "VACUUM ANALYZE outbox")
		}
		relays, err := d.Open(t).Pool().Acquire(t.Context())
		require.NoError(t, err)
		defer relays.Release()
		claim := rows.OrderedStatements(d.Table, d.Mapping, shape(t, d.Database), 500, d.order)["claim_ordered"]
		for _, mode := range []string{"force_custom_plan", "force_generic_plan"} {
			t.Run(fmt.Sprintf("%d rows, %s", size, mode), func(t *testing.T) {
				plan := explain(t, relays.Conn(), claim.SQL, claimLiterals, mode)
				_, closure, _ := strings.Cut(plan, "CTE prefixes")
				closure, locked, _ := strings.Cut(closure, "CTE locked")
				locked, _, _ = strings.Cut(locked, "CTE skipped")
				require.Contains(t, locked, "Index Scan using outbox_pkey")
				closure = strings.ReplaceAll(closure, "hashtextextended(key, '0'::bigint)", "key")
				require.Regexp(t, `Scan using outbox_ordered on outbox .*\n +Index Cond: \(\(key >= t_\d+.key\) AND \(ROW\(key, id\) <= ROW\(t_\d+.key, t_\d+.upto\)\)\)`, closure)
			})
		}
	}
}

func TestPriorityStillAppliesAfterSlowClaim(t *testing.T) {
	t.Parallel()
	d := openOrdered(t, orders["priority"])
	database.Exec(t, d.Owner, "INSERT INTO outbox (event_id, next_attempt_at) SELECT gen_random_uuid(), now() - interval '1 hour' FROM generate_series(1, 100)")
	store := d.storeWithLongTimeouts(t)
	require.Len(t, claim(t, store, 10).Events, 10)
	store.MakeFullScansExpensive()
	urgent := database.Query[int64](t, d.Owner, "INSERT INTO outbox (event_id, priority) VALUES (gen_random_uuid(), 9) RETURNING id")
	require.Contains(t, taken(t, store, event.ClaimRequest{Rows: 10}), texts(urgent)[0])
}
