//go:build verify

//verify:check order/by_key

package integration

import (
	"bytes"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// The cases run one after the other, so that the logged times mean something.
func TestTableOrderReleasesALargeBacklog(t *testing.T) {
	const heldUp = 100_000
	for action, isDiscard := range map[string]bool{"replay": false, "discard": true} {
		t.Run(action, func(t *testing.T) {
			f := newTableOrderFleet(t, settings.ExactlyOnce, settings.OrderTable)
			first := f.start()
			first.awaitRunning()
			f.start().awaitRunning()
			f.failOneEvent().isOptional = isDiscard
			f.requireHeldUp(heldUp)
			first.awaitLog("all events wait behind a FAILED event")
			first.awaitLog("TableBlocked")
			require.Zero(t, f.recordsIn(f.Name))

			began := time.Now()
			f.resolveFailed(isDiscard)
			f.commitEvents(f.nextEvents(100)) // These must not overtake the backlog.
			f.awaitEmpty()
			t.Logf("%d events have arrived %s after the start of the %s", heldUp, time.Since(began).Round(100*time.Millisecond), action)
			f.requireExactlyOnce()
		})
	}
}

// With Table, a FAILED event leaves no batch to kill a relay in. The fleet therefore goes back to
// Key twice: with an open batch, and with a FAILED event.
func TestTableOrderComesAndGoesInARunningFleet(t *testing.T) {
	inBothDeliveries(t, settings.OrderKey, func(f *tableOrderFleet) {
		pair := f.startPair()
		f.failOneEvent()
		pair = f.changeMode(settings.OrderTable, pair.killInBatch)
		f.requireHeldUp(200)
		f.resolveFailed(false)
		f.commitEvents(f.nextEvents(200))
		f.awaitEmpty()

		pair = f.changeMode(settings.OrderKey, pair.killInBatch)
		pair = f.changeMode(settings.OrderTable, pair.stop)
		f.commitEvents(f.nextEvents(200))
		failed := f.failOneEvent()
		f.changeMode(settings.OrderKey, pair.stop)
		require.True(f.t, f.becomesTrue("SELECT bool_and(key = '"+failed.key+"') FROM outbox", soon), "the other keys go on")
		f.resolveFailed(false)
		f.publishMore()
		f.awaitEmpty()

		if f.Settings.Delivery == settings.ExactlyOnce {
			f.requireDuplicatesCounted()
		} else {
			require.Zero(f.t, len(f.events)-len(f.readTopics()), "events are lost")
		}
	})
}

// Only a batch of other events could show that the broker is to blame, and with Table there is
// none.
func TestTableOrderTakesASilentBrokerForPoison(t *testing.T) {
	inBothDeliveries(t, settings.OrderTable, func(f *tableOrderFleet) {
		f.SetLease(settings.MinLease)
		f.Settings.Retry = fewAttempts
		var hasRecovered atomic.Bool
		for range 2 {
			f.startProducingVia(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
				if hasRecovered.Load() {
					return forward()
				}
				return nil, net.ErrClosed
			}).awaitRunning()
		}
		first := f.commitEvents(f.nextEvents(200))[0]
		f.awaitFailed(first)
		require.EqualValues(f.t, 1, f.count("last_error LIKE '%may have been published%'"))

		hasRecovered.Store(true)
		f.requireHeldUp(200)
		require.Zero(f.t, f.recordsIn(f.Name))
		f.resolveFailed(false)
		f.requireEachOnce()
	})
}

