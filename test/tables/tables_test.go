package tables

import (
	"cmp"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/controllers/admission"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// shape is a file of testdata. Its rows with the payload {"n":0} must not be published.
type shape struct {
	file, table, preset string
	// ownTopic is the topic that the rows name. Without it, --topic is given.
	ownTopic string
	// statements is how many the user is offered. They are run, and the table is suggested again.
	statements int
	// condition replaces their placeholder.
	condition string
	// edit is the one line that the user writes. asked: the file is refused without it.
	edit  string
	asked bool
	// key answers the question about the key.
	key string
	// hasFailed: the application has given up a row, so draining reports a FAILED event.
	hasFailed bool
	records   []string
}

var shapes = []shape{
	{file: "time_mark_pascal", table: "OutboxMessages", preset: "Queue", records: []string{`{"n": 1} Type=Placed`}},
	{file: "time_mark_camel", table: `"OutboxEvent"`, preset: "Queue", records: []string{`k {"n": 1} eventType=Placed`, `k {"n": 2} eventType=Paid`}},
	{file: "boolean_mark", table: "public.Outbox", preset: "Queue", records: []string{`k {"n": 1} eventType=Paid`}},
	{file: "abandoned", table: "outbox", preset: "Queue", hasFailed: true, records: []string{`k {"n": 1} v=2 message_type=placed`}},
	{file: "folded_names", table: "outbox", preset: "Queue", records: []string{`k {"n":1} a=b messagetype=EVENT correlationid=c1`}},
	{file: "epoch_mark", table: `no."a.b: ""#c"""`, preset: "Queue", statements: 2, condition: `"sent: at" > 0`, records: []string{`k {"n":1}`}},
	{
		file: "log", table: "log_orders", preset: "Queue", statements: 1,
		edit: "  headers: [{name: _uuid, column: uuid}]", records: []string{`{"n":1} a=b _uuid=u1`},
	},
	{
		file: "debezium", table: "outboxevent", preset: "Debezium", ownTopic: "outbox.event.order",
		records: []string{`k {"n":1} id=00000000-0000-4000-8000-000000000001 traceparent=00-aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa-bbbbbbbbbbbbbbbb-01`},
	},
	{file: "status_with_default", table: "outbox_messages", preset: "Relayfleet", ownTopic: "orders", records: []string{`k {"n":1} a=b`, `k {"n":2}`}},
	{
		file: "status_without_default", table: "outbox_record", preset: "Relayfleet",
		asked: true, edit: `  statuses: {ready: NEW, inProgress: "", sent: COMPLETED, failed: FAILED}`,
		records: []string{`k {"n":1} a=b record_type=Placed`, `k {"n":2} record_type=Paid`},
	},
	{
		file: "listeners", table: "event_publication", preset: "Relayfleet",
		asked: true, edit: "  filter: {column: listener_id, values: [broker]}", records: []string{`{"n":1} event_type=Placed`},
	},
	{file: "jobs", table: "jobs", key: `""`, preset: "Relayfleet", asked: true, edit: "  filter: {column: queue, values: [events]}", records: []string{`{"n": 1}`}},
	{file: "padded_status", table: "outbox", preset: "Relayfleet", records: []string{`3 {"n":1}`, `3 {"n":2}`}},
	{file: "local_due_time", table: "outbox", preset: "Relayfleet", statements: 1, records: []string{`{"n":1}`}},
	{file: "zero_time", table: "outbox", preset: "Queue", statements: 1, condition: "true", records: []string{`{"n":1}`}},
	{file: "flag_and_time", table: "tb_outbox", preset: "Relayfleet", records: []string{`{"n":1}`}},
	{file: "empty_partitioned", table: "events", preset: "Relayfleet", records: []string{`00000000-0000-4000-8000-000000000001 {"n":1}`}},
	{file: "visibility_queue", table: "q_orders", preset: "Relayfleet", statements: 2, condition: "false", key: `""`, records: []string{`{"n": 1} a=b`}},
	{file: "envelope", table: "bus.published", key: "Id", preset: "Relayfleet", ownTopic: "orders", statements: 2, records: []string{`901 {"n":1} msg-id=901`}},
	{file: "forwarded", table: "forward", preset: "Relayfleet", ownTopic: "orders", statements: 3, records: []string{`{"n":1} a=b`}},
	{
		file: "key_in_headers", table: "message", preset: "Relayfleet", ownTopic: "orders", statements: 2,
		records: []string{`k {"headers": {"PARTITION_ID": "k"}, "payload": "{\"n\":1}"} PARTITION_ID=k`},
	},
}

const (
	apply = `relayfleet schema apply --config relay.yaml --database-url "$DATABASE_URL"`
	drain = `exec relayfleet relay --config relay.yaml --database-url "$DATABASE_URL" --brokers "$BROKERS" --drain --listen 127.0.0.1:0 --metrics-listen ''`
)

func TestExistingTables(t *testing.T) {
	buildProgram(t)
	tests := map[string]func(*user){
		"binary envelope": testBinaryEnvelope, "table names": testTableNames, "resource": testResource, "large table": testLargeTable, "guide": testGuide,
		"publisher required": testPublisherRequired, "abbreviated boolean": testAbbreviatedBoolean, "harmless columns": testHarmlessColumns,
		"wider filter": testWiderFilter, "table variable": testTableVariable, "wake-up trigger": testWakeTrigger,
		"key is not invented": testKeyIsNotInvented, "other parts are not invented": testOtherPartsAreNotInvented,
		"lost mark": testLostMarkIsRestoredByTheUser, "other repairs": testOtherRepairsStayAutomatic,
		"fields for the spec": testFieldsForTheSpec, "state with data": testStateWithDataIsNotPrinted,
		"result names the obstacle": testJobResultNamesTheObstacle, "retention is not shortened": testRetentionIsNotShortened,
		"marking up to a point": testMarkingUpToAPoint, "only SELECT": testReaderPublishesNothing, "content type": testStatedContentType,
		"content type of bytes": testStatedContentTypeOfBytes,
		"empty keys":            testEmptyKeys, "long key": testLongKey, "comparison": testComparisonBeforeTheSwitch,
		"unmapped status": testUnmappedStatus, "unmapping a served status": testUnmappingAServedStatus,
		"comparison with a copy": testComparisonWithACopy,
		"business column":        testBusinessColumnOnAServedTable, "due time and mark": testDueTimeAndMark,
		"placeholders of other guides": testPlaceholdersOfOtherGuides, "unfinished mark": testUnfinishedMark,
		"no suggestion after a rename": testNoSuggestionAfterARename, "no suggestion after a strip": testNoSuggestionAfterAStrip,
		"no suggestion in rows":    testNoSuggestionInRows,
		"retention has no default": testRetentionHasNoDefaultForATableWithRows, "retention and existing rows": testRetentionAndExistingRowsAreAskedAtOnce,
		"retention with hidden rows": testRetentionIsAskedIfRowsAreHidden, "retention keeps its default": testRetentionKeepsItsDefaultElsewhere,
	}
	for _, columnType := range effort.EveryNth(4, []string{"bytea", "text", "json", "jsonb"}) {
		tests["recipes for "+columnType] = func(u *user) { testRecipesTakeAnyPayload(u, columnType) }
	}
	for _, definition := range effort.EveryNth(3, filledMarks) {
		tests["filled mark "+definition] = func(u *user) { testFilledMark(u, definition) }
	}
	for name, p := range oldPublishers {
		tests["back to "+name] = p.testGoingBack
	}
	for _, s := range effort.EveryNth(8, shapes) {
		tests[s.file] = s.test
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newUser(t))
		})
	}
}

