//go:build verify

package integration

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/relays"
)

// versionWithoutJournal claims by shard and knows no delivery ExactlyOnce.
const versionWithoutJournal = "ffe2a5c"

func TestDowngradeFromExactlyOnceLosesNothingAndKeepsTheOrder(t *testing.T) {
	t.Parallel()
	source := t.TempDir()
	build := exec.CommandContext(t.Context(), "bash", "-ec", `git -C ../.. archive "$1" | tar -x -C "$2"; go -C "$2" build -buildvcs=false "$3" -o bin/relayfleet .`,
		"build", versionWithoutJournal, source, relays.WithoutManager)
	output, err := build.CombinedOutput()
	require.NoError(t, err, "%s", output)
	switchDeliveryBothWays(t, filepath.Join(source, "bin", "relayfleet"))
}
