package publish_test

import (
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// deliveryMode is what the publisher sees of a fleet's ordering and delivery.
type deliveryMode struct{ isOrdered, hasJournal bool }

var deliveryModes = map[string]deliveryMode{
	"unordered": {}, "ordered": {isOrdered: true}, "exactly once": {isOrdered: true, hasJournal: true},
}

func (m deliveryMode) batchOf(events ...event.Event) event.Batch {
	if m.hasJournal {
		return (&recordingJournal{}).of(events)
	}
	return event.Batch{Events: events}
}

// newProducer returns a producer for topic that knows of another working topic, and does not retry.
// It thus gives a failed chunk up at once, without reporting an outage.
func (m deliveryMode) newProducer(t *testing.T, proxy *testnet.KafkaProxy, topic string) *publish.Producer {
	t.Helper()
	state := publish.NewClusterState(topic, 0)
	state.AddTopics([]string{"working"})
	return newProducer(t, []string{proxy.Address()}, to(topic), sharing(state), func(c *publish.Config) {
		c.Ordered, c.RetryFor, c.Compression = m.isOrdered, noRetry, settings.LZ4
	})
}

// appendAndRefuse lets the broker append the next request, and answers it with code.
func appendAndRefuse(code *kerr.Error, namedRecords ...int32) testnet.ProduceHandler {
	var hasRefused atomic.Bool
	return func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		if hasRefused.Swap(true) {
			return forward()
		}
		return request.ChangeProduceResponse(forward, func(p *kmsg.ProduceResponseTopicPartition) {
			p.ErrorCode, p.BaseOffset = code.Code, -1
			for _, index := range namedRecords {
				p.ErrorRecords = append(p.ErrorRecords, kmsg.ProduceResponseTopicPartitionErrorRecord{RelativeOffset: index})
			}
		})
	}
}

// publishWhenAdmitted sends a batch again while the producer postpones its partition.
func publishWhenAdmitted(t *testing.T, p *publish.Producer, next func() event.Batch) {
	t.Helper()
	for begin := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		outcomes, err := publishBatch(t, p, next())
		require.NoError(t, err)
		if count(outcomes, event.Published) == len(outcomes) {
			return
		}
		require.Less(t, time.Since(begin), timeout)
	}
}

// The proxy answers as AutoMQ does when it has forwarded a request and lost the response.
func realAppendWithoutALeader(t *testing.T, c *kafka.Cluster) {
	t.Helper()
	const topic = "forwarded"
	createTopic(t, c, admin.Topic{Name: topic, Partitions: 1})
	events, mode := numbered(3).Events, deliveryModes["ordered"]
	proxy := testnet.NewKafkaProxy(t, c.Addresses()[0])
	p := mode.newProducer(t, proxy, topic)
	publishWhenAdmitted(t, p, func() event.Batch { return mode.batchOf(events[0]) })

	proxy.OnProduce(appendAndRefuse(kerr.LeaderNotAvailable))
	outcomes, err := publishBatch(t, p, mode.batchOf(events[1]))
	require.NoError(t, err)
	require.Zero(t, count(outcomes, event.Published))
	publishWhenAdmitted(t, p, func() event.Batch { return mode.batchOf(events[2]) })
	require.Equal(t, eventIDs(event.Batch{Events: events}), ids(consume(t, c.Addresses(), topic)))
}

// The broker appends a chunk whatever its answer says. It would drop the next chunk as a repeat if
// that had the same numbers.
func TestNumbersOfAGivenUpChunkGoToNoOtherEvent(t *testing.T) {
	t.Parallel()
	codes := []*kerr.Error{kerr.LeaderNotAvailable, kerr.InvalidRecord}
	if effort.Pick(false, true) {
		codes = nil
		for _, list := range produceErrors {
			codes = append(codes, list...)
		}
	}
	for _, code := range codes {
		for name, mode := range deliveryModes {
			t.Run(code.Message+"/"+name, func(t *testing.T) {
				t.Parallel()
				servers, events := newOnePartition(t), numbered(2).Events
				proxy := testnet.NewKafkaProxy(t, servers[0])
				p := mode.newProducer(t, proxy, journalTopic)
				proxy.OnProduce(appendAndRefuse(code))
				_, _ = publishBatch(t, p, mode.batchOf(events[0])) // TestEveryErrorOfAProduceResponse checks the outcome.
				p.ForgetFailures()
				requirePublished(t, p, mode.batchOf(events[1]))
				require.Contains(t, ids(consume(t, servers, journalTopic)), events[1].ID)
			})
		}
	}
}

