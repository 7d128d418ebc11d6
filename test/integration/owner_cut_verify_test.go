//go:build verify

//verify:check faults/owner_cut_off

package integration

import (
	"bytes"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// In these tests relays lose the broker, but not the database.

const (
	cutLease = 10 * time.Second
	// longestTakeover is how long events may wait beside a healthy spare.
	longestTakeover = cutLease + 10*time.Second
	resignationLine = "leaving the shards to other relays"
)

// proxiedRelay has its own way to the broker.
type proxiedRelay struct {
	*relay
	proxy *testnet.KafkaProxy
}

// dropRecords lets the produce requests vanish that contain part. All other requests pass.
func (r proxiedRelay) dropRecords(part string) {
	r.proxy.OnProduce(func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		if !bytes.Contains(request.Raw, []byte(part)) {
			return forward()
		}
		<-r.f.t.Context().Done()
		return nil, net.ErrClosed
	})
}

func (r proxiedRelay) drop() { r.dropRecords("") }

// hang keeps the connections open, but lets no response through.
func (r proxiedRelay) hang() {
	r.proxy.OnResponse(func(net.Conn, []byte) error {
		<-r.f.t.Context().Done()
		return net.ErrClosed
	})
}

func (r proxiedRelay) heal() { r.dropRecords("no request has this") }

func (r proxiedRelay) resignations() int { return strings.Count(r.log(), resignationLine) }

func newCutFleet(t *testing.T, delivery settings.Delivery) *fleet {
	t.Helper()
	f := newFleet(t)
	if delivery == settings.ExactlyOnce {
		f.deliveringExactlyOnce()
	}
	f.SetLease(cutLease)
	f.Settings.Retry = settings.Retry{MaxAttempts: 3}
	f.consume()
	f.Faults.Record("relays lose the broker", "broker")
	return f
}

// startProxied starts a relay, and waits until it is ready and has that many shards.
func (f *fleet) startProxied(owned int) proxiedRelay {
	f.t.Helper()
	proxy := testnet.NewKafkaProxy(f.t, broker.Addresses()[0])
	r := proxiedRelay{f.startVia(proxy), proxy}
	require.Eventually(f.t, r.isReady, soon, often)
	r.awaitShards(owned)
	return r
}

// produceForKeys commits five events a second, and returns when the first have arrived.
func (f *fleet) produceForKeys(keys int) (stop func()) {
	stop = f.produceWith(load.Plan{Keys: keys, EventsPerTransaction: 1, Writers: 1}, 5)
	f.awaitReceipts(5)
	return stop
}

// requireDeliveredWithin allows no FAILED event, and none that has waited for longer than limit.
func (f *fleet) requireDeliveredWithin(limit time.Duration) {
	f.t.Helper()
	if f.Settings.Delivery == settings.ExactlyOnce {
		f.requireOnceInOrder()
	} else {
		f.requireDelivered()
	}
	var longest time.Duration
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(),
		"SELECT max(published_at - placed_at) FROM orders JOIN receipts USING (event_id)").Scan(&longest))
	f.t.Log("the longest wait was", longest)
	require.Less(f.t, longest, limit)
}

func TestOwnerCutOffLeavesItsShardsToASpare(t *testing.T) {
	t.Parallel()
	for name, cut := range map[string]func(proxiedRelay){
		"down": func(r proxiedRelay) { r.proxy.Cut() },
		"hang": proxiedRelay.hang,
		"drop": proxiedRelay.drop,
	} {
		for _, delivery := range []settings.Delivery{settings.AtLeastOnce, settings.ExactlyOnce} {
			for _, keys := range []int{1, 200} {
				t.Run(fmt.Sprint(name, " ", delivery, " ", keys), func(t *testing.T) {
					t.Parallel()
					f := newCutFleet(t, delivery)
					owner, spare := f.startProxied(shards.Count), f.startProxied(0)
					stop := f.produceForKeys(keys)
					cut(owner)
					require.Eventually(t, func() bool { return spare.ownedShards() == shards.Count }, 2*longestTakeover, often)
					requireNever(t, cutLease, func() bool { return owner.ownedShards() > 0 })
					stop()
					f.requireDeliveredWithin(longestTakeover)
				})
			}
		}
	}
}

