package publish_test

import (
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

const noLimit = int64(math.MaxInt64)

func ofSize(events, payloadBytes int) event.Batch {
	b := numbered(events)
	for i := range b.Events {
		b.Events[i].Payload = noise(payloadBytes)
	}
	return b
}

// newLinkedProducer returns a producer behind a link, whose requests have three seconds without
// progress. Its state begins with a wide window.
func newLinkedProducer(t *testing.T, change ...func(*publish.Config)) (*testnet.Link, *publish.Producer, *publish.ClusterState) {
	t.Helper()
	link, state := testnet.NewLink(t, newCluster(t).ListenAddrs()[0], nil), publish.NewClusterState(fleetTopic, 0)
	p := newProducer(t, []string{link.Address()}, uncompressed, func(c *publish.Config) {
		c.RequestTimeout, c.RetryFor, c.Cluster = time.Second, time.Nanosecond, state
		for _, apply := range change {
			apply(c)
		}
	})
	require.Eventually(t, func() bool { // It opens the connections.
		_, err := publishBatch(t, p, numbered(1))
		return err == nil
	}, timeout, time.Millisecond)
	return link, p, state
}

// patient gives a producer the timeouts of a relay.
func patient(c *publish.Config) {
	c.RequestTimeout, c.ReplicationTimeout, c.RetryFor = 3*time.Second, 15*time.Second, 0
}

func TestNewProducerTakesFullBatchesButBeginsWithASmallRound(t *testing.T) {
	proxy, state := testnet.NewKafkaProxy(t, newOnePartition(t)[0]), publish.NewClusterState(journalTopic, 0)
	p, err := publish.New(configFor([]string{proxy.Address()}, uncompressed, func(c *publish.Config) { c.Topic, c.Cluster = journalTopic, state }))
	require.NoError(t, err)
	defer p.Close()
	sizes := make(chan int, 1000)
	proxy.OnProduce(func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		sizes <- len(request.Raw)
		return forward()
	})
	require.Equal(t, noLimit, state.Window())
	b := ofSize(300, 8000)
	requirePublished(t, p, b)
	require.Less(t, <-sizes, 100_000)
	require.Less(t, len(sizes), 6, "the rounds have not grown")
	require.Equal(t, eventIDs(b), ids(consume(t, []string{proxy.Address()}, journalTopic)))
}

func TestRequestOutlastsItsTimeoutWhileItsBytesMove(t *testing.T) {
	t.Parallel()
	link, p, state := newLinkedProducer(t)
	link.Narrow(200_000, 0)
	requirePublished(t, p, ofSize(1, 900_000))
	require.Less(t, link.Carried(), 1_000_000, "it was sent once")
	require.Less(t, state.Window(), int64(450_000))
	require.WithinDuration(t, time.Now(), state.MovedAt(), timeout)
	require.Equal(t, event.LinkUnknown, state.Link())
}

// The link carries 1.2 Mbit/s, but it is idle for most of the time.
func TestRareLargeEventsDoNotMakeALinkTooSlow(t *testing.T) {
	t.Parallel()
	link, p, state := newLinkedProducer(t, patient)
	link.Narrow(150_000, 0)
	for _, pause := range []time.Duration{0, 5 * time.Second} {
		time.Sleep(pause)
		sentAt := time.Now()
		requirePublished(t, p, ofSize(1, 200_000))
		require.True(t, state.MovedAt().After(sentAt), "the request was too quick to be measured")
		require.NotEqual(t, event.LinkTooSlow, state.Link())
	}
}

// A proxy with a small buffer takes a request in a few large steps, and the last may be the only
// one that the producer sees. The timeout is 5 s, so neither wait alone exceeds it.
func TestLastBytesOfARequestCountAsProgress(t *testing.T) {
	t.Parallel()
	const wait = 3100 * time.Millisecond // It ends between two looks at the connection.
	link, p, state := newLinkedProducer(t, func(c *publish.Config) { c.RequestTimeout = 3 * time.Second })
	link.OnProduce(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		time.Sleep(wait)
		return forward()
	})
	releasedAt := time.Now().Add(wait)
	time.AfterFunc(wait, link.HoldRequests())
	requirePublished(t, p, ofSize(1, 300_000))
	require.False(t, state.MovedAt().Before(releasedAt), "the last bytes were not reported as movement")
}

func TestRequestThatStopsMovingTimesOut(t *testing.T) {
	t.Parallel()
	link, p, state := newLinkedProducer(t)
	defer link.HoldRequests()()
	began := time.Now()
	outcomes, err := publishBatch(t, p, ofSize(1, 900_000))
	require.Less(t, time.Since(began), deadlineSlack)
	requireAll(t, event.Unknown, outcomes)
	require.Equal(t, noLimit, state.Window(), "a timeout does not show that the link is narrow")

	var found *problem.Problem
	require.ErrorAs(t, err, &found)
	require.Equal(t, []string{problem.DetailSendTimeout}, found.Details)
	require.ErrorContains(t, err, "the broker had answered on this connection, but the records were not acknowledged in time")
}

