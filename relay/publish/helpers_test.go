package publish_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

const (
	fleetTopic = "orders.events"
	// timeout is generous, for busy machines.
	timeout = 30 * time.Second
	// deadlineSlack is how late a call may return after its deadline. Waiting for a response would
	// take longer.
	deadlineSlack = timeout / 2
)

func newCluster(tb testing.TB, options ...kfake.Opt) *kfake.Cluster {
	tb.Helper()
	c, err := kfake.NewCluster(append([]kfake.Opt{kfake.NumBrokers(1), kfake.SeedTopics(4, fleetTopic)}, options...)...)
	require.NoError(tb, err)
	tb.Cleanup(c.Close)
	return c
}

func configFor(servers []string, change ...func(*publish.Config)) publish.Config {
	config := publish.Config{Kafka: settings.Kafka{BootstrapServers: servers, Compression: settings.LZ4}, Topic: fleetTopic, RequestTimeout: timeout}
	for _, c := range change {
		c(&config)
	}
	return config
}

func newProducer(tb testing.TB, servers []string, change ...func(*publish.Config)) *publish.Producer {
	tb.Helper()
	p, err := publish.New(configFor(servers, change...))
	require.NoError(tb, err)
	tb.Cleanup(p.Close)
	p.AssumeWideLink()
	return p
}

// defaultTimeouts is for tests that restart a broker, which accepts connections long before it
// responds.
func defaultTimeouts(c *publish.Config) { c.RequestTimeout = 0 }

// numbered returns n small events with distinct keys.
func numbered(n int) event.Batch {
	events := make([]event.Event, n)
	for i := range events {
		id := fmt.Sprintf("event-%04d", i)
		events[i] = event.Event{ID: id, Key: []byte("key-" + id), Payload: []byte("payload of " + id)}
	}
	return event.Batch{Events: events}
}

func publishBatch(tb testing.TB, p *publish.Producer, b event.Batch) ([]event.Outcome, error) {
	tb.Helper()
	outcomes, err := p.Publish(tb.Context(), b, event.NewDeadline(time.Now().Add(timeout)))
	require.Len(tb, outcomes, len(b.Events))
	return outcomes, err
}

func requirePublished(tb testing.TB, p *publish.Producer, b event.Batch) {
	tb.Helper()
	outcomes, err := publishBatch(tb, p, b)
	require.NoError(tb, err)
	requireAll(tb, event.Published, outcomes)
}

func requireAll(tb testing.TB, kind event.OutcomeKind, outcomes []event.Outcome) {
	tb.Helper()
	for i, o := range outcomes {
		require.Equal(tb, kind, o.Kind, "outcome %d: %q", i, o.Reason)
	}
}

func count(outcomes []event.Outcome, kind event.OutcomeKind) int {
	n := 0
	for _, o := range outcomes {
		if o.Kind == kind {
			n++
		}
	}
	return n
}

func requireProblem(tb testing.TB, code problem.Code, err error) {
	tb.Helper()
	var p *problem.Problem
	require.ErrorAs(tb, err, &p)
	require.Equal(tb, code, p.Code, "%v", err)
}

// consume reads the whole topic with an independent client library.
func consume(tb testing.TB, servers []string, topic string) []*kgo.Record {
	tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(servers...), kgo.ConsumeTopics(topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchMaxWait(100*time.Millisecond))
	require.NoError(tb, err)
	defer client.Close()
	want := endOffsets(ctx, tb, client, topic)
	var records []*kgo.Record
	for int64(len(records)) < want {
		fetches := client.PollFetches(ctx)
		require.NoError(tb, fetches.Err())
		records = append(records, fetches.Records()...)
	}
	return records
}

// ids are the event ids of the records, in order.
func ids(records []*kgo.Record) []string {
	all := make([]string, len(records))
	for i, r := range records {
		all[i] = header(r, publish.EventIDHeader)
	}
	return all
}

func header(r *kgo.Record, key string) string {
	for _, h := range r.Headers {
		if h.Key == key {
			return string(h.Value)
		}
	}
	return ""
}

func eventIDs(b event.Batch) []string {
	all := make([]string, len(b.Events))
	for i, e := range b.Events {
		all[i] = e.ID
	}
	return all
}

func filler(n int) []byte { return []byte(strings.Repeat("x", n)) }

// noise cannot be compressed.
func noise(n int) []byte {
	bytes := make([]byte, n)
	source := rand.NewChaCha8([32]byte{})
	_, _ = source.Read(bytes)
	return bytes
}

// endOffsets sums the end offsets of all partitions.
func endOffsets(ctx context.Context, tb testing.TB, client *kgo.Client, topic string) int64 {
	tb.Helper()
	ask := kmsg.NewPtrMetadataRequest()
	asked := kmsg.NewMetadataRequestTopic()
	asked.Topic = &topic
	ask.Topics = append(ask.Topics, asked)
	metadata, err := ask.RequestWith(ctx, client)
	require.NoError(tb, err)

	list := kmsg.NewPtrListOffsetsRequest()
	wanted := kmsg.NewListOffsetsRequestTopic()
	wanted.Topic = topic
	for _, p := range metadata.Topics[0].Partitions {
		partition := kmsg.NewListOffsetsRequestTopicPartition()
		partition.Partition, partition.Timestamp = p.Partition, -1
		wanted.Partitions = append(wanted.Partitions, partition)
	}
	list.Topics = append(list.Topics, wanted)
	var sum int64
	for _, shard := range client.RequestSharded(ctx, list) {
		require.NoError(tb, shard.Err)
		for _, at := range shard.Resp.(*kmsg.ListOffsetsResponse).Topics {
			for _, p := range at.Partitions {
				require.Zero(tb, p.ErrorCode)
				sum += p.Offset
			}
		}
	}
	return sum
}

// newProxiedProducer returns a producer that reaches a new cluster only through the proxy.
func newProxiedProducer(t *testing.T, change ...func(*publish.Config)) (*testnet.KafkaProxy, *publish.Producer) {
	t.Helper()
	proxy := testnet.NewKafkaProxy(t, newCluster(t).ListenAddrs()[0])
	return proxy, newProducer(t, []string{proxy.Address()}, change...)
}
