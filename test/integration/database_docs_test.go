package integration

import (
	"context"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// dba follows docs/operations/database.md on a server of its own.
type dba struct {
	*laptop
	server *pgserver.Server
	page   string
	// config is the settings file of relays, which log in as the role relay.
	config string
}

func TestRelayDoesWhatThePageForTheDBASays(t *testing.T) {
	t.Parallel()
	d := newDBA(t)
	d.checkSchema()
	d.checkObjects()
	relay := d.startRelay()
	d.checkIdleRelay()
	d.psql("CREATE EXTENSION pg_stat_statements; SELECT pg_stat_statements_reset()")
	release := d.holdSnapshotAndVacuumLocks()
	d.checkJournalInABacklog()
	d.checkJournalWithSingleEvents()
	release()
	d.checkVacuum()
	d.checkSpaceComesBack()
	d.checkDropOfAPartition()
	d.checkDeliberateError()
	d.checkStatements()
	d.checkProducerIDs(relay)
}

// newDBA makes the table as docs/guides/tables.md does. Its server can have no replication slot.
func newDBA(t *testing.T) *dba {
	t.Helper()
	needServers(t)
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true, Settings: map[string]string{
		"wal_level": "minimal", "max_wal_senders": "0", "max_replication_slots": "0",
		"shared_preload_libraries": "pg_stat_statements", "autovacuum_naptime": "10s",
	}})
	d := &dba{
		laptop: newLaptopOn(t, server), server: server,
		page: read(t, "../../docs/operations/database.md"), config: filepath.Join(t.TempDir(), "relay.yaml"),
	}
	require.NoError(t, server.CreateRole(t.Context(), "relay"))
	require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: d.topic, Partitions: partitions, Replicas: 1}))
	settings := "version: 2\nfleet: {namespace: shop, name: orders}\ntable: {schema: public, name: outbox}\ndelivery: ExactlyOnce\n" +
		"topic: " + d.topic + "\nkafka: {bootstrapServers: ['" + broker.Addresses()[0] + "']}\n"
	require.NoError(t, os.WriteFile(d.config, []byte(settings), 0o600))

	args := append(strings.Fields(guideBlock(t, "tables/print"))[1:], "--delivery", "ExactlyOnce")
	ddl, err := exec.CommandContext(t.Context(), binary, args...).Output()
	require.NoError(t, err)
	d.exec(string(ddl))
	return d
}

// psql returns what psql prints for the superuser, without the spaces at the ends of lines.
func (d *dba) psql(sql string) string {
	d.t.Helper()
	output, err := exec.CommandContext(d.t.Context(), "psql", "-X", "-P", "footer=off", "-c", sql, d.server.URL(d.topic, "postgres")).CombinedOutput()
	require.NoError(d.t, err, "%s", output)
	return regexp.MustCompile(`(?m) +$`).ReplaceAllString(strings.TrimRight(string(output), "\n"), "") + "\n"
}

func (d *dba) number(sql string) int {
	d.t.Helper()
	n, err := strconv.Atoi(d.value(sql))
	require.NoError(d.t, err)
	return n
}

// firstColumn returns the code spans in the first column of the page's table with this header.
func (d *dba) firstColumn(header string) (names []string) {
	d.t.Helper()
	_, table, found := strings.Cut(d.page, "\n| "+header+" |")
	require.True(d.t, found, header)
	table, _, _ = strings.Cut(table, "\n\n")
	for _, cell := range regexp.MustCompile("(?m)^\\| `([^|]+)` \\|").FindAllStringSubmatch(table, -1) {
		names = append(names, strings.Split(cell[1], "`, `")...)
	}
	require.NotEmpty(d.t, names, header)
	return names
}

