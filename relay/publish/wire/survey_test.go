package wire

import (
	"context"
	"net"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func TestNameOfTwoClustersIsNoticedWhenTheSecondAppears(t *testing.T) {
	if runtime.GOOS == "darwin" {
		t.Skip("this test needs a second loopback address, as on Linux")
	}
	start := func(id string) string {
		cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(id))
		require.NoError(t, err)
		t.Cleanup(cluster.Close)
		return cluster.ListenAddrs()[0]
	}
	_, port, _ := net.SplitHostPort(start("a"))
	c := newTestClient(t, "localhost:"+port)
	c.config.lookUp = func(context.Context, string) ([]string, error) { return []string{"127.0.0.2", "127.0.0.1"}, nil }
	c.dialer.lookUp = c.config.lookUp
	require.NoError(t, c.CompareServers(t.Context()))
	<-c.config.Cluster.surveyed

	testnet.NewProxyAt(t, "127.0.0.2:"+port, start("b"))
	c.config.Cluster.surveyedAt = time.Now().Add(-surveyEvery)
	var err error
	require.Eventually(t, func() bool { err = c.CompareServers(t.Context()); return err != nil }, 30*time.Second, 10*time.Millisecond)
	require.ErrorContains(t, err, "localhost:"+port+" (127.0.0.1:"+port+`) is in cluster "a"`)
	require.ErrorContains(t, err, "localhost:"+port+" (127.0.0.2:"+port+`) is in cluster "b"`)
}
