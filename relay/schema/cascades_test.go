package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// requireCascades requires one warning that lists these keys, and that its statements end it.
func requireCascades(t *testing.T, d database.Database, use schema.Use, want ...string) {
	t.Helper()
	checker := schema.New(d.Open(t), d.Table, d.Mapping, use)
	found := find(checkAll(t, checker), problem.ForeignKeyCascades)
	require.NotNil(t, found)
	require.Equal(t, schema.Warning, found.Severity)
	_, keys, _ := strings.Cut(found.Message, ": ")
	require.ElementsMatch(t, want, strings.Split(keys, "; "))
	require.False(t, found.IsAdditive(), "schema apply must not drop a constraint")
	database.Exec(t, d.Owner, strings.Join(found.Statements, "\n"))
	require.Nil(t, find(checkAll(t, checker), problem.ForeignKeyCascades))
}

func TestForeignKeysThatDeleteOrChangeEventsWarn(t *testing.T) {
	t.Parallel()
	for preset, use := range map[string]schema.Use{"Queue": byShard, "Relayfleet": {}} {
		d := database.NewPreset(t, preset, publicOutbox)
		d.Mapping.HeaderColumns = []settings.HeaderColumn{{Column: "tenant"}, {Column: "derived"}}
		database.Exec(t, d.Owner, `CREATE TABLE orders (id text PRIMARY KEY, other text, UNIQUE (id, other)) PARTITION BY LIST (id);
			CREATE TABLE all_orders PARTITION OF orders DEFAULT;
			CREATE TABLE receipts (event bigint REFERENCES outbox ON DELETE CASCADE);
			ALTER TABLE outbox ADD unmapped text, ADD tenant text, ADD source text, ADD derived text GENERATED ALWAYS AS ('order-' || source) STORED,
				ADD CONSTRAINT "de""lete" FOREIGN KEY (unmapped) REFERENCES orders ON DELETE CASCADE NOT VALID,
				ADD CONSTRAINT delete_null FOREIGN KEY (key) REFERENCES orders ON DELETE SET NULL,
				ADD CONSTRAINT delete_default FOREIGN KEY (topic) REFERENCES orders ON DELETE SET DEFAULT,
				ADD CONSTRAINT update_cascade FOREIGN KEY (tenant, key) REFERENCES orders (id, other) ON UPDATE CASCADE,
				ADD CONSTRAINT update_null FOREIGN KEY (unmapped, key) REFERENCES orders (id, other) ON UPDATE SET NULL ON DELETE SET NULL (unmapped),
				ADD CONSTRAINT generated FOREIGN KEY (source) REFERENCES orders ON DELETE SET NULL,
				ADD CONSTRAINT harmless_plain FOREIGN KEY (key) REFERENCES orders ON DELETE RESTRICT,
				ADD CONSTRAINT harmless_unmapped FOREIGN KEY (unmapped) REFERENCES orders ON DELETE SET NULL ON UPDATE CASCADE,
				ADD CONSTRAINT harmless_list FOREIGN KEY (unmapped, key) REFERENCES orders (id, other) ON DELETE SET NULL (unmapped),
				ADD CONSTRAINT harmless_state FOREIGN KEY (last_error) REFERENCES orders ON UPDATE CASCADE`)
		const of = `" of public.outbox `
		requireCascades(t, d, use, `"de""lete`+of+"deletes rows by ON DELETE CASCADE", `"delete_null`+of+`changes "key"`,
			`"delete_default`+of+`changes "topic"`, `"update_cascade`+of+`changes "key", "tenant"`, `"update_null`+of+`changes "key"`,
			`"generated`+of+`changes "derived"`)
	}
}

func TestForeignKeysOfParentsAndPartitionsWarnOnce(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, `ALTER TABLE outbox RENAME TO model; CREATE TABLE orders (id text PRIMARY KEY);
		CREATE TABLE parent (LIKE model) PARTITION BY RANGE (id);
		CREATE TABLE sibling PARTITION OF parent FOR VALUES FROM (MINVALUE) TO (0);
		CREATE TABLE outbox PARTITION OF parent DEFAULT PARTITION BY RANGE (id);
		CREATE TABLE leaf (dropped int, LIKE model); ALTER TABLE leaf DROP dropped; ALTER TABLE outbox ATTACH PARTITION leaf DEFAULT`)
	for _, table := range []string{"parent", "sibling", "outbox", "leaf"} {
		database.Exec(t, d.Owner, "ALTER TABLE "+table+" ADD CONSTRAINT "+table+" FOREIGN KEY (key) REFERENCES orders ON DELETE SET NULL")
	}
	requireCascades(t, d, byShard,
		`"parent" of public.parent changes "key"`, `"outbox" of public.outbox changes "key"`, `"leaf" of public.leaf changes "key"`)
}

func TestForeignKeyOfAChildWarnsOnlyIfItsRowsArePublished(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, `CREATE TABLE orders (id text PRIMARY KEY);
		CREATE TABLE child (CONSTRAINT k FOREIGN KEY (key) REFERENCES orders ON DELETE CASCADE) INHERITS (outbox)`)
	require.Nil(t, find(checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard)), problem.ForeignKeyCascades))
	d.Mapping.PartitionKey = "created_at"
	requireCascades(t, d, byShard, `"k" of public.child deletes rows by ON DELETE CASCADE`)
}
