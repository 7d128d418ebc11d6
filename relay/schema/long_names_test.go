package schema_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestPrintedTablesWithLongNamesShareNoObject(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, publicOutbox)
	use := schema.Use{Order: sqlstore.Order{ByKey: true, Halt: true}, Retention: &sqlstore.Retention{Window: time.Hour}}
	for preset, stem := range map[string]string{"Queue": strings.Repeat("q", 62), "Relayfleet": "r" + strings.Repeat("ä", 30), "Debezium": strings.Repeat("d", 54)} {
		for _, last := range []string{"1", "2"} {
			table := outbox.Table{Schema: "public", Name: stem + last}
			ddl, err := schema.Print(preset, table, d.Role, use)
			require.NoError(t, err)
			database.Exec(t, d.Owner, ddl)
			require.Empty(t, checkAll(t, schema.New(d.Open(t), table, settings.Preset(preset).Mapping(), use)).Findings, table.Name)
		}
	}
}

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
