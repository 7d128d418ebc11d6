package tables

import (
	"testing"

	"github.com/stretchr/testify/require"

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
