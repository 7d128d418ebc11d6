package tables

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// TestProceduresOfTheManual has its own server, because the role anon would exist for every test of
// a shared one.
func TestProceduresOfTheManual(t *testing.T) {
	buildProgram(t)
	server := startServer(t, pgserver.Options{})
	require.NoError(t, server.CreateRole(t.Context(), "anon"))
	for name, test := range map[string]func(site){
		"smallest settings": testSmallestSettings, "lost sentSeconds": testLostSentSeconds, "wider filter": testIndexesForAWiderFilter,
		"erasing a discarded event": testErasingADiscardedEvent, "open transaction": testOpenTransaction,
		"printed SQL that fails": testPrintedSQLThatFails, "restore with web roles": testRestoreWithWebRoles,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newSite(t, server))
		})
	}
}

// block returns a block of the manual, with the site's role in place of relay.
func (s site) block(name string) string {
	return strings.ReplaceAll(guideBlocks(s.t)(name), "--role relay", "--role "+s.database.Role)
}

// writeSettings writes the manual's smallest settings file, with further lines.
func (s site) writeSettings(lines string) {
	require.NoError(s.t, os.WriteFile(filepath.Join(s.dir, "relay.yaml"), []byte(s.block("tables/smallest-settings")+lines), 0o600))
}

// asRelay runs a command as the relays' role.
func (s site) asRelay(command string) {
	s.run("DATABASE_URL=$1; "+command, s.database.Server.URL(s.database.Name, s.database.Role))
}

// fixes returns the messages and statements of the findings with this code.
func (s site) fixes(check, code string) (messages, statements []string) {
	var report struct {
		Findings []struct {
			Code, Message string
			Statements    []string
		}
	}
	out, _ := s.run(strings.TrimSpace(check) + " -o json")
	require.NoError(s.t, json.Unmarshal([]byte(out), &report))
	for _, f := range report.Findings {
		if f.Code == code {
			messages, statements = append(messages, f.Message), append(statements, f.Statements...)
		}
	}
	return messages, statements
}

const (
	drainOrders   = drain + " --topic orders"
	checkWithFile = `relayfleet schema check --config relay.yaml --database-url "$DATABASE_URL"`
)

// testSmallestSettings follows the pages that need a settings file for a table that keeps its rows.
func testSmallestSettings(s site) {
	t, applyFile := s.t, strings.TrimSpace(s.block("tables/apply-smallest"))
	s.writeSettings("")
	s.run(applyFile)
	s.commit(1, 2)
	s.asRelay(drainOrders)

	require.Contains(t, s.refused(`relayfleet schema apply --database-url "$DATABASE_URL" --delivery ExactlyOnce`), "RetentionMissing")
	require.Contains(t, s.refused(drainOnce+" --create"), "no retention.policy")
	s.run(applyFile + " --delivery ExactlyOnce")
	s.commit(3, 4)
	s.asRelay(drainOrders + " --delivery ExactlyOnce")

	s.edit(strings.TrimSpace(s.block("move-kafka/keep")))
	s.run(applyFile)
	missing, _ := s.fixes(checkWithFile, "IndexMissing")
	require.Empty(t, missing)

	s.commit(5, 6)
	s.sql("ALTER TABLE outbox RENAME TO events")
	s.edit("table: {schema: public, name: events}")
	s.run(applyFile)
	s.asRelay(drainOrders)
	s.requirePublished(1, 6)
	require.Len(t, s.column("SELECT key FROM events"), 6)
}

func testLostSentSeconds(s site) {
	s.writeSettings("")
	s.edit(strings.TrimSpace(s.block("move-kafka/keep")))
	s.run(s.block("tables/apply-smallest"))
	s.commit(1, 1)
	s.asRelay(drainOrders)
	s.edit("retention: {policy: Delete}")
	s.commit(2, 2)
	s.asRelay(drainOrders)
	require.Equal(s.t, []string{"1"}, s.column("SELECT payload::text FROM outbox"))
}

func testIndexesForAWiderFilter(s site) {
	t, checkFilter := s.t, s.block("existing-tables/wider-filter")
	s.writeSettings("")
	s.run(apply)
	s.sql("ALTER TABLE outbox ADD target text; DROP INDEX outbox_shards, outbox_due, outbox_delayed, outbox_halted, outbox_failed")
	s.writeSettings(s.block("existing-tables/filter"))
	s.run(apply)
	s.sql("INSERT INTO outbox (key, payload, target) VALUES ('k', '1', 'kafka'), ('k', '2', 'audit'), ('k', '3', 'mail')")
	s.run(drainOrders)
	s.requirePublished(1, 1)

	s.edit("  filter: {column: target, values: [kafka, audit]}")
	s.run(apply)
	warnings, statements := s.fixes(checkFilter, "IndexDifferent")
	require.NotEmpty(t, warnings, "schema apply builds the indexes, so the recipe can be shorter")
	for _, statement := range statements {
		s.sql(statement)
	}
	s.run(drainOrders)
	s.requirePublished(1, 2)
	for _, warning := range warnings {
		s.sql("DROP INDEX CONCURRENTLY " + regexp.MustCompile(`"\w+"`).FindString(warning))
	}
	report, _ := s.run(checkFilter)
	require.NotContains(t, report, "Index")
}

