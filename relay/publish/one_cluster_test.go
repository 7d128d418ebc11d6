package publish_test

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/service"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// linkedCluster advertises a proxy for each broker. Broker i leads partition i of fleetTopic.
type linkedCluster struct {
	*kfake.Cluster
	links []*testnet.Proxy
	// direct are the addresses behind the links.
	direct []string
}

type advertisedListener struct {
	net.Listener
	address net.Addr
}

func (l advertisedListener) Addr() net.Addr { return l.address }

func newLinkedCluster(t *testing.T, id string, brokers int32) *linkedCluster {
	t.Helper()
	c := &linkedCluster{}
	listen := func(network, address string) (net.Listener, error) {
		socket, err := new(net.ListenConfig).Listen(t.Context(), network, address)
		require.NoError(t, err)
		link := testnet.NewProxy(t, socket.Addr().String())
		c.links, c.direct = append(c.links, link), append(c.direct, socket.Addr().String())
		advertised, err := net.ResolveTCPAddr(network, link.Address())
		return advertisedListener{socket, advertised}, err
	}
	c.Cluster = newCluster(t, kfake.ClusterID(id), kfake.NumBrokers(int(brokers)), kfake.ListenFn(listen))
	for partition := range int32(4) {
		require.NoError(t, c.MoveTopicPartition(fleetTopic, partition, partition%brokers))
	}
	return c
}

func (c *linkedCluster) records() (n int64) {
	for _, p := range c.PartitionInfos(fleetTopic) {
		n += p.HighWatermark
	}
	return n
}

// oneRelay returns a function that makes producers which share what they learn, as a relay's do.
func oneRelay(t *testing.T, servers []string, change ...func(*publish.Config)) (*publish.ClusterState, func() *publish.Producer) {
	t.Helper()
	state := publish.NewClusterState(fleetTopic, 0)
	change = append(change, func(c *publish.Config) { c.Cluster, c.Log = state, slog.New(slog.DiscardHandler) })
	return state, func() *publish.Producer { return newProducer(t, servers, change...) }
}

func requireTwoClusters(t *testing.T, err error, ofA, ofB string) {
	t.Helper()
	requireDetails(t, problem.BrokerFailed, []string{problem.DetailTwoClusters}, err)
	require.ErrorContains(t, err, ofA+` is in cluster "a"`)
	require.ErrorContains(t, err, ofB+` is in cluster "b"`)
}

// eventually repeats a check that passes until the second cluster has answered.
func eventually(t *testing.T, check func(context.Context) error) (err error) {
	t.Helper()
	require.Eventually(t, func() bool { err = check(t.Context()); return err != nil }, timeout, 10*time.Millisecond)
	return err
}

func requireNothingIsSent(t *testing.T, p *publish.Producer, ofA, ofB string) {
	t.Helper()
	for _, batchOf := range batchesByDelivery {
		outcomes, err := publishBatch(t, p, batchOf(numbered(20).Events))
		requireTwoClusters(t, err, ofA, ofB)
		requireAll(t, event.Unsent, outcomes)
	}
}

func TestBootstrapServersOfTwoClustersStopPublishing(t *testing.T) {
	t.Parallel()
	for name, latency := range map[string]time.Duration{"equally fast": 0, "the second is slow": 100 * time.Millisecond} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b := newLinkedCluster(t, "a", 1), newLinkedCluster(t, "b", 1)
			b.links[0].Delay(latency, 0)
			ofA, ofB, third := a.links[0].Address(), b.links[0].Address(), testnet.UnusedAddress(t)
			state, start := oneRelay(t, []string{third, ofB, ofA})
			requireTwoClusters(t, eventually(t, start().Probe), ofA, ofB)
			require.ElementsMatch(t, []wire.Answer{{Address: ofA, ClusterID: "a"}, {Address: ofB, ClusterID: "b"}}, state.Snapshot().Disagreeing)
			worker := start()
			requireNothingIsSent(t, worker, ofA, ofB)
			require.Zero(t, a.records()+b.records())

			b.links[0].Cut()
			requirePublished(t, worker, numbered(20))
			require.EqualValues(t, 20, a.records())
			require.False(t, state.Snapshot().IsDisputed)
		})
	}
}