// asRelay runs a command of the program with the relays' settings and login.
func (d *dba) asRelay(args ...string) *program {
	d.t.Helper()
	url, _, _ := strings.Cut(d.server.URL(d.topic, "relay"), "?")
	variables := []string{"POD_NAME=orders-relay-6d5f7c9b8-x2x7q", "RELAYFLEET_CONFIG=" + d.config, "RELAYFLEET_DATABASE_URL=" + url}
	return d.start(variables, append([]string{binary}, args...)...)
}

func (d *dba) startRelay() *program {
	d.t.Helper()
	relay := d.asRelay("relay", "--listen=", "--metrics-listen=")
	relay.awaitLog(`"msg":"relay ready"`)
	return relay
}

// publish commits events with distinct keys, and waits until the relay has deleted them.
func (d *dba) publish(events int) {
	d.t.Helper()
	d.exec("INSERT INTO outbox (key, payload) SELECT gen_random_uuid(), '{}' FROM generate_series(1, " + strconv.Itoa(events) + ")")
	require.Eventually(d.t, func() bool { return d.number("SELECT count(*) FROM outbox") == 0 }, soon, 5*time.Millisecond)
}

func (d *dba) checkSchema() {
	check := d.asRelay("schema", "check")
	check.requireExit(0)
	version := regexp.MustCompile(`PostgreSQL [^,]+`)
	assert.Equal(d.t, version.ReplaceAllString(guideBlock(d.t, "tables/check-output"), ""), version.ReplaceAllString(check.log(), ""))
	assert.Regexp(d.t, `autovacuum_naptime +\| 10s\n`, d.psql(guideBlock(d.t, "checklist/settings")))
}

func (d *dba) checkObjects() {
	const ours = "IN (SELECT oid FROM pg_namespace WHERE nspname IN ('public', 'relayfleet'))"
	objects := d.value("SELECT string_agg(name, ' ') FROM (SELECT relname FROM pg_class WHERE relkind <> 'i' AND relnamespace " + ours +
		" UNION ALL SELECT proname FROM pg_proc WHERE pronamespace " + ours + " UNION ALL SELECT tgname FROM pg_trigger) AS objects (name)")
	assert.ElementsMatch(d.t, d.firstColumn("object"), strings.Fields(objects))
	assert.Equal(d.t, 5, d.number("SELECT count(*) FROM pg_index WHERE indrelid = 'outbox'::regclass AND indpred IS NOT NULL AND indexrelid::regclass::text <> 'outbox_sent'"))
}

// checkIdleRelay allows spare connections, because closing them takes up to 20 s.
// TestWorkFollowsEventsNotTime waits for that.
func (d *dba) checkIdleRelay() {
	locks, wanted := guideBlock(d.t, "database/locks"), guideBlock(d.t, "database/locks-output")
	require.EventuallyWithT(d.t, func(t *assert.CollectT) { assert.Equal(t, wanted, d.psql(locks)) }, soon, often)
	withSpare := regexp.MustCompile(`(?m)[2-7]$`)
	assert.Equal(d.t, guideBlock(d.t, "database/connections-output"), withSpare.ReplaceAllString(d.psql(guideBlock(d.t, "database/connections")), "2"))
}

// holdSnapshotAndVacuumLocks keeps dead rows. Its lock conflicts with every table lock that is
// stronger than those of DML.
func (d *dba) holdSnapshotAndVacuumLocks() (release func()) {
	tx, err := d.owner.BeginTx(d.t.Context(), pgx.TxOptions{IsoLevel: pgx.RepeatableRead})
	require.NoError(d.t, err)
	release = func() { _ = tx.Rollback(context.Background()) }
	d.t.Cleanup(release)
	_, err = tx.Exec(d.t.Context(), "LOCK outbox, relayfleet.relayfleet_journal, relayfleet.relayfleet_crashes IN SHARE UPDATE EXCLUSIVE MODE; SELECT FROM outbox")
	require.NoError(d.t, err)
	return release
}

const (
	// Each update of a journal's row raises its generation by one.
	journalUpdates = "SELECT sum(generation) FROM relayfleet.relayfleet_journal"
	journalBytes   = "pg_relation_size('relayfleet.relayfleet_journal') + pg_indexes_size('relayfleet.relayfleet_journal')"
)

