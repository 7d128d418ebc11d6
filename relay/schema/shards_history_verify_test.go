//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestServedTableGoesOnWithExtraColumnsAndABacklog(t *testing.T) {
	t.Parallel()
	for name, serve := range effort.Only(map[string]func(*testing.T, database.Database){
		"by an idle relay": func(t *testing.T, d database.Database) {
			require.NoError(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard).Check(t.Context()))
		},
		"by a relay that records only batches": func(t *testing.T, d database.Database) {
			database.Exec(t, d.Owner, threeEvents)
			drain(t, d)
		},
		"by a relay that has recorded nothing": publishAfterIdleStart,
		"by an earlier version, then restored": func(t *testing.T, d database.Database) {
			database.Exec(t, d.Owner, "ALTER TABLE relayfleet_crashes DROP CONSTRAINT relayfleet_adoption")
		},
	}, "by a relay that records only batches", "by an earlier version, then restored") {
		t.Run(name, func(t *testing.T) {
			d := newQueue(t)
			database.Exec(t, d.Owner, "ALTER TABLE outbox ADD urgent boolean DEFAULT true, ADD status text DEFAULT 'COMPLETED'")
			serve(t, d)
			database.Exec(t, d.Owner, threeEvents)
			relay := schema.New(d.Open(t), d.Table, d.Mapping, byShard)
			require.Empty(t, checkAll(t, relay).Findings)
			require.Empty(t, requireApplied(t, ownerChecker(t, d, byShard), schema.Changes{}))
			require.NoError(t, relay.Check(t.Context()))
			require.Contains(t, requireApplied(t, ownerChecker(t, d, byShard), schema.Changes{ExistingRows: schema.SkipRows}), "has no effect")
			require.Zero(t, database.Query[int](t, d.Owner, "SELECT count(sent_at) FROM outbox"))
		})
	}
}
