package cmd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// run runs the command line and returns what it prints.
func run(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var out bytes.Buffer
	c := newRoot()
	c.SetArgs(args)
	c.SetOut(&out)
	c.SetErr(&out)
	err := c.ExecuteContext(t.Context())
	return out.String(), err
}

func TestSchemaPrintNeedsNoDatabase(t *testing.T) {
	for _, preset := range settings.Presets() {
		text, err := run(t, "schema", "print", "--preset", preset, "--table", "shop.events", "--role", "relay 1")
		require.NoError(t, err)
		require.Contains(t, text, `CREATE TABLE "shop"."events"`)
		index := `CREATE INDEX "events_queue"`
		if preset == "Queue" {
			index = `CREATE INDEX "events_shards"`
		}
		require.Contains(t, text, index)
		require.Contains(t, text, `TO "relay 1";`)
	}
	text, err := run(t, "schema", "print", "--preset", "Relayfleet", "--ordering-key", "--priority", "--retention")
	require.NoError(t, err)
	for _, index := range []string{"queue", "suspects", "failed", "ordered", "halted", "priority", "retention"} {
		require.Equal(t, 1, strings.Count(text, `CREATE INDEX "outbox_`+index+`"`), index)
	}
	require.Contains(t, text, "GRANT DELETE")
	_, err = run(t, "schema", "print", "--preset", "Other")
	require.ErrorContains(t, err, `there is no preset "Other"`)
	_, err = run(t, "schema", "print", "--preset", "Lab", "--table", ".events")
	require.ErrorContains(t, err, "is not schema.name")
}

func TestSchemaPrintNamesItsDefaultRoleOnStandardError(t *testing.T) {
	printQueue := func(flags ...string) (sql, note string) {
		var stdout, stderr bytes.Buffer
		c := newRoot()
		c.SetArgs(append([]string{"schema", "print", "--preset", "Queue"}, flags...))
		c.SetOut(&stdout)
		c.SetErr(&stderr)
		require.NoError(t, c.ExecuteContext(t.Context()))
		return stdout.String(), stderr.String()
	}
	byDefault, note := printQueue()
	require.Contains(t, note, `the role "relayfleet", which must exist`)
	require.Regexp(t, `^(-- .*\n)+$`, note, "the note is harmless among the SQL")

	sql, note := printQueue("--role", "relayfleet")
	require.Equal(t, sql, byDefault)
	require.Empty(t, note)

	sql, note = printQueue("--role", "")
	require.NotContains(t, sql, `TO "`)
	require.Empty(t, note)
}

func TestSchemaPrintAddsTheJournalForExactlyOnce(t *testing.T) {
	text, err := run(t, "schema", "print", "--preset", "Queue", "--delivery", "ExactlyOnce")
	require.NoError(t, err)
	require.Contains(t, text, `GRANT SELECT, INSERT, UPDATE ON TABLE "public"."relayfleet_journal"`)
	text, err = run(t, "schema", "print", "--preset", "Queue")
	require.NoError(t, err)
	require.NotContains(t, text, "relayfleet_journal")
	_, err = run(t, "schema", "print", "--preset", "Queue", "--delivery", "exactly-once")
	require.ErrorContains(t, err, "neither AtLeastOnce nor ExactlyOnce")
}

func TestSchemaPrintDefaultsToQueue(t *testing.T) {
	want, err := run(t, "schema", "print", "--retention", "--preset", "Queue")
	require.NoError(t, err)
	text, err := run(t, "schema", "print", "--retention")
	require.NoError(t, err)
	require.Equal(t, want, text)
}

func TestPayloadIsJSONWithEveryPreset(t *testing.T) {
	for _, preset := range []string{"Queue", "Relayfleet", "Lab", "StatusCodes", "Debezium", "Token"} {
		config := filepath.Join(t.TempDir(), "relay.yaml")
		text := "version: 2\ntable: {schema: public, name: outbox}\nordering: {mode: None}\nmapping: {preset: " + preset + "}\n"
		require.NoError(t, os.WriteFile(config, []byte(text), 0o600))
		for _, source := range []string{"--preset=" + preset, "--config=" + config} {
			printed, err := run(t, "schema", "print", source)
			require.NoError(t, err)
			require.Regexp(t, `\n +payload +json\b`, printed, source)
		}
	}
}

