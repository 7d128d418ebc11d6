//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestLostListenConnectionIsReportedAndFallsBackToPolling(t *testing.T) {
	t.Parallel()
	f := newNotifiedFleet(t, settings.PresetRelayfleet)
	f.consume()
	r := f.start()
	r.awaitNotifications(problem.OK)
	f.exec("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND query LIKE '/* relayfleet:listen */%'")
	r.awaitNotifications(problem.NotHeard)
	for range 3 {
		f.commit()
	}
	require.Contains(t, r.log(), "notifications unavailable")
	r.awaitNotifications(problem.OK)
	f.commit()
	f.requireDelivered()
}
