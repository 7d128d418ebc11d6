package rows_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

// orderedTable is a Relayfleet table whose stores use an ordering mode.
type orderedTable struct {
	table
	order sqlstore.Order
}

func openOrdered(t *testing.T, o sqlstore.Order) orderedTable {
	t.Helper()
	d := orderedTable{open(t, "Relayfleet", outbox.Table{Schema: "public", Name: "outbox"}), o}
	d.createIndexes(t)
	return d
}

// openPartitionedOrdered is openOrdered over a table whose keys are spread over
// partitions.
func openPartitionedOrdered(t *testing.T, o sqlstore.Order) orderedTable {
	t.Helper()
	d := orderedTable{open(t, "Relayfleet", outbox.Table{Schema: "public", Name: "outbox"}), o}
	d.Mapping.PartitionKey = "event_id"
	database.Exec(t, d.Owner, `ALTER TABLE outbox RENAME TO whole; CREATE SEQUENCE ids;
		CREATE TABLE outbox (LIKE whole INCLUDING DEFAULTS, PRIMARY KEY (id, event_id)) PARTITION BY HASH (event_id);
		DROP TABLE whole; ALTER TABLE outbox ALTER id SET DEFAULT nextval('ids')`)
	for n := range 3 {
		database.Exec(t, d.Owner, fmt.Sprintf("CREATE TABLE part%d PARTITION OF outbox FOR VALUES WITH (MODULUS 3, REMAINDER %d)", n, n))
	}
	database.Exec(t, d.Owner, tablesql.CreateIndexes(d.Table, d.Mapping)+"GRANT SELECT, UPDATE ON outbox TO "+d.Role)
	d.createIndexes(t)
	return d
}

// orderedLayouts are the table layouts on which ordering is tested.
var orderedLayouts = map[string]func(*testing.T, sqlstore.Order) orderedTable{
	"whole": openOrdered, "partitioned": openPartitionedOrdered, "with indexes on the key itself": openPlainKeys,
}

func (d orderedTable) createIndexes(t *testing.T) {
	t.Helper()
	database.Exec(t, d.Owner, "GRANT SELECT ON ALL SEQUENCES IN SCHEMA public TO "+d.Role)
	for _, index := range tablesql.OrderIndexes(d.Table, d.Mapping, d.order) {
		database.Exec(t, d.Owner, index.Create)
	}
}

func (d orderedTable) Store(t *testing.T) *rows.Store { t.Helper(); return d.store(t) }

func (d orderedTable) store(t testing.TB) *rows.Store {
	t.Helper()
	return d.storeOn(t, d.Open(t))
}

// storeWithLongTimeouts returns a store whose statements do not time out on a busy machine.
func (d orderedTable) storeWithLongTimeouts(t testing.TB) *rows.Store {
	t.Helper()
	return d.storeOn(t, database.Open(t, withLongTimeouts(d.Database)))
}

func (d orderedTable) storeOn(t testing.TB, db *postgres.DB) *rows.Store {
	t.Helper()
	store, err := rows.New(db, rows.Config{Table: d.Table, Mapping: d.Mapping, Lease: outboxtest.Lease, Order: d.order})
	require.NoError(t, err)
	return store
}

func TestStoreWithOrdering(t *testing.T) {
	t.Parallel()
	for name, order := range effort.Pick(map[string]sqlstore.Order{"priority": orders["priority"]}, orders) {
		t.Run(name, func(t *testing.T) {
			openOrdered(t, order).exercise(t)
		})
	}
	t.Run("partitioned", func(t *testing.T) {
		openPartitionedOrdered(t, orders["halting"]).exercise(t)
	})
}

func TestOrderingRejectsUnsuitableConfig(t *testing.T) {
	t.Parallel()
	m := settings.PresetRelayfleet.Mapping()
	_, err := rows.New(nil, rows.Config{Mapping: m, Order: sqlstore.Order{ByKey: true, ByPriority: true}})
	require.ErrorContains(t, err, "contradicts")
	m.Key = ""
	_, err = rows.New(nil, rows.Config{Mapping: m, Order: sqlstore.Order{ByKey: true}})
	require.ErrorContains(t, err, "columns.key")

	d := database.NewPreset(t, "Token", outbox.Table{Schema: "public", Name: "delivery_outbox"})
	store, err := rows.New(d.Open(t), rows.Config{Table: d.Table, Mapping: d.Mapping, Lease: outboxtest.Lease, Order: sqlstore.Order{ByKey: true}})
	require.NoError(t, err)
	_, err = store.Claim(t.Context(), event.ClaimRequest{Rows: 1})
	p := postgres.Classify(err)
	require.Equal(t, problem.ColumnsMistyped, p.Code)
	require.Equal(t, []string{"sequence"}, p.Details)
	require.ErrorContains(t, err, "map columns.sequence")
}