func TestSchemaPrintTakesASettingsFile(t *testing.T) {
	config := filepath.Join(t.TempDir(), "relay.yaml")
	require.NoError(t, os.WriteFile(config, []byte("version: 2\ntable: {schema: shop, name: events}\n"), 0o600))
	text, err := run(t, "schema", "print", "--config", config)
	require.NoError(t, err)
	require.Regexp(t, `(?s)CREATE TABLE "shop"."events".*payload +json,.*"relayfleet"."relayfleet_crashes"`, text)
	require.Equal(t, []string{
		`GRANT SELECT ON TABLE "relayfleet"."relayfleet_destination" TO PUBLIC`, `GRANT USAGE ON SCHEMA "relayfleet" TO PUBLIC`,
	}, regexp.MustCompile(`(?m)^GRANT [^;]*`).FindAllString(text, -1), "without --role, only what lets every relay read the destination")
	_, err = run(t, "schema", "print", "--config", config, "--retention")
	require.ErrorContains(t, err, "the settings file decides")
	_, err = run(t, "schema", "print", "--config", config, "--preset", "Lab")
	require.Error(t, err)

	t.Setenv("RELAYFLEET_CONFIG", config)
	text, err = run(t, "schema", "print", "--table", "other", "--payload", "bytea", "--own-schema=false", "--role", "relay")
	require.NoError(t, err)
	require.Regexp(t, `(?s)CREATE TABLE "public"."other".*payload +bytea,.*"public"."relayfleet_crashes" TO "relay"`, text)
	text, err = run(t, "schema", "print", "--preset", "Lab")
	require.NoError(t, err)
	require.Contains(t, text, `CREATE TABLE "public"."outbox"`, "--preset wins over the variable")
}

func TestSchemaFromAnEmptyDatabaseToOneThatServes(t *testing.T) {
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true, Settings: map[string]string{"shared_preload_libraries": "pg_stat_statements"}})
	for _, role := range []string{"shop", "relay"} {
		require.NoError(t, server.CreateRole(t.Context(), role))
	}
	require.NoError(t, server.CreateDatabase(t.Context(), "shop", "shop"))
	dir := t.TempDir()
	uri := func(role string) string {
		path := filepath.Join(dir, role)
		text, _, _ := strings.Cut(server.URL("shop", role), "?")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	config := filepath.Join(dir, "settings.yaml")
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, `
version: 2
destination: {protect: false}
table: {schema: public, name: outbox}
topic: orders
mapping: {preset: Relayfleet}
ordering: {mode: None}
database: {uriFile: %s, tls: {caFile: %s}}
kafka: {bootstrapServers: ["127.0.0.1:1"]}
retention: {policy: Delete}
`, uri("relay"), server.CAFile()), 0o600))

	text, err := run(t, "schema", "check", "--config", config)
	require.ErrorContains(t, err, `relays cannot use the table: there is no table "public"."outbox"`)
	require.Contains(t, text, "blocking TableMissing")
	_, err = run(t, "schema", "statements", "--config", config)
	require.ErrorContains(t, err, `"public"."outbox"`)
	require.Contains(t, text, "CREATE TABLE")

	text, err = run(t, "schema", "apply", "--config", config, "--uri-file", uri("shop"), "--dry-run", "--role", "relay")
	require.NoError(t, err)
	require.Contains(t, text, "CREATE TABLE")
	_, err = run(t, "schema", "check", "--config", config)
	require.Error(t, err, "a dry run changes nothing")

	text, err = run(t, "schema", "apply", "--config", config, "--uri-file", uri("shop"), "--role", "relay")
	require.NoError(t, err)
	require.Contains(t, text, `CREATE INDEX CONCURRENTLY "outbox_retention"`)
	require.Contains(t, text, "GRANT DELETE")
	text, err = run(t, "schema", "apply", "--config", config, "--uri-file", uri("shop"), "--dry-run")
	require.NoError(t, err)
	require.Equal(t, "nothing is missing\n", text)

	text, err = run(t, "schema", "check", "--config", config, "--watch", "10ms")
	require.NoError(t, err)
	require.Contains(t, text, "role relay, synchronous_commit on, isolation read committed")
	require.Contains(t, text, "nothing is wrong")

	text, err = run(t, "schema", "statements", "--config", config)
	require.NoError(t, err)
	require.Contains(t, text, "-- == retention ==\n-- Indexes: [\"outbox_retention\" \"primary key\"]\n")
	require.Regexp(t, `(?s)/\* relayfleet:claim \*/[^;]*FROM ONLY "public"."outbox"[^;]*LIMIT 500`, text)
	require.Contains(t, text, "/* relayfleet:commit */")
	require.NotContains(t, text, "relayfleet:claim_ordered")

	conn, err := server.Connect(t.Context(), "shop")
	require.NoError(t, err)
	_, err = conn.Exec(t.Context(), "DROP INDEX outbox_queue; CREATE EXTENSION pg_stat_statements")
	require.NoError(t, err)
	var tagged int
	const countTagged = "SELECT count(*) FROM pg_stat_statements WHERE query LIKE $1"
	require.NoError(t, conn.QueryRow(t.Context(), countTagged, "%/* relayfleet:unclaimable */%").Scan(&tagged))
	require.Positive(t, tagged, "pg_stat_statements names the relay's statements")
	require.NoError(t, conn.Close(t.Context()))
	text, err = run(t, "schema", "check", "--config", config, "-o", "json")
	require.NoError(t, err, "a warning is no failure")
	var checked schema.Report
	require.NoError(t, json.Unmarshal([]byte(text), &checked))
	require.Equal(t, problem.IndexMissing, checked.Findings[0].Code)
	require.Contains(t, checked.Findings[0].Statements[0], "CREATE INDEX CONCURRENTLY")

	_, err = run(t, "schema", "check", "--config", config, "-o", "yaml")
	require.ErrorContains(t, err, "neither text nor json")
}
