package cmd

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/schema/suggest"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/docs"
)

func TestExistingTablesGuideEndsWithAValidFleet(t *testing.T) {
	blocks, err := docs.NamedBlocks("..")
	require.NoError(t, err)
	example := []byte(blocks["existing-tables/resource"].Code)
	require.NoError(t, validate(t, example))

	suggestion, err := suggest.Guess(suggest.Table{
		Table:      outbox.Table{Schema: "public", Name: "OutboxEvent"},
		UniqueKeys: [][]string{{"id"}},
		Columns: []*suggest.Column{
			{Name: "id", Type: "bigint", NotNull: true, Rising: true},
			{Name: "aggregate_id", Type: "text", NotNull: true},
			{Name: "payload", Type: "jsonb", NotNull: true},
			{Name: "created_at", Type: "timestamp with time zone", NotNull: true, Default: "now()"},
			{Name: "published_at", Type: "timestamp with time zone"},
		},
	}, "orders")
	require.NoError(t, err)

	var fleet, suggested, provision map[string]any
	require.NoError(t, yaml.UnmarshalStrict(example, &fleet))
	require.NoError(t, yaml.UnmarshalStrict([]byte(suggestion.Spec(settings.Settings{Topic: "orders"}, suggest.Output{})), &suggested))
	require.NoError(t, yaml.UnmarshalStrict([]byte(blocks["existing-tables/provision"].Code), &provision))
	require.NotEmpty(t, provision)
	fields := suggested["spec"].(map[string]any)
	require.Equal(t, []string{"mapping", "retention"}, slices.Sorted(maps.Keys(fields)))
	maps.Copy(fields, provision)
	maps.Copy(fleet["spec"].(map[string]any), fields)
	merged, err := yaml.Marshal(fleet)
	require.NoError(t, err)
	require.NoError(t, validate(t, merged))
}
