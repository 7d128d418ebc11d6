//go:build verify

//verify:check upgrades/relays

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Relays of both versions wait as spares, so one relay has all shards at each step of the rollout,
// and a spare of either version takes over from a relay of the other.
func TestUpgradeFromPreviousVersionAndBackUnderLoad(t *testing.T) {
	t.Parallel()
	previous := buildPrevious(t)
	f := newFleet(t).deliveringExactlyOnce()
	f.useLongLease()
	require.NoError(t, f.Tables.Watch(t.Context()))
	f.consume()
	f.Binary = previous
	working := f.start()
	f.awaitEvenShares(working)
	stop := f.produceLightly()

	for _, next := range []string{binary, previous} {
		f.Binary = next
		spare := f.startSpare()
		f.awaitReceipts(30)
		require.Zero(t, spare.report().Rates.Published)
		working.stop()
		working = spare
		f.awaitEvenShares(working)
		f.awaitReceipts(30)
	}
	stop()
	f.requireOnceInOrder()
}