// The hang begins with a produce request, which has the longest timeout.
func TestOwnerCutOffByAHangResignsAfterHalfALease(t *testing.T) {
	t.Parallel()
	const s, handover = time.Second, 6 * time.Second
	for lease, resignsAfter := range map[time.Duration]time.Duration{10 * s: 10 * s, 30 * s: 15 * s, 120 * s: 60 * s} {
		t.Run(lease.String(), func(t *testing.T) {
			t.Parallel()
			f := newCutFleet(t, settings.ExactlyOnce)
			f.SetLease(lease)
			owner, spare := f.startProxied(shards.Count), f.startProxied(0)
			stop := f.produceForKeys(200)
			owner.proxy.OnProduce(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
				owner.hang()
				return forward()
			})
			spare.awaitShards(shards.Count)
			stop()
			f.requireDeliveredWithin(resignsAfter + handover)
			require.Equal(t, 1, owner.resignations())
		})
	}
}

// usualLease is the default of the settings.
const usualLease = 30 * time.Second

// requireNever replaces require.Never, whose last query can outlive the test and then fail it.
func requireNever(t *testing.T, d time.Duration, happens func() bool) {
	t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(often) {
		require.False(t, happens())
	}
}

// requireKeepsShards watches the owner of all shards for that long.
func (r *relay) requireKeepsShards(d time.Duration) {
	r.f.t.Helper()
	requireNever(r.f.t, d, func() bool { return r.ownedShards() != shards.Count })
	require.NotContains(r.f.t, r.log(), resignationLine)
}

func TestOwnerOfASlowBrokerKeepsItsShards(t *testing.T) {
	t.Parallel()
	for name, delay := range map[string]struct {
		produce, all time.Duration
		isCold       bool
	}{
		"produce requests": {produce: 12 * time.Second},
		"all requests":     {all: 4 * time.Second},
		"new connections":  {all: 2 * time.Second, isCold: true},
	} {
		for _, keys := range []int{1, 200} {
			t.Run(fmt.Sprint(name, " ", keys), func(t *testing.T) {
				t.Parallel()
				f := newCutFleet(t, settings.ExactlyOnce)
				f.SetLease(usualLease)
				owner := f.startProxied(shards.Count)
				f.startProxied(0)
				stop := f.produceWith(load.Plan{Keys: keys, EventsPerTransaction: 1, Writers: 1}, 5)
				if !delay.isCold { // At 4 s a request, a worker would need more than a lease to connect.
					for range 25 {
						f.awaitReceipts(1)
					}
				}
				owner.proxy.OnProduce(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
					time.Sleep(delay.produce)
					return forward()
				})
				owner.proxy.OnResponse(func(client net.Conn, response []byte) error {
					time.Sleep(delay.all)
					return testnet.WriteFrame(client, response)
				})
				owner.requireKeepsShards(usualLease + 10*time.Second)
				owner.heal()
				owner.proxy.OnResponse(nil)
				stop()
				f.requireDeliveredWithin(soon)
			})
		}
	}
}

func TestOwnerKeepsItsShardsUnderAQuotaAndARollingRestart(t *testing.T) {
	t.Parallel()
	cluster := kafka.StartForTest(t, kafka.Options{Count: 3})
	f := newFleet(t)
	f.deliveringExactlyOnce()
	f.SetLease(usualLease)
	f.Settings.Kafka = settings.Kafka{BootstrapServers: cluster.Addresses(), Compression: settings.CompressionNone}
	require.NoError(t, cluster.Admin().CreateTopic(t.Context(), admin.Topic{Name: f.Name, Partitions: partitions, Replicas: 3}))
	f.consumeFrom(cluster.Admin())
	owner := f.start()
	owner.awaitShards(shards.Count)
	require.Eventually(t, f.start().isReady, soon, often)

	// Kafka allows a burst of ten seconds, so this event throttles its key for about twenty.
	const user, bytesPerSecond = "ANONYMOUS", 10_000
	require.NoError(t, cluster.Admin().Throttle(user, bytesPerSecond))
	owner.requireKeepsShards(time.Second)
	require.NoError(t, load.NewProducer(f.Tables, load.Plan{}).Commit(t.Context(), load.NewEvent("large", 30*bytesPerSecond)))
	owner.awaitLog("quota exceeded")
	for range 18 { // Each worker has its own connection, and is throttled only after a request on it.
		f.commitTogether("large", 1)
		owner.requireKeepsShards(time.Second)
	}
	require.NoError(t, cluster.Admin().Throttle(user, 0))

	stop := f.produceForKeys(200)
	for i := range 3 {
		require.NoError(t, cluster.StopBroker(t.Context(), i))
		owner.requireKeepsShards(time.Second)
		require.NoError(t, cluster.StartBroker(t.Context(), i))
		require.Eventually(t, func() bool {
			found, err := cluster.Admin().DescribeTopic(f.Name)
			return err == nil && !slices.ContainsFunc(found, func(p admin.Partition) bool { return len(p.InSync) < 3 })
		}, soon, often)
	}
	stop()
	f.requireDeliveredWithin(soon)
	owner.requireKeepsShards(time.Second)
}

