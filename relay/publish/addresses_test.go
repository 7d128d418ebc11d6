package publish_test

import (
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// The timeout of a request equals the deadline of a batch here, so a single wait would fail the
// test.
func TestSilentBootstrapServerDelaysNoBatch(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "relay", password))
	silent, first, second := testnet.NewFakeServer(t), testnet.NewFakeServer(t), testnet.NewFakeServer(t)
	first.Handle(testnet.Forward(cluster.ListenAddrs()[0]))
	second.Handle(func(net.Conn) {})
	state := publish.NewClusterState(fleetTopic, 0) // The producers share one comparison of the servers.
	start := func() {
		for range 5 {
			requirePublished(t, newProducer(t, []string{silent.Address(), first.Address(), second.Address()}, func(c *publish.Config) {
				c.Authentication, c.Cluster = plain(t, password), state
			}), numbered(10))
		}
	}
	start()
	require.Less(t, silent.Accepted(), int64(5), "producers begin with the server that worked last")
	first.Handle(testnet.Discard)
	second.Handle(testnet.Forward(cluster.ListenAddrs()[0]))
	start()
}

func TestSilentBootstrapServerIsLogged(t *testing.T) {
	t.Parallel()
	silent, lines := testnet.NewFakeServer(t), make(logLines, 100)
	p := newProducer(t, append(newCluster(t).ListenAddrs(), silent.Address()), func(c *publish.Config) {
		c.RequestTimeout, c.Log = time.Second, slog.New(slog.NewTextHandler(lines, nil))
	})
	_ = p.Probe(t.Context()) // A busy machine may miss the short timeout.
	for giveUp := time.After(timeout); ; {
		select {
		case line := <-lines:
			if strings.Contains(line, silent.Address()) {
				return
			}
		case <-giveUp:
			t.Fatal("the silent server is not named")
		}
	}
}

func TestMoreBootstrapServersAreAdvisedOnlyIfAnotherBrokerAnswers(t *testing.T) {
	t.Parallel()
	a, lines, state := newLinkedCluster(t, "a", 1), make(logLines, 100), publish.NewClusterState(fleetTopic, 0)
	address := testnet.NewProxy(t, a.direct[0])
	probe := func() error {
		return newProducer(t, []string{address.Address()}, func(c *publish.Config) {
			c.Cluster, c.Log = state, slog.New(slog.NewTextHandler(lines, nil))
		}).Probe(t.Context())
	}
	for range 2 { // Each outage has its warning.
		address.SetDown(false)
		require.NoError(t, probe())
		address.SetDown(true)
		a.links[0].SetDown(true)
		require.Error(t, probe())
		require.Empty(t, lines)

		a.links[0].SetDown(false)
		require.NoError(t, probe())
		require.NoError(t, probe())
		require.Len(t, lines, 1)
		require.Contains(t, <-lines, "list several brokers")
	}
}

type logLines chan string

func (l logLines) Write(p []byte) (int, error) {
	l <- string(p)
	return len(p), nil
}

func TestRefusedWorkerUsesAnOpenConnection(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "relay", password))
	withLogin := func(c *publish.Config) { c.Authentication = plain(t, password) }
	connected := newProducer(t, cluster.ListenAddrs(), withLogin)
	refused := newProducer(t, cluster.ListenAddrs(), withLogin, func(c *publish.Config) {
		c.Credentials, c.Log = connected.Credentials(), slog.New(slog.DiscardHandler)
	})
	requirePublished(t, connected, numbered(1))
	var logins atomic.Int64
	var isRestored atomic.Bool
	cluster.ControlKey(int16(kmsg.SASLAuthenticate), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		if isRestored.Load() {
			return nil, nil, false
		}
		logins.Add(1)
		const authenticationFailed = 58
		response := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		response.ErrorCode = authenticationFailed
		return response, nil, true
	})

	const batches = 20
	worker := publish.NewWorker(refused, []*publish.Producer{refused, connected})
	send := func() ([]event.Outcome, error) {
		return worker.Publish(t.Context(), numbered(10), event.NewDeadline(time.Now().Add(timeout)))
	}
	for range batches {
		outcomes, err := send()
		require.NoError(t, err)
		requireAll(t, event.Published, outcomes)
	}
	lenders, borrowers := &recordingJournal{}, &recordingJournal{}
	requirePublished(t, connected, lenders.of(numbered(1).Events))
	_, err := worker.Publish(t.Context(), borrowers.of(numbered(1).Events), event.NewDeadline(time.Now().Add(timeout)))
	require.NoError(t, err)
	require.NotEqual(t, lenders.writes[0].Producer.ID, borrowers.writes[0].Producer.ID, "both entries may be open at once")
	require.Less(t, logins.Load(), int64(batches), "a refused login is not tried for each batch")
	requireProblem(t, problem.AuthenticationFailed, connected.Credentials().Refresh(t.Context()))

	connected.Close()
	_, err = send()
	requireProblem(t, problem.AuthenticationFailed, err)
	isRestored.Store(true)
	require.NoError(t, refused.Credentials().Refresh(t.Context()))
}

func TestWorkerThatIsRefusedByAFurtherLeaderReportsNoOutage(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.NumBrokers(6), kfake.SeedTopics(24, "wide"), kfake.EnableSASL(), kfake.Superuser("PLAIN", "relay", password))
	withLogin := func(c *publish.Config) { c.Authentication, c.Log = plain(t, password), slog.New(slog.DiscardHandler) }
	own, prober := newProducer(t, cluster.ListenAddrs()[:1], to("wide"), withLogin), newProducer(t, cluster.ListenAddrs()[:1], to("wide"), withLogin)
	requirePublished(t, own, numbered(1))
	require.NoError(t, prober.Probe(t.Context()))
	cluster.ControlKey(int16(kmsg.SASLAuthenticate), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		response := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		response.ErrorCode = kerr.SaslAuthenticationFailed.Code
		return response, nil, true
	})
	worker := publish.NewWorker(own, []*publish.Producer{own, prober})
	_, err := worker.Publish(t.Context(), numbered(200), event.NewDeadline(time.Now().Add(timeout)))
	require.NoError(t, err)
	outcomes, err := worker.Publish(t.Context(), numbered(200), event.NewDeadline(time.Now().Add(timeout)))
	require.NoError(t, err)
	requireAll(t, event.Published, outcomes)
}
