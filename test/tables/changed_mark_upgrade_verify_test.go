//go:build verify

//verify:check upgrades/relays

package tables

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/releases"
)

// The previous version adds the new column without a question, and builds a second set of indexes.
func TestUpgradeWithTheIndexesOfTwoMappings(t *testing.T) {
	buildProgram(t)
	previous, err := relays.BuildCommit(t.Context(), t.TempDir(), releases.WithoutMarkCheck)
	require.NoError(t, err)
	u := newUser(t)
	u.serve(markedBySentAt, publishRows)
	u.configure("mapping: {columns: {sentAt: done_at}}") // It would refuse if rows were kept.
	u.run(`PATH="$1:$PATH"; `+apply, filepath.Dir(previous))
	u.configure(markedByDoneAt)
	u.sql("UPDATE outbox SET done_at = sent_at")
	requireTwoMappingsWork(u)
	requireChangeBackNeedsConfirming(u)
}
