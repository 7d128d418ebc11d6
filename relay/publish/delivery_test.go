package publish_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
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
	"github.com/relayfleet/relayfleet/relay/publish/wire"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

var produceRequests = []kmsg.Key{kmsg.Produce}

func TestTransientErrorIsRetriedWithoutDuplicates(t *testing.T) {
	t.Parallel()
	for _, code := range []*kerr.Error{
		kerr.RequestTimedOut, kerr.NotEnoughReplicasAfterAppend, // kfake appends before these two
		kerr.NotLeaderForPartition, kerr.NotEnoughReplicas, kerr.KafkaStorageError, kerr.UnknownServerError,
		kerr.UnknownTopicOrPartition, kerr.CorruptMessage, kerr.LeaderNotAvailable, kerr.PolicyViolation,
		kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID, kerr.InvalidProducerEpoch,
	} {
		t.Run(code.Message, func(t *testing.T) {
			cluster := newCluster(t)
			p := newProducer(t, cluster.ListenAddrs(), uncompressed)
			requirePublished(t, p, event.Batch{Events: numbered(40).Events[:20]})
			fault := cluster.Fault(kfake.Fault{Keys: produceRequests, Topic: fleetTopic, Err: code})
			requirePublished(t, p, event.Batch{Events: numbered(40).Events[20:]})
			require.Equal(t, 1, fault.Hits())
			require.ElementsMatch(t, eventIDs(numbered(40)), ids(consume(t, cluster.ListenAddrs(), fleetTopic)))
		})
	}
}

func uncompressed(c *publish.Config) { c.Compression = settings.CompressionNone }

func shortRetries(c *publish.Config) { c.RetryFor = 200 * time.Millisecond }

// The next batch gets a new producer id, so the broker does not drop it as a duplicate.
func TestUnknownOutcomeStaysUnknown(t *testing.T) {
	t.Parallel()
	for _, code := range []*kerr.Error{kerr.RequestTimedOut, kerr.NotLeaderForPartition} {
		t.Run(code.Message, func(t *testing.T) {
			cluster := newCluster(t)
			p := newProducer(t, cluster.ListenAddrs(), shortRetries)
			first, second := numbered(40).Events[:20], numbered(40).Events[20:]
			fault := cluster.Fault(kfake.Fault{Keys: produceRequests, Err: code, Count: -1})
			outcomes, err := publishBatch(t, p, event.Batch{Events: first})
			requireProblem(t, problem.BrokerFailed, err)
			requireAll(t, event.Unknown, outcomes)
			fault.Remove()

			requirePublished(t, p, event.Batch{Events: second})
			got := ids(consume(t, cluster.ListenAddrs(), fleetTopic))
			require.Subset(t, got, eventIDs(event.Batch{Events: second}))
		})
	}
}

func TestRetryThatTheDeadlineEndsKeepsTheBrokersCause(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs())
	requirePublished(t, p, numbered(1))
	fault := cluster.Fault(kfake.Fault{Keys: produceRequests, Err: kerr.RequestTimedOut})
	cluster.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) {
		if fault.Hits() > 0 {
			cluster.SleepControl(func() { <-t.Context().Done() })
		}
		return nil, nil, false
	})
	outcomes, err := p.Publish(t.Context(), numbered(1), event.NewDeadline(time.Now().Add(time.Second)))
	requireAll(t, event.Unknown, outcomes)
	require.True(t, wire.LacksReplicas(err), err)
}

func TestUnknownBatchKeepsItsProducerID(t *testing.T) {
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs())
	cluster.Fault(
		kfake.Fault{Keys: produceRequests, Err: kerr.RequestTimedOut}, // kfake appends despite the error
		kfake.Fault{Keys: produceRequests, Err: kerr.OutOfOrderSequenceNumber},
	)
	batch := event.Batch{Events: []event.Event{{ID: "once", Key: []byte("k")}}}
	requirePublished(t, p, batch)
	require.Equal(t, []string{"once"}, ids(consume(t, cluster.ListenAddrs(), fleetTopic)))
}