// create returns the statements that the fixture leaves for later.
func (u *user) create(file string) string {
	text, err := os.ReadFile("testdata/" + file + ".sql")
	require.NoError(u.t, err)
	first, later, _ := strings.Cut(string(text), "-- after apply\n")
	u.sql(first)
	return later
}

func (s shape) test(u *user) {
	t := u.t
	u.topic = cmp.Or(s.ownTopic, u.topic)
	later := u.create(s.file)
	flags := []string{"--table", s.table}
	if s.ownTopic == "" {
		flags = append(flags, "--topic", "orders")
	}
	said := u.suggest(flags...)
	if s.statements > 0 {
		require.Equal(t, s.statements, u.runOfferedSQL(s.condition, flags...), u.file())
		said = u.suggest(flags...)
	}
	suggested := u.file()
	assert.Contains(t, suggested, "\nversion: 2\n")
	assert.Contains(t, suggested, "\n  preset: "+s.preset)
	assert.Contains(t, suggested, "policy: Keep")
	assert.NotContains(t, suggested, `"n":`, "payloads are not shown")
	assert.NotContains(t, suggested, database.Server(t).Password(database.Owner))
	asked := s.asked || s.key != ""
	assert.Equal(t, asked, strings.Contains(said, "ANSWER"), said)
	if asked {
		_, refusal, err := u.try(apply)
		require.Error(t, err)
		assert.Contains(t, refusal, "mapping.")
	}
	if s.edit != "" {
		u.edit(s.edit)
	}
	u.answerKey(s.key)
	answered := u.file()
	applied, _ := u.run(apply + decision(said))
	if !asked {
		_, preview, _ := strings.Cut(suggested, "# schema apply would run:\n")
		assert.Subset(t, statementLines(preview), statementLines(applied))
	}
	u.sql(later)
	_, log, err := u.try(drain)
	require.Equal(t, s.hasFailed, err != nil, log)
	assert.Equal(t, s.records, u.records(), suggested)

	u.suggest(flags...)
	u.answerKey(s.key)
	assert.Equal(t, columns(t, answered), columns(t, u.file()), "a table that is served keeps its columns")
}

