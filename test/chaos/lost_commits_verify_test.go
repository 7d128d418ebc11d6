//go:build verify

//verify:check faults/lost_commits

package chaos_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/chaos"
)

// An asynchronous failover loses commits whose events may already be published. Every surviving
// event must be published, and a claim from the old primary must not overwrite a new row with the
// same ID.
func TestAsyncFailoverLosesOnlyUnreplicatedCommits(t *testing.T) {
	system := start(t)
	var all []chaos.LostCommits
	for _, behind := range []time.Duration{0, 100 * time.Millisecond, time.Second, 5 * time.Second} {
		lost, err := system.LoseCommits(t.Context(), behind)
		require.NoError(t, err)
		all = append(all, lost...)
	}
	for _, fleet := range system.Fleets {
		verdict, err := system.Verdict(t.Context(), fleet)
		require.NoError(t, err)
		t.Logf("%s: %s", fleet.Name, verdict)
		commits, phantoms := 0, int64(0)
		for _, lost := range all {
			if lost.Fleet != fleet {
				continue
			}
			published, err := lost.Published(t.Context(), system)
			require.NoError(t, err)
			t.Logf("standby behind by %s: %d events lost with their commits, %d of them published", lost.Behind, lost.Events(), published)
			commits, phantoms = commits+lost.Events(), phantoms+published
		}
		require.Positive(t, commits)
		require.Equal(t, phantoms, verdict.Phantoms, "only lost commits may appear as phantoms")
		verdict.Phantoms = 0
		require.NoError(t, verdict.Err())
	}
}