// Sequence numbers can fall between inserts if they are cached, or if partitions do not share one
// sequence.
func TestOrderingRequiresIncreasingSequence(t *testing.T) {
	t.Parallel()
	for name, test := range effort.Only(map[string]struct{ ddl, refused string }{
		"an identity":              {"", ""},
		"a cached identity":        {"ALTER TABLE own ALTER no SET CACHE 20", "CACHE 1"},
		"a descending identity":    {"ALTER TABLE own ALTER no SET INCREMENT -1 SET MINVALUE -9 SET START 0", "positive INCREMENT"},
		"a default":                {"ALTER TABLE own ALTER no DROP IDENTITY; CREATE SEQUENCE ids; ALTER TABLE own ALTER no SET DEFAULT nextval('ids')", ""},
		"a partition with its own": {"CREATE SEQUENCE ids; ALTER TABLE own ALTER no DROP IDENTITY; ALTER TABLE own ALTER no SET DEFAULT nextval('ids'); CREATE SEQUENCE others; ALTER TABLE today ALTER no SET DEFAULT nextval('others')", "over all partitions"},
		"a default of partitions":  {"ALTER TABLE own ALTER no DROP IDENTITY; CREATE SEQUENCE ids; ALTER TABLE ONLY today ALTER no SET DEFAULT nextval('ids')", "over all partitions"},
		"set by the application":   {"ALTER TABLE own ALTER no DROP IDENTITY", "over all partitions"},
		"a separate column":        {`ALTER TABLE own ALTER no DROP IDENTITY; CREATE SEQUENCE ids; ALTER TABLE own ADD seq bigint NOT NULL DEFAULT nextval('ids'); GRANT SELECT ON own TO PUBLIC`, ""},
		"a nullable column":        {`ALTER TABLE own ALTER no DROP IDENTITY; CREATE SEQUENCE ids; ALTER TABLE own ADD seq bigint DEFAULT nextval('ids'); GRANT SELECT ON own TO PUBLIC`, "may be NULL"},
	}, "an identity", "a cached identity", "set by the application") {
		t.Run(name, func(t *testing.T) {
			m := customMapping("0", "1", "2", "3")
			m.PartitionKey = "born"
			d := orderedTable{customTable(t, partitionedTable, m), sqlstore.Order{ByKey: true}}
			database.Exec(t, d.Owner, test.ddl)
			if strings.Contains(test.ddl, "ADD seq") {
				d.Mapping.Sequence = "seq"
			}
			_, err := d.store(t).Claim(t.Context(), event.ClaimRequest{Rows: 1})
			if test.refused == "" {
				require.NoError(t, err)
				return
			}
			require.ErrorContains(t, err, test.refused)
			require.Equal(t, []string{"sequence"}, postgres.Classify(err).Details)
			_, err = newStore(t, d.Database).Claim(t.Context(), event.ClaimRequest{Rows: 1})
			require.NoError(t, err, "without an order it does not matter")
		})
	}
}

// put inserts an event that is due in the given number of milliseconds.
func (d orderedTable) put(t *testing.T, key any, due int) (id int64) {
	t.Helper()
	return database.Query[int64](t, d.Owner, `INSERT INTO outbox (event_id, key, next_attempt_at)
		VALUES (gen_random_uuid(), $1, clock_timestamp() + $2 * interval '1 ms') RETURNING id`, key, due)
}

// taken claims a batch and returns its row ids.
func taken(t *testing.T, store *rows.Store, ask event.ClaimRequest) []string {
	t.Helper()
	b, err := store.Claim(t.Context(), ask)
	require.NoError(t, err)
	ids := []string{}
	for _, e := range b.Events {
		ids = append(ids, e.Row)
	}
	return ids
}

func texts(ids ...int64) []string {
	list := []string{}
	for _, id := range ids {
		list = append(list, fmt.Sprint(id))
	}
	return list
}

// Due times do not reorder a key. A row that is not due blocks the later rows of its key. Rows
// without a key are never blocked.
func TestClaimTakesPrefixesOfKeys(t *testing.T) {
	t.Parallel()
	for kind, open := range effort.Only(orderedLayouts, "whole") {
		t.Run(kind, func(t *testing.T) { testClaimTakesPrefixesOfKeys(t, open) })
	}
}

