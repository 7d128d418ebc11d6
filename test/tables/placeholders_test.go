package tables

import (
	"errors"
	"regexp"
	"strings"

	"github.com/stretchr/testify/require"
)

// guideAnswers fills in the placeholders of the manual.
var guideAnswers = strings.NewReplacer(
	"YOUR FINISHED STATUSES", "'SENT', 'CANCELLED'", "YOUR ABANDONED STATUSES", "'FAILED'",
	"YOUR SENT STATUS", "'SENT'", "YOUR FAILED STATUS", "'FAILED'", "YOUR WAITING STATUS", "'PENDING'",
	"YOUR OLDEST UNSENT ID", "1001", "YOUR POINT IN TIME", "'2020-01-31 12:00Z'", "YOUR CONSUMER GROUP", "''",
	"YOUR STATUS", "'SENT'", "YOUR CONDITION", "true")

// pastedStatement matches up to a semicolon outside dollar quotes.
var pastedStatement = regexp.MustCompile(`(?s)(?:\$\w*\$.*?\$\w*\$|[^;])+;`)

// pasteBlock runs statements as psql does without ON_ERROR_STOP, and returns all their errors.
func (u *user) pasteBlock(block string) (all error) {
	for _, statement := range pastedStatement.FindAllString(block, -1) {
		_, err := u.db.Exec(u.t.Context(), statement)
		all = errors.Join(all, err)
	}
	return all
}

// requireUnanswered checks that a block fails as it stands, and leaves no trigger or mark behind.
func (u *user) requireUnanswered(block string) {
	const objects = `SELECT tgname::text FROM pg_trigger UNION ALL
		SELECT attname::text FROM pg_attribute WHERE attname IN ('relay_sent_at', 'relay_status', 'published_at', 'status') ORDER BY 1`
	before := u.column(objects)
	require.ErrorContains(u.t, u.pasteBlock(block), "syntax error", block)
	require.Equal(u.t, before, u.column(objects))
}

// answerBlock runs a block of the manual first unedited, and then with its placeholders filled in.
func (u *user) answerBlock(block string) {
	u.requireUnanswered(block)
	require.NoError(u.t, u.pasteBlock(guideAnswers.Replace(block)))
}

func testBusinessColumnOnAServedTable(u *user) {
	u.configure("")
	u.requirePublished("")
	u.sql("ALTER TABLE outbox ADD published_at timestamptz; INSERT INTO outbox (payload, published_at) VALUES ('1', now())")
	said := u.refused(check)
	require.Contains(u.t, said, "--existing-rows publish")
	require.NotRegexp(u.t, "UPDATE |--existing-rows skip|map such a column", said)
	u.requirePublished(publishRows, "1")
}

func testDueTimeAndMark(u *user) {
	u.sql(`CREATE TABLE outbox (id serial PRIMARY KEY, payload text, available_at timestamptz NOT NULL DEFAULT now(), processed_at timestamptz);
		INSERT INTO outbox (payload, processed_at) VALUES ('1', now() - interval '1 day'), ('2', '0001-01-01')`)
	u.suggest("--topic", "orders")
	require.NotRegexp(u.t, "ALTER TABLE .* UPDATE ", u.file(), "the lock would block inserts during the UPDATE")
	u.runOfferedSQL("processed_at > '1971-01-01'", "--topic", "orders")
	u.requirePublished("", "2")
}

// filledMarks are definitions with which sent_at marks every new row.
var filledMarks = []string{
	"timestamptz NOT NULL DEFAULT now()", "timestamp DEFAULT now()", "boolean GENERATED ALWAYS AS (id > 0) STORED", "boolean NOT NULL DEFAULT true",
}