func TestDuplicateSequenceCountsAsPublished(t *testing.T) {
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs(), shortRetries)
	cluster.Fault(
		kfake.Fault{Keys: produceRequests, Err: kerr.RequestTimedOut}, // kfake appends despite the error
		kfake.Fault{Keys: produceRequests, Err: kerr.DuplicateSequenceNumber, Count: -1},
	)
	requirePublished(t, p, event.Batch{Events: []event.Event{{ID: "once", Key: []byte("k")}}})
	require.Equal(t, []string{"once"}, ids(consume(t, cluster.ListenAddrs(), fleetTopic)))
}

// The earlier attempt may have been appended despite the later refusal.
func TestRefusalAfterUnknownIsUnknown(t *testing.T) {
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs())
	cluster.Fault(
		kfake.Fault{Keys: produceRequests, Err: kerr.RequestTimedOut},
		kfake.Fault{Keys: produceRequests, Err: kerr.InvalidRecord},
	)
	outcomes, err := publishBatch(t, p, event.Batch{Events: []event.Event{{ID: "once", Key: []byte("k")}}})
	requireProblem(t, problem.BrokerFailed, err)
	requireAll(t, event.Unknown, outcomes)
}

func TestNotAppendedIsUnsent(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs(), shortRetries)
	fault := cluster.Fault(kfake.Fault{Keys: produceRequests, Err: kerr.NotEnoughReplicas, Count: -1})
	outcomes, err := publishBatch(t, p, numbered(20))
	requireProblem(t, problem.BrokerFailed, err)
	requireAll(t, event.Unsent, outcomes)
	fault.Remove()
	requirePublished(t, p, numbered(20))
	require.Len(t, consume(t, cluster.ListenAddrs(), fleetTopic), 20)
}

func TestLostAcknowledgementMakesNoDuplicate(t *testing.T) {
	cluster := newCluster(t)
	proxy := testnet.NewKafkaProxy(t, cluster.ListenAddrs()[0])
	p := newProducer(t, []string{proxy.Address()})
	requirePublished(t, p, event.Batch{Events: numbered(30).Events[:10]})
	var lost atomic.Bool
	proxy.OnResponse(func(client net.Conn, response []byte) error {
		if lost.CompareAndSwap(false, true) {
			return net.ErrClosed
		}
		return testnet.WriteFrame(client, response)
	})
	requirePublished(t, p, event.Batch{Events: numbered(30).Events[10:]})
	require.True(t, lost.Load())
	require.ElementsMatch(t, eventIDs(numbered(30)), ids(consume(t, cluster.ListenAddrs(), fleetTopic)))
}

func TestDroppedConnection(t *testing.T) {
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs())
	cluster.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) {
		return nil, errors.New("dropped by the test"), true
	})
	requirePublished(t, p, numbered(20))
	require.Len(t, consume(t, cluster.ListenAddrs(), fleetTopic), 20)
}

func TestLeaderMoves(t *testing.T) {
	cluster := newCluster(t, kfake.NumBrokers(3))
	p := newProducer(t, cluster.ListenAddrs())
	requirePublished(t, p, event.Batch{Events: numbered(40).Events[:20]})
	for partition := range int32(4) {
		leader := cluster.LeaderFor(fleetTopic, partition)
		require.NoError(t, cluster.MoveTopicPartition(fleetTopic, partition, (leader+1)%3))
	}
	requirePublished(t, p, event.Batch{Events: numbered(40).Events[20:]})
	require.ElementsMatch(t, eventIDs(numbered(40)), ids(consume(t, cluster.ListenAddrs(), fleetTopic)))
}

// sarama's own producer reorders in this case.
func TestOrderSurvivesARetry(t *testing.T) {
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs())
	var want []string
	for n := range 5 {
		if n == 1 {
			cluster.Fault(kfake.Fault{Keys: produceRequests, Err: kerr.NotLeaderForPartition})
		}
		batch := event.Batch{}
		for i := range 10 {
			id := fmt.Sprintf("%d-%d", n, i)
			batch.Events = append(batch.Events, event.Event{ID: id, Key: []byte("one key"), Payload: filler(100)})
			want = append(want, id)
		}
		requirePublished(t, p, batch)
	}
	require.Equal(t, want, ids(consume(t, cluster.ListenAddrs(), fleetTopic)))
}

