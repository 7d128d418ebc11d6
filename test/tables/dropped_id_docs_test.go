package tables

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// Alembic drops every column that the guide's model leaves out, and that includes id. The waiting
// events then get the ids of published ones, and must still be sent.
func TestGuideRestoresADroppedID(t *testing.T) {
	buildProgram(t)
	s := newServedSite(t, startServer(t, pgserver.Options{}))
	s.sql(`ALTER TABLE outbox DROP id, DROP topic, DROP headers, DROP created_at, DROP attempts,
		DROP next_attempt_at, DROP last_error, DROP failed_at, DROP sent_at`)
	const repair = `relayfleet schema apply --database-url "$DATABASE_URL" --delivery ExactlyOnce --own-schema --existing-rows publish`
	_, said, err := s.try(repair)
	require.Error(t, err)
	require.Contains(t, said, `the application must fill "id"`)

	s.sql(guideBlocks(t)("tables/restore-id"))
	s.run(repair)
	s.commit(5, 6)
	s.run(drainOnce)
	require.ElementsMatch(t, []string{"k 1", "k 2", "k 3", "k 4", "k 5", "k 6"}, s.records())
}

// A restored id numbers the rows by their places in the table. VACUUM frees earlier places for
// later events, so marking the rows below the id of the oldest waiting event would lose some.
func TestLostMarkIsNotRestoredByANewID(t *testing.T) {
	buildProgram(t)
	u := newUser(t)
	u.serve(keepRows, "")
	published := u.records()
	u.sql("INSERT INTO outbox (payload) VALUES ('older')")
	u.sql("VACUUM (INDEX_CLEANUP ON) outbox")
	u.sql("INSERT INTO outbox (payload) VALUES ('newer')")
	u.sql(dropOtherColumns + dropMark + "ALTER TABLE outbox DROP created_at")
	require.Contains(t, u.refused(apply), `"id" < 'POINT'`, "the original id shows the order")
	u.sql("ALTER TABLE outbox DROP id")
	u.sql(guideBlocks(t)("tables/restore-id"))
	require.Equal(t, "newer", database.Query[string](t, u.db, "SELECT payload FROM outbox ORDER BY id LIMIT 1"))

	said := u.refused(apply)
	require.NotContains(t, said, "< 'POINT'")
	require.Contains(t, said, "An id that was added to existing rows does not show their order.")
	restore := regexp.MustCompile(`BEGIN; .* COMMIT;`).FindString(said)
	u.sql(strings.ReplaceAll(restore, "POINT", "payload NOT IN ('older', 'newer')"))
	u.run(apply)
	u.run(drain)
	require.ElementsMatch(t, append(published, "k older", "k newer"), u.records())
}
