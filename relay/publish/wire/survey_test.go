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

func addressOfCluster(t *testing.T, id string) string {
	t.Helper()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(id))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	return cluster.ListenAddrs()[0]
}

// ageSurveys acts as if the time between two health checks had passed.
func ageSurveys(c *Client) {
	k := c.config.Cluster
	k.surveyedAt = time.Now().Add(-surveyEvery)
	for server := range k.unanswered.Range {
		k.unanswered.Store(server, k.surveyedAt)
	}
}

func awaitMismatch(t *testing.T, c *Client) (err error) {
	t.Helper()
	require.Eventually(t, func() bool { err = c.CompareServers(t.Context()); return err != nil }, 15*time.Second, 10*time.Millisecond)
	return err
}

func TestServerThatHasAnsweredIsNotAskedAgain(t *testing.T) {
	a := addressOfCluster(t, "a")
	first, second := testnet.NewProxy(t, a), testnet.NewProxy(t, a)
	c := newTestClient(t, first.Address(), second.Address(), testnet.UnusedAddress(t))
	require.NoError(t, c.CompareServers(t.Context()))
	<-c.config.Cluster.surveyed

	ageSurveys(c)
	require.NoError(t, c.CompareServers(t.Context()))
	const pingsAndLogins = 4
	require.Never(t, func() bool { return first.Accepted()+second.Accepted() > pingsAndLogins }, 200*time.Millisecond, 10*time.Millisecond)
}

func TestServerThatWasDownIsComparedWhenItAnswers(t *testing.T) {
	late := testnet.NewProxy(t, addressOfCluster(t, "b"))
	c := newTestClient(t, addressOfCluster(t, "a"), late.Address())
	for range 2 { // The second time, its outage ends a dispute.
		late.SetDown(true)
		require.NoError(t, c.CompareServers(t.Context()))
		<-c.config.Cluster.surveyed

		late.SetDown(false)
		ageSurveys(c)
		require.ErrorContains(t, awaitMismatch(t, c), late.Address()+` is in cluster "b"`)
	}
}

func TestNameOfTwoClustersIsNoticedAtTheNextBootstrap(t *testing.T) {
	if runtime.GOOS == "darwin" {
		t.Skip("this test needs a second loopback address, as on Linux")
	}
	_, port, _ := net.SplitHostPort(addressOfCluster(t, "a"))
	c := newTestClient(t, "localhost:"+port)
	c.config.lookUp = func(context.Context, string) ([]string, error) { return []string{"127.0.0.2", "127.0.0.1"}, nil }
	c.dialer.lookUp = c.config.lookUp
	require.NoError(t, c.CompareServers(t.Context()))
	<-c.config.Cluster.surveyed

	testnet.NewProxyAt(t, "127.0.0.2:"+port, addressOfCluster(t, "b"))
	ageSurveys(c)
	require.NoError(t, c.bootstrap())
	err := awaitMismatch(t, c)
	require.ErrorContains(t, err, "localhost:"+port+" (127.0.0.1:"+port+`) is in cluster "a"`)
	require.ErrorContains(t, err, "localhost:"+port+" (127.0.0.2:"+port+`) is in cluster "b"`)
}
