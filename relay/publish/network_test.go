package publish_test

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/test/kit/service"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func TestProducerRecoversFromBrokerOutage(t *testing.T) {
	port, err := service.FreePorts(1)
	require.NoError(t, err)
	data := t.TempDir()
	start := func() *kfake.Cluster { return newCluster(t, kfake.Ports(port), kfake.DataDir(data)) }
	servers := []string{(&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port}).String()}
	p := newProducer(t, servers, shortRetries)

	requireUnreachable := func() {
		outcomes, err := publishBatch(t, p, numbered(10))
		requireProblem(t, problem.Unreachable, err)
		requireAll(t, event.Unsent, outcomes)
		requireProblem(t, problem.Unreachable, p.Probe(t.Context()))
	}
	requireUnreachable()
	cluster := start()
	require.NoError(t, p.Probe(t.Context()))
	requirePublished(t, p, numbered(10))
	cluster.Close()
	// The first batch may have been on the dying connection.
	outcomes, err := publishBatch(t, p, numbered(10))
	requireProblem(t, problem.Unreachable, err)
	require.Equal(t, 10, count(outcomes, event.Unsent)+count(outcomes, event.Unknown))
	requireUnreachable()
	start()
	requirePublished(t, p, numbered(10))
}

// Without time for a retry, a request on the closed connection would fail the batch.
func TestConnectionThatTheBrokerHasClosedIsNoFailure(t *testing.T) {
	proxy, p := newProxiedProducer(t, func(c *publish.Config) { c.RetryFor = time.Nanosecond })
	for range 3 {
		requirePublished(t, p, numbered(10))
		proxy.CloseConnections()
		time.Sleep(50 * time.Millisecond)
	}
	requirePublished(t, p, numbered(10))
	accepted := proxy.Accepted()
	requirePublished(t, p, numbered(10))
	require.Equal(t, accepted, proxy.Accepted(), "open connections are kept")
}

func TestDeadlineHoldsOnFrozenConnection(t *testing.T) {
	t.Parallel()
	proxy, p := newProxiedProducer(t)
	requirePublished(t, p, numbered(1))

	release := proxy.HoldRequests()
	for _, name := range []string{"open connection", "new connection"} {
		deadline := time.Now().Add(400 * time.Millisecond)
		outcomes, err := p.Publish(t.Context(), numbered(500), event.NewDeadline(deadline))
		require.Zero(t, count(outcomes, event.Published), name)
		requireProblem(t, problem.Unreachable, err)
		require.WithinDuration(t, deadline, time.Now(), deadlineSlack, name)
	}
	release()
	requirePublished(t, p, numbered(10))
}

func TestSilentServer(t *testing.T) {
	t.Parallel()
	server := testnet.NewFakeServer(t)
	p := newProducer(t, []string{server.Address()})
	deadline := time.Now().Add(300 * time.Millisecond)
	outcomes, err := p.Publish(t.Context(), numbered(10), event.NewDeadline(deadline))
	require.WithinDuration(t, deadline, time.Now(), deadlineSlack)
	requireProblem(t, problem.Unreachable, err)
	requireAll(t, event.Unsent, outcomes)
}

func TestDeadlineHasPassed(t *testing.T) {
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs())
	produced := cluster.Fault(kfake.Fault{Keys: produceRequests, Observe: true, Count: -1})
	for name, deadline := range map[string]time.Time{
		"by both clocks":        time.Now().Add(-time.Second),
		"by the wall clock":     time.Now().Add(-time.Second).Round(0),
		"because it is not set": {},
	} {
		outcomes, err := p.Publish(t.Context(), numbered(3), event.NewDeadline(deadline))
		require.NoError(t, err, name)
		requireAll(t, event.Unsent, outcomes)
	}
	require.Zero(t, produced.Hits())
}