// The events go to two topics, and a fifth have no key. Their partition is the one that is out.
func TestTableOrderSurvivesRefusalsAndAPartitionOutage(t *testing.T) {
	inBothDeliveries(t, settings.OrderTable, func(f *tableOrderFleet) {
		f.topics = append(f.topics, f.Name+"-other")
		require.NoError(f.t, broker.Admin().CreateTopic(f.t.Context(), admin.Topic{Name: f.topics[1], Partitions: partitions, Replicas: 1}))
		f.Settings.BatchSize, f.Settings.Retry = 100, settings.Retry{MaxAttempts: 1000, BackoffSeconds: 1, MaxBackoffSeconds: 1}
		var faulty unreliableBroker
		for range 2 {
			f.startProducingVia(faulty.onProduce).awaitRunning()
		}
		for _, tooLarge := range []int{30, 151} { // The first has no key, and is in the batch that meets the outage.
			events := f.nextEvents(300)
			for i := 0; i < len(events); i += 5 {
				events[i].key = ""
			}
			events[tooLarge].padding = aboveBrokerLimit
			faulty.isOut.Store(true)
			faulty.refusalsLeft.Store(2)
			f.commitEvents(events)
			time.Sleep(8 * time.Second) // The publisher gives a batch up after 3 s, and the rows are claimed again.
			require.EqualValues(f.t, 1, f.count("event_id = $1", events[0].id), "an event without a key waits for its partition")
			faulty.refusalsLeft.Store(3)
			faulty.isOut.Store(false)
			f.awaitFailed(events[tooLarge])
			f.requireHeldUp(50)
			f.resolveFailed(false)
			f.awaitEmpty()
		}
		f.requireEachOnce()
		for e, records := range f.readTopics() {
			require.True(f.t, e.key != "" || records[0].partition == 0, "%s has no key, and is not in the first partition", e.name)
		}
	})
}

// unreliableBroker refuses records in every third request until refusalsLeft is used up. While
// isOut is set, it fails the batches for the first partition of each topic.
type unreliableBroker struct {
	requests, refusalsLeft atomic.Int64
	isOut                  atomic.Bool
}

func (b *unreliableBroker) onProduce(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
	if b.requests.Add(1)%3 == 0 && b.refusalsLeft.Add(-1) >= 0 {
		return refuseRandomRecords(request, kerr.UnsupportedForMessageFormat)
	}
	// A wrong checksum keeps the broker from appending one batch, while it appends the others.
	const checksumAt = 17
	for _, topic := range request.Body.(*kmsg.ProduceRequest).Topics {
		for _, p := range topic.Partitions {
			if p.Partition == 0 && b.isOut.Load() {
				request.Raw[bytes.Index(request.Raw, p.Records)+checksumAt]++
			}
		}
	}
	return request.ChangeProduceResponse(forward, func(p *kmsg.ProduceResponseTopicPartition) {
		if p.ErrorCode == kerr.CorruptMessage.Code {
			p.ErrorCode = kerr.NotEnoughReplicas.Code
		}
	})
}

// tableOrderFleet has a journal with either delivery, because the verdicts of onceFleet read it.
type tableOrderFleet struct{ *onceFleet }

const aboveBrokerLimit = 1_200_000

func newTableOrderFleet(t *testing.T, delivery settings.Delivery, mode settings.OrderingMode) *tableOrderFleet {
	t.Helper()
	f := newOnceFleet(t, func(f *onceFleet) { f.Settings.Ordering.Mode = mode })
	f.Settings.Delivery = delivery
	return &tableOrderFleet{f}
}

func inBothDeliveries(t *testing.T, mode settings.OrderingMode, test func(*tableOrderFleet)) {
	t.Helper()
	t.Parallel()
	for _, delivery := range []settings.Delivery{settings.AtLeastOnce, settings.ExactlyOnce} {
		t.Run(string(delivery), func(t *testing.T) {
			t.Parallel()
			test(newTableOrderFleet(t, delivery, mode))
		})
	}
}

// nextEvents returns events of many keys that must arrive in order across those keys.
func (f *tableOrderFleet) nextEvents(count int) []*onceEvent {
	events := make([]*onceEvent, count)
	for i := range events {
		events[i] = &onceEvent{key: "key-" + strconv.Itoa(i%47), topic: f.topics[i%len(f.topics)], inTableOrder: true}
	}
	return events
}

func (f *tableOrderFleet) failOneEvent() *onceEvent {
	f.t.Helper()
	e := &onceEvent{key: "key-0", topic: f.Name, padding: aboveBrokerLimit}
	f.commitEvents([]*onceEvent{e})
	f.awaitFailed(e)
	return e
}

