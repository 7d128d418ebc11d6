package suite

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/docs"
)

func TestSpecsOfTheGuidesAreAdmitted(t *testing.T) {
	t.Parallel()
	blocks, err := docs.NamedBlocks("../..")
	require.NoError(t, err)
	plain := unstructuredOf(t, newFixture(t).outbox())
	for _, name := range []string{
		"registry/spec", "registry/record-names", "cloudevents/spec", "traces/spec",
		"aws/spec", "azure/spec", "azure/event-hubs", "google/spec", "google/shared-ca", "policies/spec",
	} {
		written, fields := plain.DeepCopy(), map[string]any{}
		require.NoError(t, yaml.UnmarshalStrict([]byte(blocks[name].Code), &fields))
		require.NotEmpty(t, fields, name)
		maps.Copy(written.Object["spec"].(map[string]any), fields)
		var relay v1beta1.OutboxRelay
		require.NoError(t, yaml.UnmarshalStrict(must(yaml.Marshal(written)), &relay), name)
		require.NoError(t, admit(t.Context(), t, written), name)
		_, err := resources.RenderSettings(&relay)
		require.NoError(t, err, name)
	}
}

func TestSettingsFilesOfTheCloudGuidesAreValid(t *testing.T) {
	t.Parallel()
	blocks, err := docs.NamedBlocks("../..")
	require.NoError(t, err)
	for _, name := range []string{"azure/settings", "google/settings"} {
		parsed, err := settings.Parse([]byte(blocks[name].Code))
		require.NoError(t, err, name)
		require.NotNil(t, parsed.Database.Identity, name)
		require.NotEmpty(t, parsed.Fleet.Name, "%s: a relay without a name is refused after a change of topic", name)
	}
}
