package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestChoiceThatTheJobRequiresAfterAMigrationIsDescribed(t *testing.T) {
	t.Parallel()
	for choice, note := range map[string]string{
		schema.PublishRows: "^Relays will publish 3 existing rows .* and then delete them",
		schema.SkipRows:    "^--existing-rows skip marks no row: .*\nRelays will publish 3 existing rows ",
	} {
		t.Run(choice, func(t *testing.T) {
			t.Parallel()
			d := newQueue(t)
			require.NoError(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard).Check(t.Context()))
			database.Exec(t, d.Owner, threeEvents+"ALTER TABLE outbox DROP sent_at, DROP failed_at, DROP next_attempt_at")
			owner, changes := ownerChecker(t, d, byShard), schema.Changes{Role: d.Role, ExistingRows: choice}
			require.True(t, checkAll(t, owner).NeedsChoiceOfRows())

			notes := requireApplied(t, owner, changes)
			require.Regexp(t, note, notes)
			require.NotContains(t, notes, "has no effect")
			require.Equal(t, 3, database.Query[int](t, d.Owner, "SELECT count(*) FROM outbox WHERE sent_at IS NULL"))
			require.Contains(t, requireApplied(t, owner, changes), "has no effect")
		})
	}
}
