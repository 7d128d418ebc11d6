package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

// truncatedTables names the tables that VACUUM may truncate, or whose TOAST tables it may.
func truncatedTables(t *testing.T, d database.Database) []string {
	t.Helper()
	return database.Query[[]string](t, d.Owner, `SELECT ARRAY(
		SELECT DISTINCT c.relname::text FROM pg_class AS c JOIN pg_class AS t ON t.oid IN (c.oid, c.reltoastrelid)
		WHERE c.relkind = 'r' AND c.relnamespace = 'public'::regnamespace AND c.relname NOT IN ('relayfleet_replay', 'relayfleet_destination')
		  AND ('vacuum_truncate=false' = ANY (t.reloptions)) IS NOT TRUE ORDER BY 1)`)
}

func TestNewTablesAreNotTruncated(t *testing.T) {
	t.Parallel()
	for _, preset := range append([]string{"Queue"}, presets...) {
		t.Run(preset, func(t *testing.T) {
			d := database.NewEmpty(t, outbox.Table{Schema: "public", Name: "outbox"})
			ddl, err := tablesql.Print(preset, d.Table, "", schema.Use{ExactlyOnce: preset == "Queue"})
			require.NoError(t, err)
			database.Exec(t, d.Owner, ddl)
			require.Empty(t, truncatedTables(t, d))
		})
	}
}
