package schema_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// applyIndexes runs Apply, which must only build indexes. It returns their number, and the
// statements that Apply prints for dropping others.
func applyIndexes(t *testing.T, d database.Database, use schema.Use) (built int, drops []string) {
	t.Helper()
	_, err := ownerChecker(t, d, use).Apply(t.Context(), schema.Changes{
		Show: func(statement string) {
			if strings.Contains(statement, " INDEX ") {
				require.Contains(t, statement, "CREATE INDEX CONCURRENTLY")
				built++
			}
		},
		Note: func(sentence string) {
			drops = append(drops, regexp.MustCompile(`DROP INDEX CONCURRENTLY [^;]+;`).FindAllString(sentence, -1)...)
		},
	})
	require.NoError(t, err)
	return built, drops
}

// requireIndexesReplaced expects a warning, which Apply and the statements that it prints remove.
func requireIndexesReplaced(t *testing.T, d database.Database, use schema.Use, count int) {
	t.Helper()
	warnings := func() []problem.Code {
		return schema.Codes(checkAll(t, ownerChecker(t, d, use)).Findings, schema.Warning)
	}
	require.Contains(t, warnings(), problem.IndexDifferent, d.Mapping.Key)
	require.NotEmpty(t, find(checkAll(t, ownerChecker(t, d, use)), problem.IndexDifferent).Index)
	built, drops := applyIndexes(t, d, use)
	require.Equal(t, count, built, d.Mapping.Key)
	require.Len(t, drops, count, d.Mapping.Key)
	require.Subset(t, []problem.Code{problem.VirtualKey}, warnings(), d.Mapping.Key)
	built, again := applyIndexes(t, d, use)
	require.Zero(t, built)
	require.Equal(t, drops, again)
	noted := find(checkAll(t, ownerChecker(t, d, use)), problem.IndexOutdated)
	require.Equal(t, schema.Info, noted.Severity)
	require.Equal(t, drops, noted.Statements)
	for _, drop := range drops {
		database.Exec(t, d.Owner, drop)
	}
	require.Subset(t, []problem.Code{problem.VirtualKey}, warnings(), d.Mapping.Key)
}

func TestApplyBuildsTheIndexesOfAnotherKey(t *testing.T) {
	t.Parallel()
	const columns = `ALTER TABLE outbox ADD "Order ""id" uuid, ADD text bigint, ADD raw bytea`
	t.Run("by shard", func(t *testing.T) {
		d := newQueue(t)
		database.Exec(t, d.Owner, columns)
		keys := []string{`Order "id`, "", "text", "raw", "id", ""}
		if database.Query[bool](t, d.Owner, "SELECT current_setting('server_version_num')::int >= 180000") {
			database.Exec(t, d.Owner, `ALTER TABLE outbox ADD a text GENERATED ALWAYS AS (headers ->> 'a') VIRTUAL,
				ADD b text GENERATED ALWAYS AS (headers ->> 'b') VIRTUAL`)
			keys = append(keys, "a", "b")
		}
		for _, key := range keys {
			d.Mapping.Key = key
			requireIndexesReplaced(t, d, byShard, 4)
		}
	})
	t.Run("in rows", func(t *testing.T) {
		d, use := database.NewPreset(t, "Relayfleet", publicOutbox), schema.Use{Order: byShard.Order}
		database.Exec(t, d.Owner, columns)
		apply(t, ownerChecker(t, d, use), false, "")
		d.Mapping.Key = "text"
		requireIndexesReplaced(t, d, use, 2)
	})
}

func TestApplyLeavesAnIndexThatTheUserHasChanged(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, `ALTER TABLE outbox ADD customer text; DROP INDEX outbox_shards;
		CREATE INDEX outbox_shards ON outbox ((COALESCE(hashtextextended(key, 0), id) & 15), id)`+whereQueued)
	d.Mapping.Key = "customer"
	built, drops := applyIndexes(t, d, byShard)
	require.Equal(t, 3, built)
	require.NotContains(t, strings.Join(drops, " "), "outbox_shards")
	require.Equal(t, []problem.Code{problem.IndexDifferent}, schema.Codes(checkAll(t, ownerChecker(t, d, byShard)).Findings, schema.Warning))
}

func TestApplyBuildsTheIndexesOfAnotherOrderingMode(t *testing.T) {
	t.Parallel()
	d, wholeTable := database.NewEmpty(t, publicOutbox), byShard
	d.Mapping, wholeTable.Preset, wholeTable.Order.OrdersTable = settings.PresetQueue.Mapping(), "Queue", true
	_, created := apply(t, ownerChecker(t, d, wholeTable), false, d.Role)
	require.Empty(t, created.Findings)
	requireIndexesReplaced(t, d, byShard, 4)
	requireIndexesReplaced(t, d, wholeTable, 4)

	d.Mapping.Key = ""
	built, _ := applyIndexes(t, d, wholeTable)
	require.Zero(t, built, "these indexes do not depend on the key")
	requireIndexesReplaced(t, d, schema.Use{Retention: byShard.Retention}, 4)
}
