package publish_test

import (
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
)

// freePort returns a port that nobody listens on.
func freePort(tb testing.TB) int {
	tb.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(tb, err)
	defer listener.Close()
	return listener.Addr().(*net.TCPAddr).Port
}

func TestProducerRecoversFromBrokerOutage(t *testing.T) {
	port, data := freePort(t), t.TempDir()
	start := func() *kfake.Cluster { return newCluster(t, kfake.Ports(port), kfake.DataDir(data)) }
	servers := []string{(&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port}).String()}
	p := newProducer(t, servers, shortRetries)

	requireUnreachable := func() {
		outcomes, err := publishBatch(t, p, numbered(10))
		requireProblem(t, publish.Unreachable, err)
		requireAll(t, event.Unsent, outcomes)
		requireProblem(t, publish.Unreachable, p.Probe(t.Context()))
	}
	requireUnreachable()
	cluster := start()
	require.NoError(t, p.Probe(t.Context()))
	requirePublished(t, p, numbered(10))
	cluster.Close()
	// The first batch may have been on the dying connection.
	outcomes, err := publishBatch(t, p, numbered(10))
	requireProblem(t, publish.Unreachable, err)
	require.Equal(t, 10, count(outcomes, event.Unsent)+count(outcomes, event.Unknown))
	requireUnreachable()
	start()
	requirePublished(t, p, numbered(10))
}

func TestDeadlineHoldsOnFrozenConnection(t *testing.T) {
	cluster := newCluster(t)
	proxy := newProxy(t, cluster.ListenAddrs()[0])
	advertise(cluster, proxy)
	p := newProducer(t, []string{proxy.address})
	requirePublished(t, p, numbered(1))

	proxy.freeze()
	thaw := sync.OnceFunc(proxy.thaw)
	defer thaw()
	for name, send := range map[string]func(time.Time) error{
		"publish": func(deadline time.Time) error {
			outcomes, err := p.Publish(t.Context(), numbered(500), event.NewDeadline(deadline))
			require.Zero(t, count(outcomes, event.Published))
			return err
		},
		"publish again": func(deadline time.Time) error {
			outcomes, err := p.Publish(t.Context(), numbered(500), event.NewDeadline(deadline))
			require.Zero(t, count(outcomes, event.Published))
			return err
		},
	} {
		deadline := time.Now().Add(400 * time.Millisecond)
		requireProblem(t, publish.Unreachable, send(deadline))
		require.WithinDuration(t, deadline, time.Now(), deadlineSlack, name)
	}
	thaw()
	requirePublished(t, p, numbered(10))
}

func TestSilentServer(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	p := newProducer(t, []string{listener.Addr().String()})
	deadline := time.Now().Add(300 * time.Millisecond)
	outcomes, err := p.Publish(t.Context(), numbered(10), event.NewDeadline(deadline))
	require.WithinDuration(t, deadline, time.Now(), deadlineSlack)
	requireProblem(t, publish.Unreachable, err)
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