func testClaimTakesPrefixesOfKeys(t *testing.T, open func(*testing.T, sqlstore.Order) orderedTable) {
	const hour = 3_600_000
	d := open(t, sqlstore.Order{ByKey: true, Halt: true})
	a1, a2 := d.put(t, "a", -100), d.put(t, "a", -5000)
	waits, held := d.put(t, "b", hour), d.put(t, "b", -9000)
	free := d.put(t, nil, -10)
	d.put(t, nil, hour)
	store := d.store(t)
	require.Equal(t, texts(a1, a2, free), taken(t, store, event.ClaimRequest{Rows: 10}))
	require.Empty(t, taken(t, store, event.ClaimRequest{Rows: 10}), "an event in flight blocks its key")
	a3 := d.put(t, "a", -1)
	require.Empty(t, taken(t, store, event.ClaimRequest{Rows: 10}))
	database.Exec(t, d.Owner, "UPDATE outbox SET status = 'SENT', lease_until = NULL WHERE id IN ($1, $2)", a1, a2)
	database.Exec(t, d.Owner, "UPDATE outbox SET next_attempt_at = now() WHERE id = $1", waits)
	require.Equal(t, texts(waits, held, a3), taken(t, store, event.ClaimRequest{Rows: 10}))
}

// A claim takes its snapshot after the previous claim has committed.
func TestOrderedClaimsWaitForEachOther(t *testing.T) {
	t.Parallel()
	d := openOrdered(t, sqlstore.Order{ByKey: true})
	first := d.put(t, "a", -2)
	d.put(t, "a", -1)
	database.Exec(t, d.Owner, "BEGIN; "+rows.OrderedStatements(d.Table, d.Mapping, shape(t, d.Database), 1, d.order)["lock_ordered"].SQL)
	store := d.storeWithLongTimeouts(t)
	claimed := make(chan error, 1)
	var batch event.Batch
	go func() {
		var err error
		batch, err = store.Claim(t.Context(), event.ClaimRequest{Rows: 10})
		claimed <- err
	}()
	observer := d.Connect(t, database.Owner)
	require.Eventually(t, func() bool { return len(claimed) > 0 || hasLockWaiter(t, observer) }, patience, often)
	require.Empty(t, claimed, "it did not wait")
	database.Exec(t, d.Owner, "UPDATE outbox SET status = 'INPROGRESS', lease_until = now() + interval '1 hour' WHERE id = $1", first)
	database.Exec(t, d.Owner, "COMMIT")
	require.NoError(t, <-claimed)
	require.Empty(t, batch.Events)
}

// A claim takes the first rows of a key, even if a later row has been due for longer.
func TestClaimLimitKeepsPrefixes(t *testing.T) {
	t.Parallel()
	for kind, open := range effort.Only(orderedLayouts, "whole") {
		t.Run(kind, func(t *testing.T) { testClaimLimitKeepsPrefixes(t, open) })
	}
}

func testClaimLimitKeepsPrefixes(t *testing.T, open func(*testing.T, sqlstore.Order) orderedTable) {
	d := open(t, sqlstore.Order{ByKey: true})
	first, second, third := d.put(t, "a", -1), d.put(t, "a", -2), d.put(t, "a", -9000)
	require.Equal(t, texts(first), taken(t, d.store(t), event.ClaimRequest{Rows: 1}))
	database.Exec(t, d.Owner, "UPDATE outbox SET status = 'SENT', lease_until = NULL WHERE id = $1", first)
	require.Equal(t, texts(second, third), taken(t, d.store(t), event.ClaimRequest{Rows: 2}))
}

func TestFailedEventHaltsItsKeyOrIsSkipped(t *testing.T) {
	t.Parallel()
	for halt, want := range map[bool]struct{ before, after int }{true: {0, 2}, false: {1, 1}} {
		d := openOrdered(t, sqlstore.Order{ByKey: true, Halt: halt})
		failed := d.put(t, "a", -2)
		d.put(t, "a", -1)
		database.Exec(t, d.Owner, "UPDATE outbox SET status = 'FAILED', failed_at = now() WHERE id = $1", failed)
		require.Len(t, taken(t, d.store(t), event.ClaimRequest{Rows: 10}), want.before)
		database.Exec(t, d.Owner, "UPDATE outbox SET status = 'READY', failed_at = NULL, next_attempt_at = now() WHERE id = $1", failed)
		require.Len(t, taken(t, d.store(t), event.ClaimRequest{Rows: 10}), want.after)
	}
}

