package schema_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/outboxtest/database"
	"github.com/relayfleet/relayfleet/relay/outbox/schema"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// byShard has the defaults of a table that is claimed by shard.
var byShard = schema.Use{Order: sqlstore.Order{ByKey: true, Halt: true}, Retention: &sqlstore.Retention{}}

func TestApplyCreatesQueueTable(t *testing.T) {
	for name, use := range map[string]schema.Use{
		"defaults": byShard, "unordered and kept": {}, "a window": {Order: byKey.Order, Retention: &sqlstore.Retention{Window: time.Hour}},
	} {
		t.Run(name, func(t *testing.T) {
			d := database.NewEmpty(t, outbox.Table{Schema: "Shop 1", Name: `out"box`})
			d.Mapping, use.Preset = settings.PresetQueue.Mapping(), "Queue"
			checker := ownerChecker(t, d, use)
			_, report := apply(t, checker, false, d.Role)
			require.Empty(t, report.Findings)
			require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use)).Findings)
			shown, _ := apply(t, checker, false, "")
			require.Empty(t, shown)
		})
	}
}
