package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// Earlier versions cut a table's name to 54 bytes in the names of its indexes.
func TestIndexesWithTheNamesOfEarlierVersionsAreKnown(t *testing.T) {
	t.Parallel()
	d := database.NewPreset(t, "Queue", outbox.Table{Schema: "public", Name: strings.Repeat("q", 63)})
	earlier := d.Table.Name[:54] + "_"
	for _, suffix := range []string{"shards", "due", "delayed", "halted", "failed"} {
		database.Exec(t, d.Owner, "ALTER INDEX "+sqlstore.IndexName(d.Table, suffix)+" RENAME TO "+earlier+suffix)
	}
	checker := schema.New(d.Open(t), d.Table, d.Mapping, byShard)
	require.Empty(t, checkAll(t, checker).Findings)
	shown, _ := apply(t, ownerChecker(t, d, byShard), true, "")
	require.Empty(t, shown)

	database.Exec(t, d.Owner, "DROP INDEX "+earlier+"failed; CREATE INDEX "+earlier+"failed ON "+d.Table.SQL()+" (topic)")
	require.Equal(t, []problem.Code{problem.IndexDifferent}, schema.Codes(checkAll(t, checker).Findings, schema.Warning))
}