func TestChangedChunkGetsNewNumbers(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		code         *kerr.Error
		namedRecords []int32
		payloadBytes int
	}{
		"split":                  {code: kerr.InvalidRecord},
		"without a named record": {code: kerr.InvalidRecord, namedRecords: []int32{3}},
		"against a policy":       {code: kerr.PolicyViolation, namedRecords: []int32{3}},
		"compressed after all":   {code: kerr.MessageTooLarge},
		"uncompressed after all": {code: kerr.UnsupportedForMessageFormat, payloadBytes: 1000},
	} {
		for modeName, mode := range deliveryModes {
			t.Run(name+"/"+modeName, func(t *testing.T) {
				t.Parallel()
				proxy := testnet.NewKafkaProxy(t, newOnePartition(t)[0])
				p := mode.newProducer(t, proxy, journalTopic)
				requirePublished(t, p, mode.batchOf(numbered(1).Events...))
				var mu sync.Mutex
				var numbers []string
				respond := appendAndRefuse(tc.code, tc.namedRecords...)
				proxy.OnProduce(func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
					var batch kmsg.RecordBatch
					if err := batch.ReadFrom(request.Body.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records); err != nil {
						return nil, err
					}
					mu.Lock()
					defer mu.Unlock()
					for i := range batch.NumRecords {
						numbers = append(numbers, fmt.Sprint(batch.ProducerID, batch.ProducerEpoch, batch.FirstSequence+i))
					}
					return respond(request, forward)
				})
				outcomes, err := publishBatch(t, p, mode.batchOf(ofOneKey(4, tc.payloadBytes).Events...))
				require.NoError(t, err)
				require.Equal(t, 4-len(tc.namedRecords), count(outcomes, event.Published))
				mu.Lock()
				defer mu.Unlock()
				slices.Sort(numbers)
				require.Equal(t, numbers, slices.Compact(slices.Clone(numbers)), "producer id, epoch and sequence number of each record")
			})
		}
	}
}

// connectionCounts counts the requests that only a new connection or a new producer id needs.
type connectionCounts struct{ logins, producerIDs atomic.Int64 }

func countConnections(proxy *testnet.KafkaProxy) *connectionCounts {
	var counts connectionCounts
	proxy.OnRequest(func(name, _ string) {
		switch name {
		case kmsg.SASLAuthenticate.Name():
			counts.logins.Add(1)
		case kmsg.InitProducerID.Name():
			counts.producerIDs.Add(1)
		}
	})
	return &counts
}

func TestOutageCostsNoLoginsAndProducerIDs(t *testing.T) {
	t.Parallel()
	for _, code := range []*kerr.Error{kerr.NotEnoughReplicas, kerr.LeaderNotAvailable, kerr.RequestTimedOut} {
		for name, mode := range deliveryModes {
			t.Run(code.Message+"/"+name, func(t *testing.T) {
				t.Parallel()
				cluster := newCluster(t, kfake.SeedTopics(1, journalTopic), kfake.EnableSASL(), kfake.Superuser("PLAIN", "relay", password))
				proxy, state := testnet.NewKafkaProxy(t, cluster.ListenAddrs()[0]), publish.NewClusterState(fleetTopic, 0)
				counts := countConnections(proxy)
				p := newProducer(t, []string{proxy.Address()}, sharing(state), func(c *publish.Config) {
					c.Authentication, c.Ordered, c.RetryFor = plain(t, password), mode.isOrdered, noRetry
				})
				working, failing := numbered(1).Events, forTopic(journalTopic).Events
				requirePublished(t, p, mode.batchOf(working...))
				logins, producerIDs := counts.logins.Load(), counts.producerIDs.Load()
				require.Positive(t, logins)

				fault := cluster.Fault(kfake.Fault{Keys: produceRequests, Topic: journalTopic, Err: code, Count: -1})
				var open *event.Entry
				const rounds = 10
				for range rounds {
					batch := mode.batchOf(failing...)
					j, hasJournal := batch.Journal.(*recordingJournal)
					if hasJournal {
						j.repeat = open
					}
					p.ForgetFailures()
					outcomes, err := publishBatch(t, p, batch)
					require.NoError(t, err)
					require.Zero(t, count(outcomes, event.Published))
					if hasJournal && len(j.end.Parts) > 0 {
						open = &j.end.Entry
					}
					requirePublished(t, p, mode.batchOf(working...))
				}
				require.Equal(t, rounds, fault.Hits())
				require.Equal(t, logins, counts.logins.Load(), "logins")
				if open != nil {
					producerIDs++ // The open entry keeps the first id.
				}
				require.Equal(t, producerIDs, counts.producerIDs.Load(), "producer ids")
			})
		}
	}
}

// A request without a response may still be on its way, and not every broker refuses a lower epoch.
func TestChunkThatMayArriveLateEndsItsProducerID(t *testing.T) {
	t.Parallel()
	servers, events := newOnePartition(t), numbered(2).Events
	proxy := testnet.NewKafkaProxy(t, servers[0])
	counts := countConnections(proxy)
	var sends atomic.Int64
	proxy.OnProduce(func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		switch sends.Add(1) {
		case 1:
			return nil, net.ErrClosed
		case 2:
			return appendAndRefuse(kerr.InvalidTopicException)(request, forward)
		}
		return forward()
	})
	p := newProducer(t, []string{proxy.Address()})
	events[0].Topic = journalTopic
	outcomes, err := publishBatch(t, p, event.Batch{Events: events[:1]})
	require.NoError(t, err)
	requireAll(t, event.Unknown, outcomes)
	requirePublished(t, p, event.Batch{Events: events[1:]})
	require.EqualValues(t, 2, counts.producerIDs.Load())
}
