package rows_test

import (
	"crypto/rand"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// apply is `relayfleet schema apply`; it returns the findings that remain.
func (d orderedTable) apply(t *testing.T) []schema.Finding {
	t.Helper()
	d.WriteURI(t, d.URI(database.Owner))
	defer d.WriteURI(t, d.URI(d.Role))
	db := database.Open(t, schema.AdminConfig(d.Config(), d.URIFile))
	defer db.Close()
	report, err := schema.New(db, d.Table, d.Mapping, schema.Use{Order: d.order}).
		Apply(t.Context(), schema.Changes{Role: d.Role, Show: func(string) {}})
	require.NoError(t, err)
	return report.Findings
}

// requireKeyLookups asserts that a claim finds keys through the named indexes.
func (d orderedTable) requireKeyLookups(t *testing.T, store *rows.Store, indexes ...string) {
	t.Helper()
	conn, err := d.Open(t).Pool().Acquire(t.Context())
	require.NoError(t, err)
	defer conn.Release()
	plan := explain(t, conn.Conn(), store.OrderedClaim(), claimLiterals, "force_generic_plan")
	for _, index := range indexes {
		require.Regexp(t, `using `+index+` on .*\n\s*Index Cond: .*>=`, plan)
	}
}

func TestRowsOfChildTablesAreLeftAlone(t *testing.T) {
	t.Parallel()
	for name, order := range map[string]sqlstore.Order{"any order": {}, "by key": orders["halting"], "by priority": orders["priority"]} {
		t.Run(name, func(t *testing.T) {
			d := openOrdered(t, order)
			id := d.put(t, "a", 0)
			database.Exec(t, d.Owner, "CREATE TABLE versions () INHERITS (outbox); INSERT INTO versions SELECT * FROM outbox")
			store := d.store(t)
			require.Equal(t, 1, look(t, store).Eligible)
			require.Equal(t, 1, publish(t, store, claim(t, store, 10)))
			require.Empty(t, claim(t, store, 10).Events)
			require.Equal(t, "READY", database.Query[string](t, d.Owner, "SELECT status FROM versions WHERE id = $1", id))
		})
	}
}

func TestChildTablesArePartitionsWithPartitionKey(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	d.Mapping.PartitionKey = "created_at"
	database.Exec(t, d.Owner, "CREATE TABLE today () INHERITS (outbox); INSERT INTO today (id, event_id) VALUES (1, gen_random_uuid())")
	store := newStore(t, d)
	require.Equal(t, 1, publish(t, store, claim(t, store, 10)))
}

// longKey does not fit into an index entry, even compressed.
func longKey() string {
	var key strings.Builder
	for key.Len() < 20_000 {
		key.WriteString(rand.Text())
	}
	return key.String()
}

func TestLongKeysAreOrderedAndHalted(t *testing.T) {
	t.Parallel()
	d := openOrdered(t, orders["halting"])
	store, key := d.store(t), longKey()
	d.put(t, key, 0)
	b := claim(t, store, 1)
	require.Equal(t, key, string(b.Events[0].Key))
	_, err := store.Settle(t.Context(), b, []event.Settlement{{Action: event.Fail}})
	require.NoError(t, err)
	d.put(t, key, 0)
	require.Equal(t, texts(d.put(t, key+"2", 0)), taken(t, store, event.ClaimRequest{Rows: 10}))
}

// openPlainKeys has indexes on the key itself, as a stored table may.
func openPlainKeys(t *testing.T, o sqlstore.Order) orderedTable {
	t.Helper()
	d := orderedTable{open(t, "Relayfleet", plainTable), o}
	database.Exec(t, d.Owner, `CREATE INDEX "outbox_ordered" ON "public"."outbox" ("key", "id") WHERE "status" = ANY ('{"READY","INPROGRESS"}');
		CREATE INDEX "outbox_halted" ON "public"."outbox" ("key", "id") WHERE "status" = 'FAILED'`)
	return d
}

func TestIndexesOnTheKeyServeUntilTheyAreReplaced(t *testing.T) {
	d := openPlainKeys(t, orders["halting"])
	store := d.store(t)
	d.put(t, "a", 0)
	second := d.put(t, "a", 0)
	inFlight := claim(t, store, 1)
	d.requireKeyLookups(t, store, "outbox_ordered", "outbox_halted")

	left := d.apply(t)
	require.Empty(t, claim(t, store, 10).Events, "the key's first event is still in flight")
	d.requireKeyLookups(t, store, "outbox_ordered1", "outbox_halted1")
	require.Len(t, left, 1)
	require.Equal(t, problem.IndexLimitsKeys, left[0].Code)
	for _, drop := range left[0].Statements {
		database.Exec(t, d.Owner, drop)
	}
	require.Empty(t, d.apply(t))
	require.Equal(t, 1, publish(t, store, inFlight))
	require.Equal(t, texts(second, d.put(t, longKey(), 0)), taken(t, store, event.ClaimRequest{Rows: 10}))
}

func TestGeneratedKeysAreIndexed(t *testing.T) {
	for _, column := range effort.EveryNth(4, []string{
		"text GENERATED ALWAYS AS (headers ->> 'order')", "varchar(40) GENERATED ALWAYS AS (headers ->> 'order')",
		"bigint GENERATED ALWAYS AS ((headers ->> 'order')::int)", "uuid GENERATED ALWAYS AS (md5(headers::text)::uuid)",
	}) {
		t.Run(column, func(t *testing.T) {
			d := orderedTable{table{database.New(t)}, orders["halting"]}
			kind, findings := " VIRTUAL", []problem.Code{problem.VirtualKey}
			if !d.HasVirtualColumns(t) {
				kind, findings = " STORED", nil
			}
			database.Exec(t, d.Owner, "ALTER TABLE outbox DROP key, ADD key "+column+kind)
			require.Equal(t, findings, schema.Codes(d.apply(t), schema.Warning))
			database.Exec(t, d.Owner, `INSERT INTO outbox (event_id, headers)
				SELECT gen_random_uuid(), jsonb_build_object('order', n) FROM unnest('{7,7,8}'::text[]) AS n`)
			store := d.store(t)
			require.Equal(t, texts(1), taken(t, store, event.ClaimRequest{Rows: 1}))
			require.Equal(t, texts(3), taken(t, store, event.ClaimRequest{Rows: 10}))
			d.requireKeyLookups(t, store, "outbox_ordered", "outbox_halted")
		})
	}
}