func TestLockedRowBlocksLaterRowsOfItsKey(t *testing.T) {
	t.Parallel()
	for kind, open := range effort.Only(orderedLayouts, "whole") {
		t.Run(kind, func(t *testing.T) { testLockedRowBlocksLaterRowsOfItsKey(t, open) })
	}
}

func testLockedRowBlocksLaterRowsOfItsKey(t *testing.T, open func(*testing.T, sqlstore.Order) orderedTable) {
	d := open(t, sqlstore.Order{ByKey: true})
	first, locked, behind := d.put(t, "a", -3), d.put(t, "a", -2), d.put(t, "a", -1)
	holder := d.Connect(t, database.Owner)
	tx, err := holder.Begin(t.Context())
	require.NoError(t, err)
	_, err = tx.Exec(t.Context(), "SELECT FROM outbox WHERE id = $1 FOR UPDATE", locked)
	require.NoError(t, err)
	got := taken(t, d.store(t), event.ClaimRequest{Rows: 10})
	require.NotContains(t, got, fmt.Sprint(behind))
	require.Equal(t, texts(first), got)
	require.NoError(t, tx.Rollback(t.Context()))
}

func TestLockedRowDoesNotBlockSameIDInOtherPartition(t *testing.T) {
	t.Parallel()
	d := openPartitionedOrdered(t, sqlstore.Order{ByKey: true})
	database.Exec(t, d.Owner, `INSERT INTO outbox (id, event_id, key, next_attempt_at) SELECT id, gen_random_uuid(), key, now() - interval '1 s'
		FROM (VALUES (1, 'a'), (1, 'b'), (2, 'b')) AS v (id, key); SELECT setval('ids', 2)`)
	tx, err := d.Connect(t, database.Owner).Begin(t.Context())
	require.NoError(t, err)
	_, err = tx.Exec(t.Context(), "SELECT FROM outbox WHERE id = 1 AND key = 'b' FOR UPDATE")
	require.NoError(t, err)
	require.Equal(t, texts(1), taken(t, d.store(t), event.ClaimRequest{Rows: 10}), "the one of key a")
	require.NoError(t, tx.Rollback(t.Context()))
}

// Only the first event of a key can be claimed as suspected poison.
func TestSuspectedPoisonKeepsOrdering(t *testing.T) {
	t.Parallel()
	for kind, open := range effort.Only(orderedLayouts, "whole") {
		t.Run(kind, func(t *testing.T) { testSuspectedPoisonKeepsOrdering(t, open) })
	}
}

func testSuspectedPoisonKeepsOrdering(t *testing.T, open func(*testing.T, sqlstore.Order) orderedTable) {
	d := open(t, sqlstore.Order{ByKey: true})
	store := d.store(t)
	first, second := d.put(t, "a", -2), d.put(t, "a", -1)
	for range 2 {
		require.Equal(t, texts(first, second), taken(t, store, event.ClaimRequest{Rows: 10}))
		database.Exec(t, d.Owner, "UPDATE outbox SET lease_until = clock_timestamp() WHERE status = 'INPROGRESS'")
	}
	d.put(t, "a", -1)
	require.Empty(t, taken(t, store, event.ClaimRequest{Rows: 10}), "a suspected poison event blocks the later events of its key")
	require.Equal(t, texts(first), taken(t, store, event.ClaimRequest{Rows: 10, SuspectedPoison: true, MaxAttempts: 10}))
	require.Empty(t, taken(t, store, event.ClaimRequest{Rows: 10, SuspectedPoison: true, MaxAttempts: 10}))
}

func TestRowWithoutLeaseOrDueTimeBlocksItsKey(t *testing.T) {
	t.Parallel()
	for kind, open := range effort.Only(orderedLayouts, "whole") {
		for what, change := range map[string]string{
			"lease": "status = 'INPROGRESS', lease_until = NULL", "due time": "next_attempt_at = NULL",
		} {
			t.Run(kind+" "+what, func(t *testing.T) {
				d := open(t, sqlstore.Order{ByKey: true})
				database.Exec(t, d.Owner, "ALTER TABLE outbox ALTER next_attempt_at DROP NOT NULL")
				before, stranded := d.put(t, "a", -3), d.put(t, "a", -2)
				d.put(t, "a", -1)
				database.Exec(t, d.Owner, "UPDATE outbox SET "+change+" WHERE id = $1", stranded)
				require.Equal(t, texts(before), taken(t, d.store(t), event.ClaimRequest{Rows: 10}))
			})
		}
	}
}

