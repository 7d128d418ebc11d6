package cmd

import (
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/schema/suggest"
	"github.com/relayfleet/relayfleet/test/docs"
)

func TestExistingTablesGuideShowsTheSuggestedResource(t *testing.T) {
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
	var shown, want v1alpha1.OutboxRelay
	require.NoError(t, yaml.UnmarshalStrict(example, &shown))
	require.NoError(t, yaml.UnmarshalStrict([]byte(suggestion.YAML(suggest.Output{Resource: true})), &want))

	// The guide tells the reader to set these fields.
	want.Namespace = shown.Namespace
	want.Spec.Provision, want.Spec.Scaling = shown.Spec.Provision, shown.Spec.Scaling
	want.Spec.Database, want.Spec.Kafka = shown.Spec.Database, shown.Spec.Kafka
	require.Equal(t, want, shown)
}