func (d *dba) checkJournalInABacklog() {
	const events, batchSize = 10_000, 1000
	d.publish(batchSize)
	before := d.number(journalUpdates)
	d.publish(events)
	updates := d.number(journalUpdates) - before
	assert.LessOrEqual(d.t, updates, 2*shards.Count*events/batchSize)
	assert.Equal(d.t, shards.Count, d.number("SELECT count(*) FROM relayfleet.relayfleet_journal"))
	assert.LessOrEqual(d.t, d.number("SELECT count(*) FROM relayfleet.relayfleet_crashes"), 2*shards.Count+1)
	assert.LessOrEqual(d.t, d.number("SELECT count(*) FROM pg_stat_activity WHERE usename = 'relay'"), 8)
}

func (d *dba) checkJournalWithSingleEvents() {
	const events = 40
	updatesBefore, bytesBefore := d.number(journalUpdates), d.number(journalBytes)
	for range events {
		d.publish(1)
	}
	updates, bytes := d.number(journalUpdates)-updatesBefore, d.number(journalBytes)-bytesBefore
	assert.InEpsilon(d.t, 2*events, updates, 0.1)
	// The table and its index grow by whole pages.
	assert.LessOrEqual(d.t, bytes, 250*updates+8*8192)
}

func (d *dba) checkVacuum() {
	assert.Regexp(d.t, `(?s)\n outbox .* kB\n relayfleet_journal .* kB\n`, d.psql(guideBlock(d.t, "database/vacuum")))
}

// checkSpaceComesBack rolls a backlog back, which leaves the same dead rows as publishing it. One
// row at the table's end dies after the first vacuum. A plain VACUUM skips the indexes when so few
// rows are dead, and then cannot truncate that row's page.
func (d *dba) checkSpaceComesBack() {
	const size, small = "SELECT pg_total_relation_size('outbox')", 200_000
	for _, block := range []string{"database/shrink", "database/rewrite"} {
		d.exec(`BEGIN; INSERT INTO outbox (key, payload) SELECT i, '{}' FROM generate_series(1, 10000) AS i;
			INSERT INTO outbox (payload) SELECT to_json(string_agg(md5(i::text), '')) FROM generate_series(1, 20000) AS i; ROLLBACK;
			INSERT INTO outbox (payload, failed_at) VALUES ('{}', now())`)
		d.exec("VACUUM outbox")
		d.exec("DELETE FROM outbox")
		require.Greater(d.t, d.number("SELECT pg_table_size('outbox')"), 7*small, "neither the table nor its TOAST table is truncated")
		require.Greater(d.t, d.number("SELECT pg_indexes_size('outbox')"), small, "VACUUM does not shrink the indexes")
		require.EventuallyWithT(d.t, func(t *assert.CollectT) { // A relay's statement can keep the last dead rows for a moment.
			psql := exec.CommandContext(d.t.Context(), "psql", "-X", "-v", "ON_ERROR_STOP=1", d.server.URL(d.topic, "postgres"))
			psql.Stdin = strings.NewReader(guideBlock(d.t, block))
			output, err := psql.CombinedOutput()
			require.NoError(t, err, "%s", output)
			assert.Less(t, d.number(size), small)
		}, soon, often, block)
		d.publish(1)
	}
}

