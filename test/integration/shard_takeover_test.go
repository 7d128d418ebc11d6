package integration

import (
	"net"
	"regexp"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// longLease outlasts every wait of a test. It also keeps a starved machine from causing duplicates.
const longLease = 10 * soon

func (f *fleet) useLongLease() { f.SetLease(longLease) }

// startVia starts a relay that reaches the broker only through proxy.
func (f *fleet) startVia(proxy *testnet.KafkaProxy) *relay {
	f.t.Helper()
	f.Settings.Kafka.BootstrapServers = []string{proxy.Address()}
	defer func() { f.Settings.Kafka.BootstrapServers = broker.Addresses() }()
	return f.start()
}

// ownedShards counts the relay's shard locks in the database.
func (r *relay) ownedShards() (n int) {
	r.f.t.Helper()
	key, _ := shards.LockKeys(r.f.Tables.Outbox())
	require.NoError(r.f.t, r.f.Owner.QueryRow(r.f.t.Context(), `SELECT count(*) FROM pg_locks JOIN pg_stat_activity USING (pid)
		WHERE locktype = 'advisory' AND classid = $1::int4::oid AND application_name LIKE '%' || $2`, key, r.Name).Scan(&n))
	return n
}

func (r *relay) awaitShards(n int) {
	r.f.t.Helper()
	require.Eventually(r.f.t, func() bool { return r.ownedShards() == n }, soon, often, "%s should own %d shards", r.Name, n)
}

// commitTogether commits events of one key in one transaction, so that they make one batch.
func (f *fleet) commitTogether(key string, n int) {
	f.t.Helper()
	events := make([]load.Event, n)
	for i := range events {
		events[i] = load.NewEvent(key, 100)
	}
	require.NoError(f.t, load.NewProducer(f.Tables, load.Plan{}).Commit(f.t.Context(), events...))
}

func TestShardsMoveUnderLoadWithoutDuplicates(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.useLongLease()
	require.NoError(t, f.Tables.Watch(t.Context()))
	f.consume()
	slow := newFaultProxy(t, broker.Addresses()[0], &produceFaults{})
	slow.delay(300 * time.Millisecond) // Most shards are then in a batch when they should move.
	first := f.startVia(slow.KafkaProxy)
	first.awaitRunning()
	stop := f.produceSteadily(200)
	slow.holdNextResponse(t)()
	second := f.start()
	f.spread(first, second)

	release := slow.holdNextResponse(t)
	require.NoError(t, first.Signal(syscall.SIGTERM))
	release()
	require.Zero(t, first.awaitExit())
	second.awaitShards(shards.Count)
	stop()
	require.Empty(t, f.requireDelivered().Duplicates)
	require.Zero(t, f.count("true"), "published rows are deleted")
}

// The relay wakes with a batch whose request was lost. Within its lease it would send that batch
// again.
func TestFrozenRelayLosesShardsAfterLeaseAndSendsNothingOld(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.consume()
	var requests atomic.Int64
	proxy := testnet.NewKafkaProxy(t, broker.Addresses()[0])
	proxy.OnProduce(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		if requests.Add(1) > 1 {
			return forward()
		}
		<-t.Context().Done()
		return nil, net.ErrClosed
	})
	f.commitTogether("order-1", 10)
	first := f.startVia(proxy)
	require.Eventually(t, func() bool { return requests.Load() > 0 }, soon, often)
	frozenAt := time.Now()
	require.NoError(t, first.Freeze(t.Context()))
	proxy.CloseConnections()

	second := f.start()
	f.commitTogether("order-1", 10)
	require.Eventually(t, func() bool { return second.ownedShards() > 0 }, soon, often)
	require.Greater(t, time.Since(frozenAt), f.Settings.Lease()/2, "a frozen relay keeps its shards for a lease after its last heartbeat")
	f.requireDelivered()
	tookAll := regexp.MustCompile(`"free shards taken over".*"owned":32`)
	require.Eventually(t, func() bool { return tookAll.MatchString(second.log()) }, soon, often)

	require.NoError(t, first.Thaw())
	second.stop()
	first.awaitShards(shards.Count)
	first.stop() // Its batch has ended when it exits.
	require.EqualValues(t, 1, requests.Load())
	require.Empty(t, f.requireDelivered().Duplicates)
}

func TestRelayThatCannotReachBrokerGivesUpItsShards(t *testing.T) {
	t.Parallel()
	f := newFleet(t).keepingRows()
	f.useLongLease()
	f.consume()
	proxy := testnet.NewKafkaProxy(t, broker.Addresses()[0])
	cutOff, other := f.startVia(proxy), f.start()
	f.spread(cutOff, other)
	f.requireDelivered()

	proxy.Cut()
	f.produce(300)
	cutOff.await("the broker's absence", func(c report.Report) bool { return c.Broker.Code == problem.Unreachable })
	other.awaitShards(shards.Count)
	f.requireDelivered()

	require.NoError(t, proxy.Restore())
	f.spread(cutOff, other)
	f.produce(300)
	require.Empty(t, f.requireDelivered().Duplicates)
	require.Equal(t, shards.Count/2, cutOff.ownedShards(), "it has published the events of its share")
	f.requireAttemptsAtMost(0)
}