func TestSessionThatABatchOpensComparesTheBootstrapServers(t *testing.T) {
	t.Parallel()
	a, b := newLinkedCluster(t, "a", 1), newLinkedCluster(t, "b", 1)
	state, start := oneRelay(t, []string{a.direct[0], b.direct[0]})
	worker := start()
	_, _ = publishBatch(t, worker, numbered(1)) // It does not wait for the other server.
	require.Eventually(t, func() bool { return state.Snapshot().IsDisputed }, deadlineSlack, 10*time.Millisecond)
	requireNothingIsSent(t, worker, a.direct[0], b.direct[0])
}

func TestSilentAddressDelaysNoComparison(t *testing.T) {
	t.Parallel()
	a, b, silent := newLinkedCluster(t, "a", 1), newLinkedCluster(t, "b", 1), testnet.NewFakeServer(t).Address()
	began := time.Now()
	require.NoError(t, newProducer(t, []string{silent, a.direct[0]}).Probe(t.Context()))
	requireTwoClusters(t, eventually(t, newProducer(t, []string{silent, a.direct[0], b.direct[0]}).Probe), a.direct[0], b.direct[0])
	require.Less(t, time.Since(began), deadlineSlack)
}

func TestLeaderInAnotherClusterStopsPublishing(t *testing.T) {
	t.Parallel()
	for _, ofFleet := range []string{fleetTopic, ""} {
		t.Run("fleet topic "+strconv.Quote(ofFleet), func(t *testing.T) {
			t.Parallel()
			a, b := newLinkedCluster(t, "a", 2), newLinkedCluster(t, "b", 1)
			ofA, ofB := a.links[0].Address(), a.links[1].Address()
			require.NoError(t, a.links[1].SetUpstream(b.direct[0]))
			_, start := oneRelay(t, []string{ofA}, to(ofFleet))
			worker, batch := start(), event.Batch{Events: inTopic(fleetTopic, numbered(20).Events)}
			outcomes, err := publishBatch(t, worker, batch)
			requireTwoClusters(t, err, ofA, ofB)
			require.ErrorContains(t, err, ofA+" advertises "+ofB)
			requireAll(t, event.Unsent, outcomes)
			requireTwoClusters(t, start().Probe(t.Context()), ofA, ofB)

			for range 30 { // The result must not depend on which broker sarama picks at random.
				reader, err := publish.NewReader(publish.Config{Kafka: settings.Kafka{BootstrapServers: []string{ofA}}, RequestTimeout: timeout})
				require.NoError(t, err)
				_, err = reader.Newest(t.Context(), fleetTopic, 1, 1)
				reader.Close()
				requireTwoClusters(t, err, ofA, ofB)
			}

			require.NoError(t, a.links[1].SetUpstream(a.direct[1]))
			requirePublished(t, worker, batch)
			require.Zero(t, b.records())
		})
	}
}

func TestBrokerWithoutAClusterIDIsNoMismatch(t *testing.T) {
	t.Parallel()
	a, nameless := newLinkedCluster(t, "a", 2), newLinkedCluster(t, "", 1)
	require.NoError(t, newProducer(t, []string{a.direct[0], nameless.direct[0]}).Probe(t.Context()))
	require.NoError(t, a.links[1].SetUpstream(nameless.direct[0]))
	require.NoError(t, newProducer(t, a.direct[:1]).Probe(t.Context()))
}

// The brokers of the first cluster stay up, as after a change in DNS.
func TestAllProducersFollowAMoveAtTheSameAddress(t *testing.T) {
	t.Parallel()
	a, b := newLinkedCluster(t, "a", 1), newLinkedCluster(t, "b", 1)
	address := testnet.NewFakeServer(t)
	address.Handle(testnet.Forward(a.direct[0]))
	_, start := oneRelay(t, []string{address.Address()})
	connected, events := start(), numbered(20).Events
	requirePublished(t, connected, numbered(1))
	open := &recordingJournal{writeErr: context.Canceled}
	_, _ = publishBatch(t, connected, open.of(events))
	requirePublished(t, connected, numbered(1))

	address.Handle(testnet.Forward(b.direct[0]))
	repeat := &recordingJournal{repeat: &open.writes[0].Entry}
	_, err := publishBatch(t, start(), repeat.of(events))
	require.NoError(t, err)
	require.NotEmpty(t, repeat.end.Doubts, "the first cluster may have the entry's events")
	require.Empty(t, repeat.end.Parts)
	requirePublished(t, connected, numbered(20))
	require.EqualValues(t, 2, a.records())
	require.EqualValues(t, 20, b.records())
}

