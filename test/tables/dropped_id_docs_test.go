package tables

import (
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

// A column that is added again is filled in the rows' physical order, and VACUUM frees earlier
// places for later events. A point at the oldest waiting event would then mark a newer one as sent.
func TestLostMarkIsRestoredUpToTheLowestWaitingValue(t *testing.T) {
	buildProgram(t)
	for column, restoreColumns := range map[string]string{
		"id":         guideBlocks(t)("tables/restore-id"),
		"created_at": guideBlocks(t)("tables/restore-id") + "ALTER TABLE outbox ADD created_at timestamptz DEFAULT clock_timestamp()",
	} {
		t.Run(column, func(t *testing.T) {
			u := newUser(t)
			u.serve(keepRows, "")
			u.sql("INSERT INTO outbox (payload) VALUES ('older')")
			u.sql("VACUUM (INDEX_CLEANUP ON) outbox")
			u.sql("INSERT INTO outbox (payload) VALUES ('newer')")
			u.sql(dropOtherColumns + dropMark + "ALTER TABLE outbox DROP id, DROP created_at")
			require.Contains(t, u.refused(apply), "Replace POINT with a condition that holds for no row that was waiting or FAILED.")
			u.sql(restoreColumns)
			require.Equal(t, "newer", database.Query[string](t, u.db, "SELECT payload FROM outbox ORDER BY "+column+" LIMIT 1"))

			said := u.refused(apply)
			require.Contains(t, said, `Replace POINT with the lowest "`+column+`" of all rows that were waiting or FAILED.`)
			point := database.Query[string](t, u.db, "SELECT min("+column+")::text FROM outbox WHERE payload IN ('older', 'newer')")
			u.sql(strings.ReplaceAll(restoreMarkSQL.FindString(said), "POINT", point))
			u.run(apply)
			u.run(drain)
			require.Subset(t, u.records(), []string{"k older", "k newer"})
		})
	}
}