func (f *tableOrderFleet) awaitFailed(e *onceEvent) {
	f.t.Helper()
	require.True(f.t, f.becomesTrue("SELECT count(failed_at) = 1 FROM outbox WHERE event_id = '"+e.id+"'", 2*soon), "%s is not FAILED", e.name)
}

// requireHeldUp commits events, and requires that the relays mark all of them as blocked.
func (f *tableOrderFleet) requireHeldUp(count int) {
	f.t.Helper()
	first := f.commitEvents(f.nextEvents(count))[0]
	require.Eventually(f.t, func() bool {
		return f.count("next_attempt_at = 'infinity' AND id >= (SELECT id FROM outbox WHERE event_id = $1)", first.id) == int64(count)
	}, soon, 5*often)
}

// resolveFailed shortens the FAILED event, and replays or discards it.
func (f *tableOrderFleet) resolveFailed(isDiscard bool) {
	f.t.Helper()
	f.exec("UPDATE outbox SET payload = substr(payload, 1, 100) WHERE failed_at IS NOT NULL")
	require.NoError(f.t, f.replay(settings.Replay{
		Name: "repair", Selection: settings.ReplaySelection{FailedBefore: time.Now()}, Execute: true, Discard: isDiscard,
		Reason: "resolved", RequestedBy: "the test",
	})().Wait())
}

func (f *tableOrderFleet) awaitEmpty() {
	f.t.Helper()
	require.True(f.t, f.becomesTrue("SELECT max(id) IS NULL FROM outbox", soon), "%d rows are left", f.count("true"))
}

// requireEachOnce holds for either delivery if no acknowledgement was lost.
func (f *tableOrderFleet) requireEachOnce() {
	f.t.Helper()
	f.awaitEmpty()
	records := f.readTopics()
	for _, e := range f.events {
		require.Len(f.t, records[e], 1, e.name)
	}
}

// writeUntil commits events that relays of either mode may publish, so only their keys order them.
func (f *tableOrderFleet) writeUntil(what string, isDone func() bool) {
	f.t.Helper()
	for until := time.Now().Add(soon); ; time.Sleep(often) {
		f.commitEvents(f.onAllShards()[:20])
		if isDone() {
			return
		}
		require.True(f.t, time.Now().Before(until), "waited too long for %s", what)
	}
}

// changeMode replaces the relays as a rollout does: the new ones start before the old ones end.
func (f *tableOrderFleet) changeMode(mode settings.OrderingMode, endOld func()) *relayPair {
	f.t.Helper()
	f.Settings.Ordering.Mode = mode
	f.applySchema()
	next := f.startPair()
	for _, r := range next.relays {
		f.writeUntil("a relay that waits for the other mode", func() bool { return strings.Contains(r.log(), "incompatible settings") })
		require.Zero(f.t, r.ownedShards())
	}
	endOld()
	f.writeUntil("the takeover", func() bool { return next.relays[0].ownedShards()+next.relays[1].ownedShards() == shards.Count })
	return next
}

// relayPair is two relays with the same settings. Once isDoomed is set, the broker still appends
// their batches, but they get no response.
type relayPair struct {
	f                 *tableOrderFleet
	relays            [2]*relay
	isDoomed, isStuck atomic.Bool
}

func (f *tableOrderFleet) startPair() *relayPair {
	f.t.Helper()
	p := &relayPair{f: f}
	for i := range p.relays {
		p.relays[i] = f.startProducingVia(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
			response, err := forward()
			if p.isDoomed.Load() {
				p.isStuck.Store(true)
				<-f.t.Context().Done()
			}
			return response, err
		})
	}
	return p
}

func (p *relayPair) killInBatch() {
	p.isDoomed.Store(true)
	p.f.writeUntil("a batch in flight", p.isStuck.Load)
	for _, r := range p.relays {
		r.kill()
	}
}

func (p *relayPair) stop() {
	for _, r := range p.relays {
		r.stop()
	}
}
