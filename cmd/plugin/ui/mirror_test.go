package ui

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// A tunnel or a load balancer without a backend still accepts connections.
func TestCopyIsNotLiveWhileConnectionsAreClosedOrHang(t *testing.T) {
	plugintest.Need(t)
	for name, handler := range map[string]func(net.Conn){"closed": func(net.Conn) {}, "silent": testnet.Discard} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster, tunnel := startProxy(t, plugintest.Config), testnet.NewFakeServer(t)
			forward := testnet.Forward(cluster.Listener.Addr().String())
			tunnel.Handle(forward)
			cluster.URL = "https://" + tunnel.Address()
			cluster.logIn(t, "production", "first")
			l, err := newLogin(cluster.connect)
			require.NoError(t, err)
			m := mirrorFleets(t.Context(), l, plugintest.Namespace(t))
			await := func(want health, within time.Duration) {
				t.Helper()
				require.Eventually(t, func() bool { _, got := read[v1beta1.OutboxRelay](m); return got == want }, within, 50*time.Millisecond)
			}
			await(health{Loaded: true}, time.Minute)
			time.Sleep(1500 * time.Millisecond) // After a watch of under a second, client-go lists again, and that reports errors.

			tunnel.Handle(handler)
			cluster.CloseClientConnections()
			await(health{Loaded: true, Error: errNoAnswer.Error()}, 4*watchPatience)
			tunnel.Handle(forward)
			await(health{Loaded: true}, time.Minute)
		})
	}
}
