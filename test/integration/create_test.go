package integration

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// bareFleet starts with an empty database and without a topic, and has a settings file as a user
// writes it. Its owner is no superuser.
type bareFleet struct {
	*fleet
	config string
}

// newBareFleet makes a database and two roles. The relays log in as the owner unless hasOwnRole is
// set.
func newBareFleet(t *testing.T, hasOwnRole bool) bareFleet {
	t.Helper()
	f := prepareFleet(t, sharedDatabase(t), settings.PresetQueue)
	f.Role = "owner_" + f.Name
	f.createRole()
	f.createDatabase(f.Role)
	f.write("owner-uri", f.uri())
	if hasOwnRole {
		f.Role = "relay_" + f.Name
		f.createRole()
	}
	f.write("uri", f.uri())
	return bareFleet{f, filepath.Join(f.Dir, "relay.yaml")}
}

// configure writes a settings file of version 2 with the connections, the topic and the given
// lines.
func (f bareFleet) configure(lines ...string) {
	f.write("relay.yaml", fmt.Sprintf("version: 2\ntopic: %s\ndatabase: {uriFile: %q, tls: {caFile: %q}}\nkafka: {bootstrapServers: [%q]}\n%s",
		f.Name, filepath.Join(f.Dir, "uri"), database.CAFile(), broker.Addresses()[0], strings.Join(lines, "\n")))
}

func (f bareFleet) ownerURIFile() string { return filepath.Join(f.Dir, "owner-uri") }

// try runs a command of the binary with the settings file. Its error has what the command has
// written to standard error.
func (f bareFleet) try(command string, flags ...string) (string, error) {
	var said strings.Builder
	cmd := exec.CommandContext(f.t.Context(), f.Binary, append(append(strings.Fields(command), "--config", f.config), flags...)...)
	cmd.Stderr = &said
	out, err := cmd.Output()
	f.requireNoSecret(string(out) + said.String())
	if err != nil {
		err = fmt.Errorf("%s: %w: %s%s", command, err, out, said.String())
	}
	return string(out), err
}

func (f bareFleet) run(command string, flags ...string) string {
	f.t.Helper()
	out, err := f.try(command, flags...)
	require.NoError(f.t, err)
	return out
}

func (f bareFleet) texts(query string, args ...any) []string {
	f.t.Helper()
	rows, err := f.Owner.Query(f.t.Context(), query, args...)
	require.NoError(f.t, err)
	texts, err := pgx.CollectRows(rows, pgx.RowTo[string])
	require.NoError(f.t, err)
	return texts
}

// catalog describes every object that DDL has made in the database, without the owner's name.
func (f bareFleet) catalog() []string {
	f.t.Helper()
	return f.texts(`
		WITH relations AS (SELECT * FROM pg_class WHERE oid >= 16384 AND relnamespace <> 'pg_toast'::regnamespace)
		SELECT replace(line, current_user, 'owner') FROM (
			SELECT concat_ws(' ', 'schema', nspname, nspacl) FROM pg_namespace WHERE oid >= 16384
			UNION ALL SELECT concat_ws(' ', 'relation', oid::regclass, relkind, reloptions, relacl, pg_get_indexdef(oid)) FROM relations
			UNION ALL SELECT concat_ws(' ', 'column', attrelid::regclass, attname, format_type(atttypid, atttypmod), attnum, attnotnull, attidentity,
				attstorage, attacl, pg_get_expr(adbin, adrelid))
				FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
				WHERE attnum > 0 AND attrelid IN (SELECT oid FROM relations WHERE relkind = 'r')
			UNION ALL SELECT concat_ws(' ', 'constraint', conrelid::regclass, conname, pg_get_constraintdef(oid)) FROM pg_constraint WHERE oid >= 16384
			UNION ALL SELECT pg_get_triggerdef(oid) FROM pg_trigger
		) AS objects (line) ORDER BY 1`)
}

const (
	publicOutbox = "table: {schema: public, name: outbox}"
	// createAndExit is a relay that exits when it has made the table and found it empty.
	createAndExit = "relay --create --drain --listen= --metrics-listen="
)

func TestPrintedDDLIsWhatCreateMakes(t *testing.T) {
	t.Parallel()
	const registry = `schemaRegistry: {url: "http://%s", subjectStrategy: Record, recordNameFrom: {column: record}}`
	for name, test := range sampleOf(map[string]struct{ lines, further []string }{
		"the defaults": {lines: []string{publicOutbox}},
		"every further column": {
			lines: []string{
				publicOutbox, "delivery: ExactlyOnce", "retention: {sentSeconds: 60}", "wakeUp: {mode: Poll}", registry,
				"cloudEvents: {source: /shop, typeFrom: {column: type}}", `tracing: {contextColumn: "trace; \"context\""}`, `topicFrom: {template: "{region}.{type}"}`,
				"mapping: {columns: {contentType: media}, headers: [{name: a, column: tenant}, {name: b, column: created_at}], filter: {column: target, values: [kafka]}}",
			},
			further: []string{"record", "type", `trace; "context"`, "region", "media", "tenant", "target"},
		},
		"a long name in another schema": {
			lines: []string{
				"table: {schema: Shop, name: " + strings.Repeat("n", 63) + "}", "mapping: {preset: Relayfleet}", "ordering: {mode: Key}",
				"retention: {policy: Delete}", "topicFrom: {column: route}",
			},
			further: []string{"route"},
		},
		"a column that the preset's table has": {
			lines: []string{publicOutbox, "mapping: {preset: Debezium}", "ordering: {mode: None}", "cloudEvents: {source: /shop, typeFrom: {column: type}}"},
		},
	}, "every further column") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			created, migrated := newBareFleet(t, false), newBareFleet(t, false)
			fake, _ := created.useRegistry()
			for _, f := range []bareFleet{created, migrated} {
				f.configure(strings.Replace(strings.Join(test.lines, "\n"), "http://%s", fake.URL(), 1))
			}
			created.run(createAndExit)
			migrated.exec(migrated.run("schema print"))
			require.Equal(t, created.catalog(), migrated.catalog())
			for _, column := range test.further {
				const query = "SELECT data_type::text FROM information_schema.columns WHERE column_name = $1 AND table_schema IN ('public', 'Shop')"
				require.Equal(t, []string{"text"}, created.texts(query, column), column)
			}
		})
	}
}
