package rows_test

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

var rewrite = flag.Bool("rewrite", false, "write the golden files instead of comparing with them")

var oddTable = outbox.Table{Schema: `Shop "1"`, Name: `out; DROP TABLE "box"`}

func TestPostgreSQLAcceptsTheStatementsOfEveryPreset(t *testing.T) {
	t.Parallel()
	for preset, name := range presets {
		t.Run(preset, func(t *testing.T) {
			prepareStatements(t, database.NewPreset(t, preset, outbox.Table{Schema: "public", Name: name}), sqlstore.Order{})
		})
	}
	t.Run("a table with an odd name", func(t *testing.T) { prepareStatements(t, database.NewNamed(t, oddTable), sqlstore.Order{}) })
}

func TestStatementsMatchGoldenFiles(t *testing.T) {
	t.Parallel()
	// The statements of the other presets are near copies of these.
	for _, preset := range []string{"Relayfleet", "Token"} {
		t.Run(preset, func(t *testing.T) {
			d := database.NewPreset(t, preset, outbox.Table{Schema: "public", Name: presets[preset]})
			compareStatements(t, strings.ToLower(preset)+".sql", d, sqlstore.Order{})
		})
	}
	t.Run("a partitioned table", func(t *testing.T) {
		d := openPartitionedOrdered(t, orders["halting"])
		compareStatements(t, "partitioned.sql", d.Database, sqlstore.Order{})
		compareStatements(t, "partitioned_halting.sql", d.Database, d.order)
	})
	plain := outbox.Table{Schema: "public", Name: "outbox"}
	// The file of an order has only the statements that differ from those in relayfleet.sql.
	for name, order := range orders {
		t.Run(name, func(t *testing.T) { compareStatements(t, name+".sql", database.NewNamed(t, plain), order) })
	}
}

// orders are those that a store can keep.
var orders = map[string]sqlstore.Order{
	"halting": {ByKey: true, Halt: true}, "skipping": {ByKey: true}, "priority": {ByPriority: true, OldestPercent: 10},
}

// prepareStatements has PostgreSQL prepare every statement, and returns them with their indexes.
func prepareStatements(t *testing.T, d database.Database, o sqlstore.Order) string {
	t.Helper()
	statements := rows.OrderedStatements(d.Table, d.Mapping, shape(t, d), 25, o)
	if o != (sqlstore.Order{}) {
		plain := rows.Statements(d.Table, d.Mapping, shape(t, d), 25)
		maps.DeleteFunc(statements, func(name string, s sqlstore.Statement) bool { return s.SQL == plain[name].SQL })
	}
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(statements)) {
		text.WriteString(statements[name].SQL + "\n\n")
		sql, _ := numbered(t, statements[name].SQL, nil)
		_, err := d.Owner.Prepare(t.Context(), "", sql)
		require.NoError(t, err, name)
	}
	text.WriteString("-- indexes\n")
	if o == (sqlstore.Order{}) {
		text.WriteString(tablesql.CreateIndexes(d.Table, d.Mapping))
	}
	for _, index := range tablesql.OrderIndexes(d.Table, d.Mapping, o) {
		text.WriteString(index.Create + "\n")
	}
	require.NotContains(t, text.String(), "pg_catalog")
	return text.String()
}

func compareStatements(t *testing.T, file string, d database.Database, o sqlstore.Order) {
	t.Helper()
	text, golden := prepareStatements(t, d, o), filepath.Join("testdata", file)
	if *rewrite {
		require.NoError(t, os.WriteFile(golden, []byte(text), 0o600))
	}
	want, err := os.ReadFile(golden)
	require.NoError(t, err)
	require.Equal(t, string(want), text)
}

