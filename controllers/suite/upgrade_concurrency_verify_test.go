//go:build verify

//verify:check operator/api_server

package suite

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/relayfleet/relayfleet/controllers/manager"
	"github.com/relayfleet/relayfleet/test/kit/effort"
)

// Order and concurrency survive a restart. A fleet that does not start occupies one place and keeps
// its previous relays.
func TestUpgradeConcurrencyIsLimited(t *testing.T) {
	t.Parallel()
	const places, broken = 3, "fleet-05"
	f := newFixture(t)
	polls := map[string]int{}
	seen := f.rollOut(func(d appsv1.Deployment) bool {
		if image(d.Spec) == "old" {
			return true
		}
		polls[d.Name]++ // A relay takes a while to start: long enough for too many to begin.
		return polls[d.Name] > 5 && d.Name != broken+"-relay"
	})
	count := effort.Pick(16, 40)
	names := f.createOldFleets(count)
	upgrade := func(o *manager.Options) { o.RelayImage, o.Upgrades = "new", places }
	stop := f.startOperator(upgrade)
	require.Eventually(t, func() bool { return len(f.running("new")) >= count*3/8 }, waitTimeout, waitInterval)
	stop()
	require.Less(t, len(f.running("new")), count-1, "it ended in the middle")
	f.startOperator(upgrade)
	require.Eventually(t, func() bool { return len(f.running("new")) == count-1 }, waitTimeout, waitInterval)

	atOnce, order := seen.concurrency()
	require.LessOrEqual(t, atOnce, places)
	require.Len(t, order, count, "each once")
	for i, name := range order { // Those that begin together are seen in any order.
		require.InDelta(t, slices.Index(names, strings.TrimSuffix(name, "-relay")), i, places, order)
	}
	require.EqualValues(t, 1, f.deploymentOf(broken).Status.ReadyReplicas)
}
