//go:build verify

//verify:check upgrades/relays

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/test/kit/releases"
)

// Each step adds a relay and stops one, as a rollout does. Relays of the previous version always
// have a share, and of this version's only one has.
func TestUpgradeFromAVersionWithoutSparesAndBackUnderLoad(t *testing.T) {
	t.Parallel()
	previous := buildVersion(t, releases.WithV1beta1)
	f := newFleet(t).deliveringExactlyOnce()
	f.useLongLease()
	require.NoError(t, f.Tables.Watch(t.Context()))
	f.consume()
	awaitWorking := func(relays ...*relay) {
		f.awaitEvenShares(relays...)
		f.awaitReceipts(30)
	}
	f.Binary = previous
	first, second := f.start(), f.start()
	f.awaitEvenShares(first, second)
	stop := f.produceLightly()

	f.Binary = binary
	solo := f.start()
	awaitWorking(first, second, solo)
	first.stop()
	awaitWorking(second, solo)
	spare := f.startSpare()
	awaitWorking(second, solo)
	second.stop()
	awaitWorking(solo)
	require.Zero(t, spare.report().Rates.Published)

	f.Binary = previous
	first = f.start()
	awaitWorking(first, solo)
	solo.stop()
	awaitWorking(first, spare)
	second = f.start()
	awaitWorking(first, second, spare)
	spare.stop()
	awaitWorking(first, second)
	require.Equal(t, shards.Count/2, second.ownedShards())
	stop()
	f.requireOnceInOrder()
}

// Relays of both versions wait as spares, so one relay has all shards at each step of the rollout,
// and a spare of either version takes over from a relay of the other.
func TestUpgradeFromAVersionWithSparesAndBackUnderLoad(t *testing.T) {
	t.Parallel()
	previous := buildVersion(t, releases.WithTableOrder)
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