func TestOwnerCutOffTakesNoShareOfABacklog(t *testing.T) {
	t.Parallel()
	f := newCutFleet(t, settings.ExactlyOnce)
	first, second, third := f.startProxied(shards.Count), f.startProxied(0), f.startProxied(0)
	f.spread(first.relay, second.relay, third.relay)
	f.requireDelivered()
	stop := f.produceForKeys(200)
	first.drop()
	first.awaitLog(resignationLine)
	first.awaitShards(0)
	stop()
	f.requireDeliveredWithin(longestTakeover)
	f.spread(second.relay, third.relay)
	requireNever(t, cutLease, func() bool { return first.ownedShards() > 0 })
	f.requireOnceInOrder()
}

func TestOwnerCutOffReturnsWhenItsSuccessorFails(t *testing.T) {
	t.Parallel()
	f := newCutFleet(t, settings.ExactlyOnce)
	working, waiting := f.startProxied(shards.Count), f.startProxied(0)
	stop := f.produceForKeys(2)
	for range 3 {
		working.drop()
		waiting.awaitShards(shards.Count)
		working.heal()
		require.Eventually(t, func() bool { return f.count("true") < 3 }, soon, often)
		working, waiting = waiting, working
	}
	working.kill()
	waiting.awaitShards(shards.Count)
	stop()
	f.requireDeliveredWithin(longestTakeover)
}

func TestOwnerCutOffLikeItsSpareKeepsTheShardsForAWhile(t *testing.T) {
	t.Parallel()
	f := newCutFleet(t, settings.AtLeastOnce)
	f.Settings.Retry = settings.Retry{}
	first, second := f.startProxied(shards.Count), f.startProxied(0)
	stop := f.produceForKeys(200)
	first.drop()
	second.drop()
	second.awaitLog(resignationLine)
	first.awaitShards(shards.Count)
	second.heal()
	requireNever(t, cutLease, func() bool { return first.resignations() > 1 })
	second.awaitShards(shards.Count)
	stop()
	f.requireDeliveredWithin(soon)
	require.Equal(t, []int{2, 1}, []int{first.resignations(), second.resignations()})
}

func TestOwnerCutOffWithoutASpareKeepsItsShards(t *testing.T) {
	t.Parallel()
	f := newCutFleet(t, settings.AtLeastOnce)
	alone := f.startProxied(shards.Count)
	stop := f.produceForKeys(200)
	alone.drop()
	requireNever(t, longestTakeover, func() bool { return alone.ownedShards() == 0 })
	alone.heal()
	stop()
	f.requireDeliveredWithin(soon)
	require.Zero(t, alone.resignations())
}

func TestOwnerCutOffIsReplacedByThePreviousVersion(t *testing.T) {
	t.Parallel()
	previous := buildPrevious(t)
	f := newCutFleet(t, settings.ExactlyOnce)
	owner := f.startProxied(shards.Count)
	f.Binary = previous
	other := f.startProxied(0)
	stop := f.produceForKeys(50)
	owner.drop()
	other.awaitShards(shards.Count)
	requireNever(t, cutLease, func() bool { return owner.ownedShards() > 0 })
	stop()
	f.requireDeliveredWithin(longestTakeover)
}

// No other event is acknowledged meanwhile, so each relay has to assume that it is cut off.
func TestOwnerCutOffByAPoisonEventStillFailsIt(t *testing.T) {
	t.Parallel()
	f := newCutFleet(t, settings.AtLeastOnce)
	f.Settings.Kafka.Compression = settings.CompressionNone // The proxy has to find the event.
	relays := []proxiedRelay{f.startProxied(shards.Count), f.startProxied(0)}
	poison := load.NewEvent("poison", 100)
	for _, r := range relays {
		r.dropRecords(poison.ID.String())
	}
	require.NoError(t, load.NewProducer(f.Tables, load.Plan{}).Commit(t.Context(), poison))
	require.Eventually(t, func() bool { return f.count("status = 'FAILED'") == 1 }, 2*soon, often)
	t.Log("resignations:", relays[0].resignations(), relays[1].resignations())
}
