//go:build verify

//verify:check publishing/relays

package integration

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

func TestBuildWithoutKubernetesHandsManifestsToTheCompleteProgram(t *testing.T) {
	t.Parallel()
	service.Need(t)
	small, err := relays.Build(t.Context(), t.TempDir(), relays.WithoutManager)
	require.NoError(t, err)
	complete, err := relays.Build(t.Context(), t.TempDir())
	require.NoError(t, err)
	require.NoError(t, os.Symlink(complete, filepath.Join(filepath.Dir(small), "relayfleet-manager")))
	require.Equal(t, "OutboxRelay shop/orders: valid\n", validateSample(t, small, "", 0))
	require.Equal(t, "relayfleet: OutboxRelay shop/orders: unknown field \"spec.lease\"\n", validateSample(t, small, "  lease: 5\n", 1))
}
