package wire

import (
	"context"
	"net"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func newTestClient(t *testing.T, servers ...string) *Client {
	t.Helper()
	var background sync.WaitGroup
	c, err := newClient(Config{
		Kafka: settings.Kafka{BootstrapServers: servers}, ClientID: "test", RequestTimeout: time.Minute, ReplicationTimeout: time.Minute,
	}, &login{}, new(throttles), &background)
	require.NoError(t, err)
	t.Cleanup(func() { c.Close(); background.Wait() })
	c.SetDeadline(event.NewDeadline(time.Now().Add(time.Minute)))
	return c
}

func TestSilentAddressOfANameIsPassedOver(t *testing.T) {
	if runtime.GOOS == "darwin" {
		t.Skip("this test needs a second loopback address, as on Linux")
	}
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	defer cluster.Close()
	_, port, _ := net.SplitHostPort(cluster.ListenAddrs()[0])
	silent, err := net.Listen("tcp", "127.0.0.2:"+port) // The kernel accepts connections.
	require.NoError(t, err)
	defer silent.Close()

	c := newTestClient(t, "localhost:"+port)
	c.dialer.lookUp = func(context.Context, string) ([]string, error) { return []string{"127.0.0.2", "127.0.0.1"}, nil }
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	require.NoError(t, c.DiscoverBrokers(ctx))
}

// A broker that is not connected may be silent, or refuse the login.
func TestMetadataIsRefreshedOnAnOpenConnection(t *testing.T) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(3))
	require.NoError(t, err)
	defer cluster.Close()
	servers := cluster.ListenAddrs()
	c := newTestClient(t, servers[0])
	for range 20 {
		require.NoError(t, c.DiscoverBrokers(t.Context()))
	}
	require.Equal(t, map[string]int{servers[0]: 1}, c.dialer.dialCounts)

	c.dialer.history.TimedOut(servers[1], "")
	for range 20 {
		require.Equal(t, servers[1], c.shuffledBrokers()[2].Addr(), "a silent broker is asked last")
	}
}