// decision is the flag for schema apply if schema suggest has announced that it needs one.
func decision(said string) string {
	if strings.Contains(said, "needs --existing-rows") {
		return " --existing-rows publish"
	}
	return ""
}

func statementLines(text string) []string {
	return regexp.MustCompile(`\b(?:ALTER|CREATE) .*`).FindAllString(text, -1)
}

// columns returns the mapped columns of a settings file.
func columns(t *testing.T, file string) settings.Columns {
	t.Helper()
	var s settings.Settings
	require.NoError(t, yaml.UnmarshalStrict([]byte(file), &s))
	return s.Mapping.Columns
}

func testBinaryEnvelope(u *user) {
	t := u.t
	u.create("binary_envelope")
	assert.Contains(t, u.suggest("--table", "outgoing", "--topic", "orders"), "body seems to hold a binary envelope")
	assert.Contains(t, u.file(), `key: [owner_id, destination, attempts, id, ""]`)
	u.edit(`    key: ""`)
	_, refusal, err := u.try(apply)
	require.Error(t, err)
	assert.Contains(t, refusal, "mapping.columns.payload")
}

func testTableNames(u *user) {
	t := u.t
	u.create("time_mark_camel")
	u.create("envelope")
	for typed, want := range map[string]string{"outboxevent": "public.OutboxEvent", "outbox_events": "public.OutboxEvent", "Bus.Published": "bus.published"} {
		out, said, err := u.try(`relayfleet schema suggest --database-url "$DATABASE_URL" --table "$1"`, typed)
		require.Error(t, err)
		assert.Empty(t, out)
		assert.Contains(t, said, "Did you mean "+want+"?")
	}
	u.suggest("--table", "published")
	assert.Contains(t, u.file(), "table: {schema: bus, name: published}")
}

// testLargeTable has its only waiting row behind more history than a sample holds.
func testLargeTable(u *user) {
	t := u.t
	u.sql(`CREATE TABLE outbox (id serial PRIMARY KEY, status text NOT NULL, payload text);
		INSERT INTO outbox (status, payload) SELECT 'DONE', '{}' FROM generate_series(1, 5000);
		INSERT INTO outbox (status, payload) VALUES ('NEW', repeat('x', 1000000))`)
	u.suggest("--topic", "orders")
	assert.Contains(t, u.file(), `statuses: {ready: NEW, inProgress: "", sent: DONE, failed: ""}`)
	assert.Regexp(t, `1 of (\d{3}|1[0-5]\d\d) sampled rows`, u.file())
}

func testResource(u *user) {
	t := u.t
	for file, table := range map[string]string{"time_mark_camel": "OutboxEvent", "status_with_default": "outbox_messages", "debezium": "outboxevent", "padded_status": "outbox"} {
		u.create(file)
		u.suggest("--resource", "--table", table, "--topic", "orders", "--brokers", "kafka:9092")
		assert.Contains(t, u.file(), "apiVersion: outbox.relayfleet.io/v1beta1\nkind: OutboxRelay")
		valid, err := admission.Check(t.Context(), []byte(u.file()))
		require.NoError(t, err, u.file())
		assert.Len(t, valid, 1)
	}
}