// Only the retries of this batch have the numbers by which the broker would drop a duplicate.
func TestBatchWithUnknownOutcomesGoesOnAfterASlowRound(t *testing.T) {
	t.Parallel()
	proxy, p := newProxiedProducer(t, uncompressed, func(c *publish.Config) { c.RequestTimeout = 2 * time.Second })
	var requests atomic.Int64
	proxy.OnProduce(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		switch requests.Add(1) { // The timeout is 4 s.
		case 1:
			time.Sleep(4500 * time.Millisecond)
		case 2:
			time.Sleep(3100 * time.Millisecond)
		}
		return forward()
	})
	b := ofSize(160, 50_000)
	requirePublished(t, p, b)
	require.ElementsMatch(t, eventIDs(b), ids(consume(t, []string{proxy.Address()}, fleetTopic)))
}

func TestBatchForAWiderLinkEndsAfterASlowRound(t *testing.T) {
	t.Parallel()
	link, p, _ := newLinkedProducer(t)
	link.Narrow(300_000, 0)
	b := ofSize(6, 900_000)
	for i := range b.Events {
		b.Events[i].Key = []byte("one partition, so one event in each round")
	}
	outcomes, err := publishBatch(t, p, b)
	require.NoError(t, err)
	requireAll(t, event.Published, outcomes[:1])
	requireAll(t, event.Unsent, outcomes[1:])
}

// The payloads fit the smallest window, so a later claim would bring the same batch again.
func TestBatchFindsARefusedRecordBeforeItEndsEarly(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	cluster.Fault(kfake.Fault{Keys: produceRequests, Err: kerr.InvalidRecord, Count: -1, When: containsPoison})
	link := testnet.NewLink(t, cluster.ListenAddrs()[0], nil)
	p := newProducer(t, []string{link.Address()}, uncompressed)
	p.AssumeUnknownLink()
	link.Narrow(50_000, 0)
	b := ofSize(1000, 60)
	for i := range b.Events {
		b.Events[i].Key = filler(200)
	}
	b.Events[0].Payload = []byte("POISON")
	outcomes, err := publishBatch(t, p, b)
	require.NoError(t, err)
	require.Equal(t, event.PermanentError, outcomes[0].Kind)
}

func withKind(kind event.OutcomeKind, b event.Batch, outcomes []event.Outcome) (found []event.Event) {
	for i, o := range outcomes {
		if o.Kind == kind {
			found = append(found, b.Events[i])
		}
	}
	return found
}

// The link needs 20 s for the first round, so that round is cut short. One smaller round follows.
func TestRoundThatIsCutShortIsUnknownOnlyToAJournal(t *testing.T) {
	t.Parallel()
	for rest, journal := range map[event.OutcomeKind]*recordingJournal{event.Unsent: nil, event.Unknown: {}} {
		t.Run(fmt.Sprint("journal ", journal != nil), func(t *testing.T) {
			t.Parallel()
			link, p, _ := newLinkedProducer(t, patient)
			p.AssumeWideLink()
			link.Narrow(150_000, 0)
			b := ofSize(300, 10_000)
			if journal != nil {
				b.Journal = journal
			}
			outcomes, err := publishBatch(t, p, b)
			require.NoError(t, err)
			published, left := withKind(event.Published, b, outcomes), withKind(rest, b, outcomes)
			require.NotEmpty(t, published)
			require.NotEmpty(t, left)
			require.Len(t, left, len(b.Events)-len(published))
			link.Widen()
			require.Len(t, consume(t, []string{link.Address()}, fleetTopic), 1+len(published), "one record has opened the connections")
		})
	}
}

// A later claim would bring the same parts, so ending early would only repeat the first of them.
func TestRepeatOfAJournalEntryGoesOnAfterASlowRound(t *testing.T) {
	t.Parallel()
	link, p, state := newLinkedProducer(t, patient)
	b := ofSize(120, 10_000)
	died := &recordingJournal{writeErr: errors.New("the connection is lost")}
	p.AssumeWideLink()
	_, _ = publishBatch(t, p, died.of(b.Events))
	require.Len(t, died.writes[0].Parts, 4)

	p.AssumeUnknownLink()
	link.Narrow(200_000, 0)
	requirePublished(t, p, (&recordingJournal{repeat: &died.writes[0].Entry}).of(b.Events))
	require.Less(t, state.Window(), int64(500_000), "the link has not held the repeat up")
}
