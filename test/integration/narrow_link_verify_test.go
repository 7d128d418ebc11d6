//go:build verify

//verify:check faults/narrow_link

package integration

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// These tests judge by the bytes that the link has carried, and only report their times.

// recordBytes is about what the key and the headers add to a payload.
const recordBytes = 170

type linkCase struct {
	megabits, relays, payloadBytes int
	inRows, withTLS, isBuffered    bool
}

func (c linkCase) String() string {
	return fmt.Sprintf("%d Mbit, %d relays, %d bytes, in rows %t, TLS %t, buffered %t",
		c.megabits, c.relays, c.payloadBytes, c.inRows, c.withTLS, c.isBuffered)
}

func (c linkCase) newFleet(t *testing.T) (*fleet, *testnet.Link) {
	t.Helper()
	var f *fleet
	if c.inRows {
		f = newRowsFleet(t)
	} else {
		f = newOnceFleet(t).fleet
	}
	link := f.behindLink(c.withTLS)
	if c.isBuffered {
		link.UseLargeBuffers()
	}
	return f, link
}

// eventsFor returns how many events the narrow link carries in that time.
func (c linkCase) eventsFor(d time.Duration) int {
	return int(d.Seconds()) * c.megabits * megabit / (c.payloadBytes + recordBytes)
}

func (c linkCase) startRelays(f *fleet) {
	for range c.relays {
		f.start()
	}
}

func (f *fleet) awaitEmptyOutbox() {
	f.t.Helper()
	require.Eventually(f.t, func() bool { return f.count("status <> 'SENT'") == 0 }, 3*soon, time.Second/2)
}

// requireDrain waits for the end of a backlog of that many bytes, for which the link may carry up
// to limit times as many.
func (c linkCase) requireDrain(f *fleet, link *testnet.Link, bytes, freeBytes int, limit float64) {
	f.t.Helper()
	f.awaitEmptyOutbox()
	took, needed := time.Since(link.NarrowedAt()).Seconds(), float64(bytes)/float64(c.megabits*megabit)
	carried := float64(link.Carried()-freeBytes) / float64(bytes)
	f.t.Logf("took %.0f s, %.2f times what the link needs, and sent %.2f times the bytes", took, took/needed, carried)
	require.Less(f.t, carried, limit)
	f.consume()
}

func TestBacklogDrainsAtTheSpeedOfTheLink(t *testing.T) {
	t.Parallel()
	for _, c := range []linkCase{
		{megabits: 2, relays: 4, payloadBytes: 900_000, withTLS: true},
		{megabits: 2, relays: 4, payloadBytes: 900_000, inRows: true},
		{megabits: 2, relays: 4, payloadBytes: 8000, inRows: true, withTLS: true},
		{megabits: 2, relays: 2, payloadBytes: 1000},
		{megabits: 5, relays: 2, payloadBytes: 8000, withTLS: true},
		{megabits: 5, relays: 4, payloadBytes: 100_000},
		{megabits: 5, relays: 2, payloadBytes: 1000, inRows: true},
		{megabits: 5, relays: 4, payloadBytes: 8000, isBuffered: true},
		{megabits: 20, relays: 4, payloadBytes: 8000},
		{megabits: 20, relays: 2, payloadBytes: 900_000, inRows: true, withTLS: true},
	} {
		t.Run(c.String(), func(t *testing.T) {
			t.Parallel()
			f, link := c.newFleet(t)
			link.Narrow(c.megabits*megabit, 0)
			events := c.eventsFor(time.Minute)
			f.produceBacklog(events, c.payloadBytes)
			c.startRelays(f)
			c.requireDrain(f, link, events*(c.payloadBytes+recordBytes), 0, 1.25)
			f.requireUndisturbed()
		})
	}
}

// freeEvents of 8 kB are enough for the batches to reach their full size.
const freeEvents = 6000