func testFilledMark(u *user, definition string) {
	u.sql(`CREATE TABLE outbox (id bigserial PRIMARY KEY, event_id uuid NOT NULL DEFAULT gen_random_uuid(), key text, payload text,
		sent_at ` + definition + `); INSERT INTO outbox (payload) VALUES ('sent'), ('waiting')`)
	u.configure(keepRows)
	printedFix := func() string {
		return regexp.MustCompile(`(?s)DO \$.*?\$;`).FindString(u.refused(apply + publishRows))
	}
	before, fix := u.column(definitions), printedFix()
	u.requireUnanswered(fix)
	require.Equal(u.t, before, u.column(definitions))

	// An UPDATE that fails, as after a timeout, leaves the table refused and new rows unmarked.
	require.ErrorContains(u.t, u.pasteBlock(strings.Replace(fix, "YOUR CONDITION", "id / 0 = 1", 1)), "division by zero")
	u.sql("INSERT INTO outbox (payload) VALUES ('meanwhile')")
	u.sql(strings.Replace(printedFix(), "YOUR CONDITION", "id = 2", 1))
	u.sql("INSERT INTO outbox (payload) VALUES ('later')")
	u.requirePublished("", "waiting", "meanwhile", "later")
}

// testPlaceholdersOfOtherGuides needs only the tables of the libraries and of Debezium.
func testPlaceholdersOfOtherGuides(u *user) {
	code := guideBlocks(u.t)
	u.sql(`CREATE SCHEMA eventuate;
		CREATE TABLE eventuate.message (creation_time, published) AS VALUES (1, 0), (1700000000000, 0);
		CREATE TABLE watermill_forwarder_topic (transaction_id, "offset") AS VALUES (1, 1), (1, 2);
		CREATE TABLE watermill_offsets_forwarder_topic (consumer_group, last_processed_transaction_id, offset_acked) AS VALUES ('', 1, 1);
		CREATE TABLE outboxevent (id) AS VALUES (1);
		CREATE TABLE outbox (status) AS VALUES ('READY')`)
	for _, c := range []struct{ block, query, want string }{
		{"libraries/eventuate-history", "SELECT creation_time::text FROM eventuate.message WHERE published = 1", "1"},
		{"libraries/watermill-history", `SELECT "offset"::text FROM watermill_forwarder_topic WHERE published_at IS NULL`, "2"},
		{"migration/debezium", "SELECT status FROM outboxevent", "SENT"},
		{"from-debezium/empty", "SELECT count(*)::text FROM outboxevent", "0"},
	} {
		u.answerBlock(code(c.block))
		require.Equal(u.t, []string{c.want}, u.column(c.query), c.block)
	}
	require.ErrorContains(u.t, u.pasteBlock(code("rows-to-shards/drop")), "unpublished events")
	u.sql("UPDATE outbox SET status = 'SENT';" + code("rows-to-shards/drop"))
}

// testUnfinishedMark chooses to publish the existing rows after a recipe's block has failed.
func testUnfinishedMark(u *user) {
	u.sql("CREATE TABLE outbox (" + eventColumns + `, key text);
		INSERT INTO outbox (id, payload) VALUES (1000, 'sent'), (1001, 'waiting'); ALTER SEQUENCE outbox_id_seq RESTART 2000`)
	u.configure("mapping: {columns: {sentAt: relay_sent_at}}\n" + deleteRows)
	block := strings.ReplaceAll(guideBlocks(u.t)("existing-tables/mark"), `"OutboxEvent"`, "outbox")
	u.requireUnanswered(block)
	for _, command := range []string{check, apply + publishRows, provision + publishRows, apply + " --existing-rows skip"} {
		said := u.refused(command)
		require.Regexp(u.t, "relay_new_sent_at .* finish that SQL; .* every row counts as waiting", said)
		require.NotRegexp(u.t, "ADD |suggest", said)
	}
	require.NoError(u.t, u.pasteBlock(guideAnswers.Replace(block)))
	u.requirePublished(publishRows, "waiting")

	// The unanswered SQL of MarkChanged leaves the same column, which must stop neither mapping.
	u.configure("mapping: {columns: {sentAt: done_at}}")
	u.sql("ALTER TABLE outbox ADD relay_new_sent_at timestamptz")
	require.Contains(u.t, u.refused(provision), "WAS_RIGHT")
	u.configure("mapping: {columns: {sentAt: relay_sent_at}}")
	u.sql("ALTER TABLE outbox DROP last_error; INSERT INTO outbox (payload) VALUES ('later')")
	u.requirePublished("", "waiting", "later")
}
