package tables

import (
	"os"
	"path/filepath"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const (
	// applicationLog has a row of history, with a column that no record carries.
	applicationLog = "CREATE TABLE outbox (" + eventColumns + ", key text, actor_user_id integer);" +
		"INSERT INTO outbox (key, payload, actor_user_id) VALUES ('k', 'old', 7)"
	asksForRetention = "so set retention.policy"
)

func (u *user) rowCount() int { return database.Query[int](u.t, u.db, "SELECT count(*) FROM outbox") }

func testRetentionHasNoDefaultForATableWithRows(u *user) {
	u.sql(applicationLog)
	u.configure("")
	const publish = " --existing-rows publish"
	for _, command := range append([]string{
		check, check + " --output json", apply + " --dry-run", apply + publish, apply + " --existing-rows skip", provision + publish,
		`relayfleet schema apply --database-url "$DATABASE_URL"`,
	}, waysToApply...) {
		said := u.refused(command)
		assert.Contains(u.t, said, asksForRetention, command)
		assert.Empty(u.t, statementLines(said), command)
	}

	u.configure(keepRows)
	u.run(provision + publish)
	u.run(drain)
	assert.Equal(u.t, []string{"k old"}, u.records())
	assert.Equal(u.t, 1, u.rowCount())
}

func testRetentionAndExistingRowsAreAskedAtOnce(u *user) {
	result := func(command string) string {
		u.refused(command + " --result result")
		text, err := os.ReadFile(filepath.Join(u.dir, "result"))
		require.NoError(u.t, err)
		return string(text)
	}
	u.sql(applicationLog)
	u.configure("")
	assert.Regexp(u.t, "(?s)--existing-rows.*"+asksForRetention, u.refused(drain+" --create"))
	assert.JSONEq(u.t, `{"step": "Table", "code": "StatusUnmapped", "details": ["retention"]}`, result(provision))
	assert.JSONEq(u.t, `{"step": "Table", "code": "ColumnsMissing", "details": ["retention"]}`, result(provision+" --existing-rows publish"))

	u.sql("ALTER TABLE outbox ADD processed boolean DEFAULT true")
	for _, command := range []string{apply, check} {
		assert.Regexp(u.t, "StatusUnmapped.*\n.*--existing-rows.*"+asksForRetention, u.refused(command))
	}
	assert.Contains(u.t, result(provision), `"code":"StatusUnmapped","details":["retention","status","candidate_processed"]`)
}

// A role that cannot see the rows must not take the table for an empty one.
func testRetentionIsAskedIfRowsAreHidden(u *user) {
	u.sql(applicationLog)
	asRole := `relayfleet schema check --database-url '` + u.roleURL + `'`
	for _, hiding := range []string{
		"GRANT USAGE ON SCHEMA public TO " + u.role,
		"GRANT ALL ON outbox TO " + u.role + "; ALTER TABLE outbox ENABLE ROW LEVEL SECURITY",
	} {
		u.sql(hiding)
		said := u.refused(asRole)
		assert.Contains(u.t, said, asksForRetention, hiding)
		assert.Empty(u.t, statementLines(said), hiding)
	}
	u.sql("TRUNCATE outbox; REVOKE ALL ON outbox FROM " + u.role)
	assert.NotContains(u.t, u.refused(asRole), asksForRetention)
}

// An empty table needs no answer, and neither does its repair once relays have served it.
func testRetentionKeepsItsDefaultElsewhere(u *user) {
	u.sql(applicationLog + "; TRUNCATE outbox")
	u.configure("")
	u.run(provision)
	u.run(drain)
	u.sql("INSERT INTO outbox (key, payload) VALUES ('k', 'new'); ALTER TABLE outbox DROP attempts")
	u.run(provision)
	u.run(drain)
	assert.Equal(u.t, []string{"k new"}, u.records())
	assert.Zero(u.t, u.rowCount())
}
