//go:build verify

//verify:check publishing/relays

package integration

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/destination"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestProtectedFleetPublishesWithoutTheTableOfDestinations(t *testing.T) {
	t.Parallel()
	f := newProtectedFleet(t)
	f.consume()
	r := f.start()
	f.produce(100)
	f.requireDelivered()
	r.await("the warnings", func(c report.Report) bool {
		return c.Ownership.CannotRecord && slices.Contains(c.Findings, problem.DestinationTableMissing)
	})
	f.Settings.Destination.Protect = new(false)
	unprotected := f.start()
	unprotected.awaitRunning()
	require.False(t, unprotected.report().Ownership.CannotRecord)
	unprotected.kill()
	require.NotContains(t, unprotected.log(), problem.DestinationTableMissing)

	f.applySchema()
	require.True(t, f.becomesTrue("SELECT count(*) = 1 FROM relayfleet_destination WHERE has_published", destination.ConfirmEvery+soon))
	r.await("no warning", func(c report.Report) bool { return !c.Ownership.CannotRecord })
}
