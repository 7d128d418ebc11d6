package cloudnativepg

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/test/docs"
)

const (
	root   = "../.."
	recipe = root + "/config/examples/cloudnativepg-strimzi"
)

func TestGuideShowsTheFilesThatItApplies(t *testing.T) {
	var kustomization struct{ Resources []string }
	require.NoError(t, yaml.Unmarshal([]byte(recipeFile(t, "kustomization.yaml")), &kustomization))
	shown := []string{"database.yaml", "kafka.yaml", "fleet.yaml"}
	require.ElementsMatch(t, append(shown, "namespace.yaml"), kustomization.Resources)
	blocks := namedBlocks(t)
	for _, file := range shown {
		assert.Equal(t, recipeFile(t, file), blocks["cloudnativepg/"+file].Code, file)
	}
}

func TestRecipeFollowsTheChecklist(t *testing.T) {
	var checklist map[string]any
	require.NoError(t, yaml.Unmarshal([]byte(namedBlocks(t)["checklist/spec"].Code), &checklist))
	require.NotEmpty(t, checklist)
	var fleet struct{ Spec map[string]any }
	require.NoError(t, yaml.Unmarshal([]byte(recipeFile(t, "fleet.yaml")), &fleet))
	for field, want := range checklist {
		assert.Equal(t, want, fleet.Spec[field], field)
	}
}

func recipeFile(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(recipe, name))
	require.NoError(t, err)
	return string(data)
}

func namedBlocks(t *testing.T) map[string]docs.Block {
	t.Helper()
	blocks, err := docs.NamedBlocks(root)
	require.NoError(t, err)
	return blocks
}