func TestPriorityReservesShareForOldestEvents(t *testing.T) {
	t.Parallel()
	d := openOrdered(t, sqlstore.Order{ByPriority: true, OldestPercent: 20})
	old := d.put(t, "old", -60_000)
	urgent := make([]int64, 20)
	for i := range urgent {
		urgent[i] = d.put(t, "urgent", -1000+i)
		database.Exec(t, d.Owner, "UPDATE outbox SET priority = 9 WHERE id = $1", urgent[i])
	}
	usual := d.put(t, "usual", -500)
	got := taken(t, d.store(t), event.ClaimRequest{Rows: 10})
	require.Len(t, got, 10)
	require.Equal(t, fmt.Sprint(old), got[9], "the oldest event is included, in last place")
	require.Equal(t, texts(urgent[:9]...), got[:9])
	require.NotContains(t, got, fmt.Sprint(usual))
}

// Under constant high-priority overload, an event waits for at most (rows due before it) / (rows
// per claim reserved for the oldest) claims.
func TestPriorityDoesNotStarveOldEvents(t *testing.T) {
	t.Parallel()
	const before, batch, percent = 100, 20, 10
	d := openOrdered(t, sqlstore.Order{ByPriority: true, OldestPercent: percent})
	store := d.store(t)
	insertUrgent := func(n int, age time.Duration) {
		database.Exec(t, d.Owner, `INSERT INTO outbox (event_id, priority, next_attempt_at)
			SELECT gen_random_uuid(), 9, clock_timestamp() - $2::interval FROM generate_series(1, $1::int)`, n, age)
	}
	insertUrgent(before, time.Hour)
	old := fmt.Sprint(d.put(t, nil, -1_800_000))
	bound := before/(batch*percent/100) + 1
	for claims := 1; ; claims++ {
		require.LessOrEqual(t, claims, bound, "the old event has not been claimed")
		insertUrgent(2*batch, 0) // Twice what a claim takes.
		got := taken(t, store, event.ClaimRequest{Rows: batch})
		require.Len(t, got, batch)
		if got[batch-1] == old {
			return
		}
		require.NotContains(t, got, old)
	}
}

func TestBlockedKeysDoNotBlockOtherKeys(t *testing.T) {
	t.Parallel()
	const limit, window = 10, 500 // See KeyScanLimit.
	for kind, open := range effort.Only(orderedLayouts, "whole") {
		t.Run(kind, func(t *testing.T) {
			d := open(t, orders["halting"])
			put := func(from, to, each int, more string) {
				database.Exec(t, d.Owner, `INSERT INTO outbox (event_id, key, next_attempt_at) SELECT gen_random_uuid(), k, now() - interval '1 minute'
					FROM generate_series(1, $3::int) AS n, generate_series($1::int, $2::int) AS i, to_char(i, 'FM"key "0000') AS k ORDER BY n`, from, to, each)
				if more != "" {
					database.Exec(t, d.Owner, `UPDATE outbox SET `+more+` WHERE id IN (SELECT min(id) FROM outbox WHERE key >= to_char($1::int, 'FM"key "0000')
						AND key <= to_char($2::int, 'FM"key "0000') GROUP BY key)`, from, to)
				}
			}
			put(1, 1, 5*limit, "status = 'FAILED', failed_at = now()")
			put(2, 3*window, 2, "next_attempt_at = now() + interval '1 hour'")
			put(3*window+1, 4*window, 2, "status = 'FAILED', failed_at = now()")
			put(4*window+1, 4*window+5, 7, "")
			store, last, got := d.store(t), map[string]int64{}, 0
			for claims := 0; got < 5*7; claims++ {
				require.Less(t, claims, 5*4, "twice the claims needed to visit every key and take the rows")
				b := claim(t, store, limit)
				settlements := make([]event.Settlement, len(b.Events))
				for i, e := range b.Events {
					key, id := string(e.Key), number(t, e.Row)
					require.Greater(t, key, fmt.Sprintf("key %04d", 4*window))
					require.Greater(t, id, last[key])
					last[key], settlements[i].Action = id, event.Sent
				}
				_, err := store.Settle(t.Context(), b, settlements)
				require.NoError(t, err)
				got += len(b.Events)
			}
		})
	}
}