// checkDropOfAPartition lets psql go on after an error, as it does by default.
func (d *dba) checkDropOfAPartition() {
	d.exec(`CREATE SCHEMA monthly;
		CREATE TABLE monthly.outbox (LIKE outbox INCLUDING DEFAULTS INCLUDING IDENTITY) PARTITION BY RANGE (created_at);
		CREATE TABLE monthly.outbox_2026_11 PARTITION OF monthly.outbox FOR VALUES FROM ('2026-11-01') TO ('2026-12-01');
		INSERT INTO monthly.outbox (created_at) VALUES ('2026-11-15')`)
	for _, row := range []struct {
		state          string
		partitionsLeft int
	}{{"attempts = NULL", 1}, {"failed_at = now()", 1}, {"failed_at = NULL, sent_at = now()", 0}} {
		d.exec("UPDATE monthly.outbox SET " + row.state)
		psql := exec.CommandContext(d.t.Context(), "psql", "-X", d.server.URL(d.topic, "postgres"))
		psql.Stdin = strings.NewReader("SET search_path = monthly;\n" + guideBlock(d.t, "database/drop-partition"))
		output, err := psql.CombinedOutput()
		require.NoError(d.t, err, "%s", output)
		require.Equal(d.t, row.partitionsLeft, d.number("SELECT count(*) FROM pg_class WHERE relname = 'outbox_2026_11'"), "%s: %s", row.state, output)
	}
	d.exec("DROP SCHEMA monthly CASCADE")
}

func (d *dba) checkDeliberateError() {
	d.exec("ALTER TABLE outbox ADD note text")
	d.publish(1)
	log := read(d.t, d.server.LogFile())
	assert.Contains(d.t, log, guideBlock(d.t, "database/error"))
	for _, line := range regexp.MustCompile(`relay@.* ERROR: .*`).FindAllString(log, -1) {
		assert.Regexp(d.t, "relayfleet rolls back on purpose|canceling statement", line) // A busy machine can cause timeouts.
	}
}

func (d *dba) checkStatements() {
	output := d.psql(guideBlock(d.t, "database/statements"))
	for _, name := range []string{"claim", "settle_sent", "journal_write", "guard", "version"} {
		assert.Contains(d.t, output, "\n "+name+" ")
	}
	statements := d.asRelay("schema", "statements")
	statements.requireExit(0)
	for _, name := range d.firstColumn("statement") {
		assert.Contains(d.t, statements.log(), "/* relayfleet:"+name+" */")
	}
}

// checkProducerIDs covers the section of docs/guides/brokers.md. A restart has new ids, and no id
// is transactional.
func (d *dba) checkProducerIDs(relay *program) {
	relay.terminate()
	relay.requireExit(0)
	d.startRelay()
	before := len(d.producerIDs())
	for range 2 {
		d.publish(2000)
	}
	ids := len(d.producerIDs()) - before
	assert.Positive(d.t, ids)
	assert.LessOrEqual(d.t, ids, 4)
}

func (d *dba) producerIDs() map[int64]bool {
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addresses()...), kgo.ConsumeTopics(d.topic))
	require.NoError(d.t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(d.t.Context(), soon)
	defer cancel()
	ids := map[int64]bool{}
	for left := d.records(); left > 0; {
		fetches := client.PollFetches(ctx)
		require.NoError(d.t, fetches.Err())
		for _, record := range fetches.Records() {
			require.False(d.t, record.Attrs.IsTransactional())
			ids[record.ProducerID] = true
			left--
		}
	}
	return ids
}

func TestPageForTheDBAListsEveryDeliberateError(t *testing.T) {
	t.Parallel()
	reasons := (&dba{laptop: &laptop{t: t}, page: read(t, "../../docs/operations/database.md")}).firstColumn("the reason begins with")
	inSQL, found := regexp.MustCompile(`'relayfleet rolls back on purpose: ([^,']+)`), map[string]bool{}
	for _, pattern := range []string{"../../relay/*/sql/*.sql", "../../relay/*/*/sql/*.sql", "../../relay/*/*/*/sql/*.sql"} {
		files, err := filepath.Glob(pattern)
		require.NoError(t, err)
		for _, file := range files {
			for _, match := range inSQL.FindAllStringSubmatch(read(t, file), -1) {
				found[match[1]] = true
			}
		}
	}
	require.ElementsMatch(t, reasons, slices.Collect(maps.Keys(found)))
}
