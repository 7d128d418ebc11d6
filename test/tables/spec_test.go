package tables

import (
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const suggestSpec = `relayfleet schema suggest --spec --config relay.yaml`

func testFieldsForTheSpec(u *user) {
	t := u.t
	// The keys sound like statuses, but relays must never write to that column.
	u.sql("CREATE TABLE outbox (" + eventColumns + `, aggregate_id text, published_at timestamptz);
		INSERT INTO outbox (aggregate_id, payload, published_at) VALUES ('published', 'private', now()), ('waiting', 'private', NULL)`)
	u.configure("delivery: ExactlyOnce")
	assert.Contains(t, u.refused(check), "relayfleet schema suggest")
	fields, said := u.run(suggestSpec)
	assert.Empty(t, said)
	assert.Regexp(t, `(?s)key: aggregate_id.*policy: Keep.*ownerURIFrom.*existingRows`, fields)
	assert.NotRegexp(t, `(?m)^  (table|tableRef|topic|database|kafka|delivery):`, fields)
	log := u.refused(provision)
	assert.Contains(t, log, "---\n"+fields+"---\n")
	assert.NotContains(t, log, "private")

	u.sql(`ALTER TABLE outbox ADD status text NOT NULL DEFAULT 'NEW'; UPDATE outbox SET status = 'SENT' WHERE published_at IS NOT NULL`)
	fields, _ = u.run(suggestSpec)
	assert.Contains(t, fields, "\n  delivery: AtLeastOnce")
	assert.NotContains(t, fields, "existingRows")

	u.sql("REVOKE SELECT ON outbox FROM CURRENT_USER")
	_, grants, isNamed := strings.Cut(u.refused(suggestSpec), "try again: ")
	require.True(t, isNamed)
	u.sql(grants)
	u.run(suggestSpec)

	u.configure("mapping: {columns: {key: [a, b]}}")
	assert.Regexp(t, `mapping.columns.key.*not a list.*write the one value`, u.refused(check))
}

func testStateWithDataIsNotPrinted(u *user) {
	u.sql("CREATE TABLE outbox (" + eventColumns + `, state text NOT NULL);
		INSERT INTO outbox (payload, state) VALUES ('{}', '{"card": "private"}')`)
	u.configure("")
	fields, _ := u.run(suggestSpec)
	assert.NotContains(u.t, fields, "private")
}

func testJobResultNamesTheObstacle(u *user) {
	result := func(flags string) string {
		assert.Contains(u.t, u.refused(provision+" --result result"+flags), "With the suggested fields: Relays will publish 1 existing row")
		text, _ := u.run("cat result")
		return text
	}
	u.sql(`CREATE TABLE outbox (id bigserial PRIMARY KEY, aggregate_id text, payload text NOT NULL, processed_at timestamptz);
		INSERT INTO outbox (aggregate_id, payload, processed_at) VALUES ('a', 'old', now()), ('a', 'waiting', NULL)`)
	// The Job could add everything that the second mapping lacks.
	for _, mapping := range []string{"", "mapping: {columns: {key: aggregate_id, eventID: id}}"} {
		u.configure(mapping)
		assert.Contains(u.t, result(""), `"code":"StatusUnmapped","details":["retention","status","candidate_processed_at"]`)
	}
	u.configure("mapping: {columns: {key: aggregate_id}}")
	assert.Contains(u.t, result(publishRows), `"code":"ColumnsMissing","details":["event_id"]`)
}

func testRetentionIsNotShortened(u *user) {
	u.sql("CREATE TABLE outbox (" + eventColumns + ", retries int); INSERT INTO outbox (payload) VALUES ('waiting')")
	for retention, want := range map[string]string{
		"{policy: Delete, sentSeconds: 604800}": `policy: Keep .* then keep them`,
		"{policy: Keep}":                        `policy: Keep .* then keep them`,
	} {
		u.configure("retention: " + retention)
		for _, command := range []string{suggestSpec, "relayfleet schema suggest --config relay.yaml"} {
			fields, _ := u.run(command)
			assert.Regexp(u.t, want, asOneLine(fields))
		}
	}
}

// asOneLine undoes the wrapping of a suggestion's comments.
func asOneLine(yaml string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(yaml, "#", "")), " ")
}

// requireNoSuggestion returns the log and the result of a Job that refuses the table.
func (u *user) requireNoSuggestion() (log, result string) {
	log = u.refused(provision + " --result result")
	assert.NotRegexp(u.t, "(?i)suggest|---", log)
	assert.NotContains(u.t, u.refused(check), "suggest")
	result, _ = u.run("cat result")
	return log, result
}

// The suggestion knows only the usual names, so its fields would unmap the topic.
func testNoSuggestionAfterARename(u *user) {
	u.configure("")
	u.requirePublished("")
	u.sql("ALTER TABLE outbox RENAME topic TO stream")
	log, result := u.requireNoSuggestion()
	assert.Contains(u.t, log, "set mapping.columns.topic to the right column")
	assert.Contains(u.t, result, `"code":"ColumnsMissing","details":["served","recordUnmapped","topic","candidate_stream"]`)
	assert.NotContains(u.t, u.refused(apply), "suggest")
	assert.NotContains(u.t, u.refused(check+" -o json"), `"served"`)
	fields, _ := u.run(suggestSpec)
	assert.Contains(u.t, fields, "Copy these fields")

	u.sql("ALTER TABLE outbox RENAME stream TO topic")
	u.configure(inRows)
	assert.Contains(u.t, u.refused(provision), "Copy these fields", "another preset needs a whole mapping")
	assert.Contains(u.t, u.refused(check), "relayfleet schema suggest")
}

func testNoSuggestionAfterAStrip(u *user) {
	u.configure("")
	u.requirePublished("")
	u.sql(stripState + "; INSERT INTO outbox (payload) VALUES ('1')")
	log, result := u.requireNoSuggestion()
	assert.Contains(u.t, log, "provision.table.existingRows")
	assert.Contains(u.t, result, `"code":"StatusUnmapped","details":["served"]`)
	u.requirePublished(publishRows, "1")
}

func testNoSuggestionInRows(u *user) {
	u.configure(inRows)
	u.requirePublished("")
	u.sql("ALTER TABLE outbox RENAME headers TO extra")
	log, _ := u.requireNoSuggestion()
	assert.Contains(u.t, log, "set mapping.columns.headers to the right column")
}
