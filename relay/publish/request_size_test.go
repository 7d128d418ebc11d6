package publish_test

import (
	"net"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func sharing(limits *publish.ClusterState) func(*publish.Config) {
	return func(c *publish.Config) { c.Cluster = limits }
}

func ordered(c *publish.Config) { c.Ordered = true }

// hangUpIf counts the produce requests on which the proxy closes the connection.
func hangUpIf(proxy *testnet.KafkaProxy, matches func(size int) bool) *atomic.Int64 {
	var hangUps atomic.Int64
	proxy.OnProduce(func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		if matches(len(request.Raw)) {
			hangUps.Add(1)
			return nil, net.ErrClosed
		}
		return forward()
	})
	return &hangUps
}

func ofOneKey(n, payloadBytes int) event.Batch {
	batch := numbered(n)
	for i := range batch.Events {
		batch.Events[i].Key, batch.Events[i].Payload = []byte("k"), noise(payloadBytes)
	}
	return batch
}

func TestRequestsShrinkToTheBrokersLimit(t *testing.T) {
	const limit = 100_000
	limits := publish.NewClusterState(fleetTopic, 0)
	proxy, p := newProxiedProducer(t, uncompressed, ordered, sharing(limits))
	hangUps := hangUpIf(proxy, func(size int) bool { return size > limit })
	batch := ofOneKey(300, 4000)
	batch.Events[100].Payload = noise(limit - 1000)
	requirePublished(t, p, batch)
	require.Equal(t, eventIDs(batch), ids(consume(t, []string{proxy.Address()}, fleetTopic)))
	size := limits.Snapshot().RequestSize
	require.InEpsilon(t, limit, size.Accepted, 0.07)
	require.Greater(t, size.Refused, limit)

	hangUps.Store(0)
	requirePublished(t, newProducer(t, []string{proxy.Address()}, uncompressed, sharing(limits)), ofOneKey(300, 4000))
	require.Zero(t, hangUps.Load(), "the other producers of the relay know the limit")
}

func TestRecordThatTheBrokerHangsUpOnFailsAlone(t *testing.T) {
	var limit atomic.Int64
	limit.Store(100_000)
	proxy, p := newProxiedProducer(t, uncompressed, ordered)
	hangUpIf(proxy, func(size int) bool { return int64(size) > limit.Load() })
	batch := ofOneKey(20, 1000)
	batch.Events[10].Payload, batch.Events[19].Key = noise(100_000), []byte("other")
	outcomes, err := publishBatch(t, p, batch)
	require.NoError(t, err)
	requireAll(t, event.Published, outcomes[:10])
	requireAll(t, event.PermanentError, outcomes[10:11])
	require.Contains(t, outcomes[10].Reason, "larger than the broker's request limit")
	requireAll(t, event.Unsent, outcomes[11:19])
	requireAll(t, event.Published, outcomes[19:])

	limit.Store(1 << 20) // A replay after the fix must not fail by the remembered limit.
	requirePublished(t, p, event.Batch{Events: batch.Events[10:19]})
	require.ElementsMatch(t, eventIDs(batch), ids(consume(t, []string{proxy.Address()}, fleetTopic)))
}

func TestOutageSetsNoRequestLimit(t *testing.T) {
	t.Parallel()
	for name, hangsUp := range map[string]func(request int64) bool{
		"for good":         func(int64) bool { return true },
		"once":             func(request int64) bool { return request == 1 },
		"twice, alternate": func(request int64) bool { return request == 1 || request == 3 },
		"ever more often":  func(request int64) bool { return request%2 == 1 || request > 6 },
	} {
		t.Run(name, func(t *testing.T) {
			limits := publish.NewClusterState(fleetTopic, 0)
			proxy, p := newProxiedProducer(t, uncompressed, shortRetries, sharing(limits))
			var requests atomic.Int64
			hangUpIf(proxy, func(int) bool { return hangsUp(requests.Add(1)) })
			outcomes, _ := publishBatch(t, p, ofOneKey(1, 50_000))
			require.Contains(t, []event.OutcomeKind{event.Published, event.Unknown}, outcomes[0].Kind)
			require.Zero(t, limits.Snapshot().RequestSize)
		})
	}
}
