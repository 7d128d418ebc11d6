//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

func TestPrintedTablesWithLongNamesShareNoObject(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, publicOutbox)
	use := schema.Use{Order: sqlstore.Order{ByKey: true, Halt: true}, Retention: &sqlstore.Retention{Window: time.Hour}}
	for preset, stem := range map[string]string{"Queue": strings.Repeat("q", 62), "Relayfleet": "r" + strings.Repeat("ä", 30), "Debezium": strings.Repeat("d", 54)} {
		for _, last := range []string{"1", "2"} {
			table := outbox.Table{Schema: "public", Name: stem + last}
			ddl, err := tablesql.Print(preset, table, d.Role, use)
			require.NoError(t, err)
			database.Exec(t, d.Owner, ddl)
			require.Empty(t, checkAll(t, schema.New(d.Open(t), table, settings.Preset(preset).Mapping(), use)).Findings, table.Name)
		}
	}
}