func TestLinkNarrowsDuringADrain(t *testing.T) {
	t.Parallel()
	for _, c := range []linkCase{
		{megabits: 5, relays: 2, payloadBytes: 8000},
		{megabits: 5, relays: 4, payloadBytes: 8000, inRows: true, withTLS: true},
		{megabits: 2, relays: 2, payloadBytes: 8000, withTLS: true},
		{megabits: 5, relays: 2, payloadBytes: 8000, isBuffered: true},
	} {
		t.Run(c.String(), func(t *testing.T) {
			t.Parallel()
			f, link := c.newFleet(t)
			events, eventBytes := c.eventsFor(time.Minute), c.payloadBytes+recordBytes
			link.Narrow(c.megabits*megabit, freeEvents*eventBytes)
			f.produceBacklog(freeEvents+events, c.payloadBytes)
			c.startRelays(f)
			c.requireDrain(f, link, events*eventBytes, freeEvents*eventBytes, 2)
			if !c.isBuffered {
				f.requireUndisturbed()
				return
			}
			// Relays cannot see the requests move in the proxy, so they may time out and say so.
			require.Empty(t, f.requireDelivered().Duplicates)
			require.True(t, f.becomesTrue("SELECT sum(in_doubt) = 0 FROM relayfleet_journal", 0))
		})
	}
}

func TestRequestsGrowAgainWhenTheLinkWidens(t *testing.T) {
	t.Parallel()
	c := linkCase{megabits: 5, relays: 2, payloadBytes: 8000}
	f, link := c.newFleet(t)
	link.Narrow(c.megabits*megabit, freeEvents*c.payloadBytes)
	f.produceBacklog(4*freeEvents, c.payloadBytes)
	c.startRelays(f)
	require.Eventually(t, func() bool { return !link.NarrowedAt().IsZero() }, soon, often)
	time.Sleep(time.Minute)

	left, roundTrips, widenedAt := f.count("status <> 'SENT'"), link.RoundTrips(), time.Now()
	link.Widen()
	f.awaitEmptyOutbox()
	perRequest := int(left) / (link.RoundTrips() - roundTrips)
	t.Logf("%d events took %.1f s after the link had widened, with %d in a request", left, time.Since(widenedAt).Seconds(), perRequest)
	require.Greater(t, perRequest, 50, "the narrow link carries about 20 events in a request")
	f.consume()
	f.requireUndisturbed()
}

// Requests that time out in the proxy still arrive, so events may be repeated.
func TestLinkNarrowsBehindABufferingProxyWithAtLeastOnce(t *testing.T) {
	t.Parallel()
	c := linkCase{megabits: 5, relays: 2, payloadBytes: 8000}
	f := newFleet(t)
	link := f.behindLink(false)
	link.UseLargeBuffers()
	link.Narrow(c.megabits*megabit, freeEvents*c.payloadBytes)
	f.Faults.Record("the link narrows", "broker")
	f.produceBacklog(freeEvents+c.eventsFor(time.Minute/2), c.payloadBytes)
	c.startRelays(f)
	f.awaitEmptyOutbox()
	f.consume()
	t.Log("duplicates:", len(f.requireDelivered().Duplicates))
}

func TestRelayWithItsOwnSlowLinkLeavesTheShardsToAHealthyOne(t *testing.T) {
	t.Parallel()
	f := newFleet(t).deliveringExactlyOnce()
	link := f.behindLink(false)
	slow := f.start()
	slow.awaitShards(shards.Count)
	f.Settings.Kafka.BootstrapServers = broker.Addresses()
	healthy := f.startSpare()
	f.consume()
	stop := f.produceWith(load.Plan{Keys: 200, PayloadBytes: 1000, Writers: 1, EventsPerTransaction: 10}, 100)
	f.awaitReceipts(100)
	link.Narrow(megabit/4, 0)
	require.Eventually(t, func() bool { return healthy.ownedShards() == shards.Count }, 2*soon, often)
	stop()
	require.Contains(t, slow.log(), "link to the broker is too slow")
	f.requireOnceInOrder()
}

func TestRelaysThatShareAVerySlowLinkKeepTheirShards(t *testing.T) {
	t.Parallel()
	c := linkCase{megabits: 1, relays: 4, payloadBytes: 1000}
	f, link := c.newFleet(t)
	link.Narrow(c.megabits*megabit, 0)
	f.produceBacklog(c.eventsFor(80*time.Second), c.payloadBytes)
	c.startRelays(f)
	f.awaitEmptyOutbox()
	f.consume()
	f.requireUndisturbed()
}