func TestLearntBrokersStandInForTheBootstrapServers(t *testing.T) {
	t.Parallel()
	a, b := newLinkedCluster(t, "a", 2), newLinkedCluster(t, "b", 1)
	address := testnet.NewProxy(t, a.direct[0])
	_, start := oneRelay(t, []string{address.Address()})
	requirePublished(t, start(), numbered(20))
	address.Cut()
	require.NoError(t, start().Probe(t.Context()))
	requireProblem(t, problem.Unreachable, newProducer(t, []string{address.Address()}).Probe(t.Context()))

	require.NoError(t, address.Restore())
	address.Freeze()
	requirePublished(t, start(), numbered(20)) // One timeout would use up the deadline.

	require.NoError(t, address.Restore())
	require.NoError(t, address.SetUpstream(b.direct[0]))
	require.Eventually(t, func() bool {
		requirePublished(t, start(), numbered(1))
		return b.records() > 0
	}, timeout, time.Millisecond, "the bootstrap server comes first")
}

func TestLearntAddressOfAnotherClusterIsNotUsed(t *testing.T) {
	t.Parallel()
	a, b := newLinkedCluster(t, "a", 3), newLinkedCluster(t, "b", 1)
	for partition := range int32(4) {
		require.NoError(t, a.MoveTopicPartition(fleetTopic, partition, 2))
	}
	_, start := oneRelay(t, []string{a.links[0].Address()})
	requirePublished(t, start(), numbered(1))
	a.links[0].Cut()
	require.NoError(t, a.links[1].SetUpstream(b.direct[0]))
	for range 5 {
		requirePublished(t, start(), numbered(1))
	}
	a.links[2].Cut()
	outcomes, err := publishBatch(t, start(), numbered(1))
	requireProblem(t, problem.Unreachable, err)
	requireAll(t, event.Unsent, outcomes)
	require.Zero(t, b.records())
}

func TestRefusalOfABootstrapServerIsAnAnswer(t *testing.T) {
	t.Parallel()
	ca := newAuthority(t)
	secured := func(certificates *tls.Config, password string) []kfake.Opt {
		return []kfake.Opt{kfake.TLS(certificates), kfake.EnableSASL(), kfake.Superuser("PLAIN", "relay", password)}
	}
	request := authority.Request{CommonName: "broker", Hosts: []string{service.Loopback}}
	trusted, untrusted := testnet.ServerTLS(t, ca, request), testnet.ServerTLS(t, newAuthority(t), request)
	address, login := testnet.NewProxy(t, newCluster(t, secured(trusted, password)...).ListenAddrs()[0]), plain(t, password)
	_, start := oneRelay(t, []string{address.Address()}, func(c *publish.Config) {
		c.TLS, c.Authentication = &settings.TLS{CAFile: file(t, ca.PEM())}, login
	})
	requirePublished(t, start(), numbered(1))
	address.SetDown(true)
	requirePublished(t, start(), numbered(1)) // A new producer also tests its credentials.
	address.SetDown(false)

	refusing := newCluster(t, secured(trusted, password)...)
	refusing.ControlKey(int16(kmsg.SASLAuthenticate), func(r kmsg.Request) (kmsg.Response, error, bool) {
		refusing.KeepControl()
		response := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		response.ErrorCode = kerr.SaslAuthenticationFailed.Code
		return response, nil, true
	})
	for code, cluster := range map[problem.Code]*kfake.Cluster{
		problem.TLSFailed:            newCluster(t, secured(untrusted, password)...),
		problem.AuthenticationFailed: refusing,
		problem.Unreachable:          newCluster(t, secured(trusted, "another")...), // It hangs up.
	} {
		require.NoError(t, address.SetUpstream(cluster.ListenAddrs()[0]))
		requireProblem(t, code, eventually(t, func(ctx context.Context) error { return start().Probe(ctx) }))
	}
}
