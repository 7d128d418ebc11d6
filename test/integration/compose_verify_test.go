//go:build verify

//verify:check publishing/relays

package integration

import (
	"net"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// The database has no TLS, like the image's. The broker is embedded, because a second Kafka takes
// seconds to start.
func TestComposeRelayWaitsForDatabaseAndBroker(t *testing.T) {
	t.Parallel()
	needServers(t)
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true, WithoutTLS: true})
	l := newLaptopOn(t, server)
	require.NoError(t, server.Stop(t.Context()))
	port, err := service.FreePorts(1)
	require.NoError(t, err)
	relay, health := l.composeRelay(net.JoinHostPort(service.Loopback, strconv.Itoa(port)))
	relay.awaitLog(`"dependency":"database"`)
	health().requireExit(1, "database Unreachable")

	require.NoError(t, server.Resume(t.Context()))
	require.Eventually(t, func() bool { return l.value("to_regclass('outbox') IS NOT NULL") == "true" }, soon, often)
	health().requireExit(1, "broker Unreachable")

	late, err := kfake.NewCluster(kfake.Ports(port))
	require.NoError(t, err)
	defer late.Close()
	relay.awaitLog("relay ready")
	health().requireExit(0)

	require.NoError(t, server.Stop(t.Context()))
	require.Eventually(t, func() bool { p := health(); <-p.ended; return p.status == 1 }, soon, often, "an outage is not healthy")
}