func testErasingADiscardedEvent(s site) {
	t := s.t
	const repair = ` --config relay.yaml --database-url "$DATABASE_URL" --failed-before 2020-01-02T00:00:00Z --reason test --execute`
	s.writeSettings("")
	s.run(strings.TrimSpace(s.block("tables/apply-smallest")) + " --own-schema")
	s.sql("INSERT INTO outbox (key, payload, failed_at) VALUES ('k', '\"secret\"', '2020-01-01')")
	event := s.column("SELECT event_id::text FROM outbox")[0]
	s.asRelay("relayfleet failed replay" + repair)
	s.sql("UPDATE outbox SET failed_at = '2020-01-01'")

	_, said, err := s.try("DATABASE_URL=$1; relayfleet failed discard"+repair, s.database.Server.URL(s.database.Name, s.database.Role))
	require.Error(t, err)
	require.Contains(t, said, "grant it DELETE")
	s.sql("GRANT DELETE ON outbox TO " + s.database.Role)
	s.asRelay("relayfleet failed discard" + repair)

	s.sql(strings.ReplaceAll(s.block("failed/erase"), "EVENT_ID", event))
	require.Equal(t, []string{"replayed", "{}"}, s.column("SELECT coalesce(discarded_row::text, 'replayed') FROM relayfleet_replay ORDER BY replayed_at"))
	request := s.column("SELECT encode(replay, 'hex') FROM relayfleet_replay WHERE discarded_row IS NOT NULL")[0]
	results, _ := s.run(s.withPsql(`psql -XAt -v ON_ERROR_STOP=1 "$DATABASE_URL" <<<"$1"`), strings.ReplaceAll(s.block("failed/audit"), "REQUEST", request))
	require.Contains(t, results, "discarded|1")
}

// testOpenTransaction shows the FAQ's answer with one relay that runs throughout.
func testOpenTransaction(s site) {
	s.run(drainOnce + " --create")
	s.run(s.withPsql(relayOnce + ` & trap "kill $!; wait" EXIT
		query() { psql -XAtq "$DATABASE_URL" -c "$1"; }
		drained() { until [ "$(query 'SELECT count(*) FROM outbox')" = 0 ]; do sleep 0.1; done; }
		{
			echo "BEGIN; INSERT INTO outbox (key, payload) VALUES ('k', '2');"
			until [ "$(query 'SELECT is_called FROM outbox_id_seq')" = t ]; do sleep 0.1; done
			query "INSERT INTO outbox (key, payload) VALUES ('k', '1')"
			drained
			echo 'COMMIT;'
		} | psql -Xq "$DATABASE_URL"
		drained`))
	s.requirePublished(1, 2)
}

func (s site) withPsql(script string) string {
	return "PATH=" + s.database.Server.ClientPrograms() + ":$PATH; " + script
}

const openToAnon = "GRANT USAGE ON SCHEMA public TO anon; ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO anon"

func (s site) tablesOpenToAnon() []string {
	return s.column("SELECT DISTINCT relname::text FROM pg_class, aclexplode(relacl) WHERE grantee = 'anon'::regrole AND relkind = 'r'")
}

// testPrintedSQLThatFails lets the SQL fail after it has created the outbox: first because a name
// is taken, and then because the role is missing.
func testPrintedSQLThatFails(s site) {
	t, create := s.t, s.withPsql("OWNER_URI=$DATABASE_URL; "+s.block("quickstart/table"))
	s.sql(openToAnon + "; CREATE SCHEMA relayfleet; CREATE DOMAIN relayfleet.relayfleet_replay AS int")
	require.Contains(t, s.refused(create), "CREATE TABLE")
	s.sql("DROP DOMAIN relayfleet.relayfleet_replay")
	require.Contains(t, s.refused(strings.Replace(create, "--role "+s.database.Role, "", 1)), `role "relayfleet" does not exist`)

	s.run(create)
	require.Empty(t, s.tablesOpenToAnon())
	s.commit(1, 2)
	s.asRelay(drainOnce)
	s.requirePublished(1, 2)
}

func testRestoreWithWebRoles(original site) {
	t, restored := original.t, newSite(original.t, original.database.Server)
	original.run(drainOnce + " --create")
	original.sql("ALTER TABLE relayfleet.relayfleet_journal SET SCHEMA public; ALTER TABLE relayfleet.relayfleet_crashes SET SCHEMA public;" +
		"ALTER TABLE relayfleet.relayfleet_replay SET SCHEMA public; ALTER TABLE relayfleet.relayfleet_destination SET SCHEMA public")
	restored.sql(openToAnon)
	restored.run(restored.withPsql("COPY_URL=$DATABASE_URL DATABASE_URL=$1; "+restored.block("restore/dump")), original.url)
	require.Len(t, restored.tablesOpenToAnon(), 5)

	restored.writeSettings("delivery: ExactlyOnce")
	_, statements := restored.fixes(checkWithFile, "DefaultGrants")
	for _, statement := range statements {
		restored.sql(statement)
	}
	require.Empty(t, restored.tablesOpenToAnon())
}