// A starting broker issues no producer ids.
func TestProducerIDIsWaitedFor(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	fault := cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.InitProducerID}, Err: kerr.CoordinatorLoadInProgress, Count: 3})
	p := newProducer(t, cluster.ListenAddrs())
	require.NoError(t, p.Probe(t.Context()))
	require.Equal(t, 3, fault.Hits())
	requirePublished(t, p, numbered(20))
}

// Publish returns at the deadline, and events reported as Unsent never reach the topic.
func TestSlowBroker(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs())
	requirePublished(t, p, numbered(1))
	slow := make(chan struct{})
	release := sync.OnceFunc(func() { close(slow) })
	defer release()
	cluster.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) {
		cluster.SleepControl(func() { <-slow })
		return nil, nil, false
	})
	// With one key, the first round sends only the first mebibyte.
	batch := event.Batch{}
	for i := range 40 {
		batch.Events = append(batch.Events, event.Event{ID: fmt.Sprint("slow-", i), Key: []byte("one key"), Payload: filler(100 << 10)})
	}
	deadline := time.Now().Add(500 * time.Millisecond)
	outcomes, err := p.Publish(t.Context(), batch, event.NewDeadline(deadline))
	require.WithinDuration(t, deadline, time.Now(), deadlineSlack)
	requireProblem(t, problem.Unreachable, err)
	unknown := count(outcomes, event.Unknown)
	require.Positive(t, unknown)
	requireAll(t, event.Unsent, outcomes[unknown:])
	release()

	requirePublished(t, p, numbered(1))
	for _, id := range ids(consume(t, cluster.ListenAddrs(), fleetTopic)) {
		for i := unknown; i < len(batch.Events); i++ {
			require.NotEqual(t, batch.Events[i].ID, id, "an Unsent event was delivered")
		}
	}
}

// The producer waits for slow replication instead of resending.
func TestSlowReplication(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs(), func(c *publish.Config) {
		c.RequestTimeout, c.ReplicationTimeout = 100*time.Millisecond, timeout
	})
	requirePublished(t, p, numbered(1))
	cluster.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) {
		cluster.SleepControl(func() { time.Sleep(2500 * time.Millisecond) }) // Other requests time out after 2.1 s.
		return nil, nil, false
	})
	produced := cluster.Fault(kfake.Fault{Keys: produceRequests, Observe: true, Count: -1})
	requirePublished(t, p, numbered(10))
	require.Equal(t, 1, produced.Hits())
}

func TestCancelledPublish(t *testing.T) {
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs())
	requirePublished(t, p, numbered(1))
	ctx, cancel := context.WithCancel(t.Context())
	arrived := false
	cluster.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) {
		if arrived {
			return nil, nil, false // The next request can arrive while the first is still delayed.
		}
		arrived = true
		cancel()
		cluster.SleepControl(func() { <-ctx.Done() })
		return nil, nil, true
	})
	outcomes, err := p.Publish(ctx, numbered(10), event.NewDeadline(time.Now().Add(timeout)))
	require.ErrorIs(t, err, context.Canceled)
	requireAll(t, event.Unknown, outcomes)
	requirePublished(t, p, numbered(10))
}

func TestClose(t *testing.T) {
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs())
	requirePublished(t, p, numbered(1))
	arrived, release := make(chan struct{}), make(chan struct{})
	defer close(release)
	cluster.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) {
		close(arrived)
		cluster.SleepControl(func() { <-release })
		return nil, nil, true
	})
	published := make(chan []event.Outcome, 1)
	go func() {
		outcomes, _ := p.Publish(context.Background(), numbered(10), event.NewDeadline(time.Now().Add(timeout)))
		published <- outcomes
	}()
	<-arrived
	p.Close()
	requireAll(t, event.Unknown, <-published)

	outcomes, err := p.Publish(t.Context(), numbered(10), event.NewDeadline(time.Now().Add(timeout)))
	require.Error(t, err)
	requireAll(t, event.Unsent, outcomes)
	require.Error(t, p.Probe(t.Context()))
}
