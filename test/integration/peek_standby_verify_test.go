//go:build verify

//verify:check publishing/relays

package integration

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	testdatabase "github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

func TestPeeksFindCommitsBesideASynchronousStandby(t *testing.T) {
	t.Parallel()
	primary := pgserver.StartForTest(t, pgserver.Options{NotDurable: true})
	f := newFleetOf(t, primary, settings.PresetQueue).deliveringExactlyOnce()
	standby, err := primary.StartStandby(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, standby.Remove(context.Background())) })
	testdatabase.RequireStandbys(t, primary, "standby")
	f.requirePeeks(f.startCountingLooks())
	f.requireOnceInOrder()
}