func TestEveryFileIsListedAndValid(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	listed := map[string]bool{}
	for _, order := range orders {
		config := rows.Config{Table: d.Table, Mapping: d.Mapping, Order: order, Retention: &sqlstore.Retention{}}
		layout, err := sqlstore.Config(config).ReadLayout(t.Context(), d.Owner)
		require.NoError(t, err)
		for _, s := range config.Statements(layout, 10) {
			listed[s.Name+".sql"] = true
			require.Contains(t, s.SQL, "\n/* relayfleet:"+s.Name+" */\n")
			sql, _ := numbered(t, s.SQL, nil)
			_, err := d.Owner.Prepare(t.Context(), "", sql)
			require.NoError(t, err, s.Name)
		}
	}
	files, err := filepath.Glob("sql/*.sql")
	require.NoError(t, err)
	shared, err := filepath.Glob("../sqlstore/sql/*.sql")
	require.NoError(t, err)
	files = append(files, shared...)
	files = slices.DeleteFunc(files, func(f string) bool { return strings.Contains(f, "/index_") || strings.Contains(f, "/shared_") })
	for i, file := range files {
		files[i] = filepath.Base(file)
	}
	byShardOnly := []string{"partitions.sql", "partitions_empty.sql", "same_file.sql", "unreadable_find.sql", "unreadable_convert.sql", "unreadable_fail.sql"}
	files = slices.DeleteFunc(files, func(f string) bool { return slices.Contains(byShardOnly, f) })
	files = slices.DeleteFunc(files, func(f string) bool { return strings.HasPrefix(f, "lookup_") }) // No relay sends these.
	require.ElementsMatch(t, files, slices.Collect(maps.Keys(listed)))
}

// Names that look like the marks of a template, like parameters or like SQL are names, and
// lead to nothing else that is in the database.
func TestNamesCannotChangeAStatement(t *testing.T) {
	t.Parallel()
	quick := []string{`'; DROP TABLE canary; --`, `" || canary() || "`}
	more := []string{
		`{{.Table}}`, `@token`, `\`,
		`/*if token*/`, `*/ OR true --`, `{ready}`, `a$1`, `o.id`, `/*end*/`, `"`, "line\nbreak", `') || canary() --`, `x" WHERE canary() --`, ` DESC`,
	}
	for _, name := range append(quick, effort.Pick(nil, more)...) {
		d := database.NewEmpty(t, outbox.Table{Schema: name, Name: name + "0"})
		m := settings.PresetRelayfleet.Mapping()
		m.Key, m.LastError, m.ContentType = name, name+"2", name+"3"
		m.InProgress, m.Failed = name, name+"4"
		m.HeaderColumns = []settings.HeaderColumn{{Name: "h", Column: name + "5"}}
		d.Mapping = m
		q := quote
		database.Exec(t, d.Owner, `CREATE TABLE `+d.Table.SQL()+` (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, event_id uuid DEFAULT gen_random_uuid(),
			topic text, `+q(m.Key)+` text DEFAULT 'k', payload bytea, headers jsonb, priority int, status text DEFAULT 'READY', generation bigint DEFAULT 0,
			claim_token uuid, attempts int DEFAULT 0, lease_until timestamptz, next_attempt_at timestamptz DEFAULT now(), created_at timestamptz DEFAULT now(),
			sent_at timestamptz, failed_at timestamptz, `+q(m.LastError)+` text, `+q(m.ContentType)+` text, `+q(m.HeaderColumns[0].Column)+` text DEFAULT 'v')`)
		database.Exec(t, d.Owner, tablesql.CreateIndexes(d.Table, m)+tablesql.AuditTable(d.Table, m)+tablesql.Grants(d.Table, m, d.Role))
		database.Exec(t, d.Owner, "INSERT INTO "+d.Table.SQL()+" DEFAULT VALUES")
		database.Exec(t, d.Owner, `CREATE TABLE canary (); CREATE FUNCTION canary() RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN RAISE 'the canary was called'; END $$`)

		store := newStore(t, d)
		b := claim(t, store, 10)
		require.Len(t, b.Events, 1, name)
		require.Equal(t, "k", string(b.Events[0].Key))
		require.Equal(t, "v", string(b.Events[0].Headers[0].Value))
		status := "SELECT status FROM " + d.Table.SQL()
		require.Equal(t, m.InProgress, database.Query[string](t, d.Owner, status))
		_, err := store.Settle(t.Context(), b, []event.Settlement{{Action: event.Fail, Reason: name}})
		require.NoError(t, err)
		require.Equal(t, m.Failed, database.Query[string](t, d.Owner, status))
		look, err := store.Backlog(t.Context())
		require.NoError(t, err)
		require.Equal(t, 1, look.Failed)
		// As the owner, who may do more than a relay.
		owner := d.Config()
		d.WriteURI(t, d.URI(database.Owner))
		_, err = schema.New(database.Open(t, owner), d.Table, m, schema.Use{Order: orders["halting"]}).
			Apply(t.Context(), schema.Changes{Role: d.Role, Show: func(string) {}})
		require.NoError(t, err)
		require.True(t, database.Query[bool](t, d.Owner, "SELECT to_regclass('canary') IS NOT NULL"))
	}
}
