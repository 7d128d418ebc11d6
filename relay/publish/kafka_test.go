package publish_test

import (
	"fmt"
	"sort"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// The subtests share one broker and use separate topics.
func TestRealKafka(t *testing.T) {
	cluster := kafka.StartForTest(t, kafka.Options{})
	type part struct {
		name string
		run  func(*testing.T, *kafka.Cluster)
	}
	quick := []part{
		{"records arrive unchanged", realRecords},
		{"record format", realRecordFormat},
		{"topic appears", realTopicAppears},
		{"oversize", realOversize},
		{"exact size limit", realExactLimit},
		{"record named by the broker", realNamedRecord},
		{"added partitions", realAddedPartitions},
		{"retries keep their partitions", realRetriesKeepPartitions},
		{"append without a leader", realAppendWithoutALeader},
		{"frozen broker", realFrozenBroker},
	}
	slow := []part{
		{"killed broker", realKilledBroker},
		{"memory", realMemory}, // Last: a killed broker would have to recover hundreds of MB.
	}
	for _, part := range append(quick, effort.Pick(nil, slow)...) {
		t.Run(part.name, func(t *testing.T) { part.run(t, cluster) })
	}
}

// createTopic waits until every partition answers. A broker names the leaders before it has opened
// their logs, and on a busy machine that takes so long that a producer postpones the events.
func createTopic(t *testing.T, c *kafka.Cluster, topic admin.Topic) {
	t.Helper()
	topic.Replicas = max(topic.Replicas, 1)
	require.NoError(t, c.Admin().CreateTopic(t.Context(), topic))
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		_, err := c.Admin().Records(topic.Name)
		assert.NoError(t, err)
	}, timeout, 50*time.Millisecond)
}

func to(topic string) func(*publish.Config) {
	return func(c *publish.Config) { c.Topic = topic }
}

func realRecords(t *testing.T, c *kafka.Cluster) {
	t.Helper()
	for _, compression := range []settings.Compression{settings.LZ4, settings.Zstd, settings.Gzip, settings.CompressionNone} {
		topic := "records." + string(compression)
		createTopic(t, c, admin.Topic{Name: topic, Partitions: 12})
		p := newProducer(t, c.Addresses(), to(topic), func(c *publish.Config) { c.Compression = compression })
		require.NoError(t, p.Probe(t.Context()))
		batch := numbered(500)
		batch.Events[0].Key = []byte("foobar")
		batch.Events[1].Payload = nil
		batch.Events[2].Payload = []byte{}
		batch.Events[3].Headers = []event.Header{{Key: "h", Value: []byte("v")}}
		requirePublished(t, p, batch)
		got := consume(t, c.Addresses(), topic)
		require.ElementsMatch(t, eventIDs(batch), ids(got))
		for _, r := range got {
			switch header(r, publish.EventIDHeader) {
			case batch.Events[0].ID:
				require.EqualValues(t, (-790332482&0x7fffffff)%12, r.Partition)
			case batch.Events[1].ID:
				require.Nil(t, r.Value)
			case batch.Events[2].ID:
				require.Equal(t, []byte{}, r.Value)
			case batch.Events[3].ID:
				require.Equal(t, "v", header(r, "h"))
			}
		}
	}
}

func realTopicAppears(t *testing.T, c *kafka.Cluster) {
	t.Helper()
	p := newProducer(t, c.Addresses(), to("appears"))
	requireProblem(t, problem.TopicMissing, p.Probe(t.Context()))
	outcomes, err := publishBatch(t, p, numbered(10))
	requireProblem(t, problem.TopicMissing, err)
	requireAll(t, event.Unsent, outcomes)
	createTopic(t, c, admin.Topic{Name: "appears", Partitions: 3})
	require.NoError(t, p.Probe(t.Context()))
	requirePublished(t, p, numbered(10))
	require.Len(t, consume(t, c.Addresses(), "appears"), 10)
}

func realOversize(t *testing.T, c *kafka.Cluster) {
	t.Helper()
	createTopic(t, c, admin.Topic{Name: "narrow", Partitions: 2, Config: map[string]string{"max.message.bytes": "3000"}})
	p := newProducer(t, c.Addresses(), to("narrow"), uncompressed)
	batch := numbered(100)
	batch.Events[40].Payload = filler(4000)
	for range 2 {
		outcomes, err := publishBatch(t, p, batch)
		require.NoError(t, err)
		require.Equal(t, event.PermanentError, outcomes[40].Kind)
		require.Equal(t, 99, count(outcomes, event.Published))
		// Makes the producer's cached limit stale for the second batch.
		require.NoError(t, c.Admin().ConfigureTopic("narrow", map[string]string{"max.message.bytes": "1000"}))
	}
	require.Len(t, consume(t, c.Addresses(), "narrow"), 2*99)
}

// A record of exactly the limit is published with every compression. One more byte fails that
// record only.
func realExactLimit(t *testing.T, c *kafka.Cluster) {
	t.Helper()
	const limit, value = 100_000, 99_800
	createTopic(t, c, admin.Topic{Name: "exact", Partitions: 1, Config: map[string]string{"max.message.bytes": strconv.Itoa(limit)}})
	plain := newProducer(t, c.Addresses(), to("exact"), uncompressed)
	fits := sort.Search(limit, func(n int) bool { return !publishes(t, plain, value+n) }) - 1
	require.Positive(t, fits)
	for _, compression := range []settings.Compression{settings.LZ4, settings.Zstd} {
		p := newProducer(t, c.Addresses(), to("exact"), func(c *publish.Config) { c.Compression = compression })
		require.True(t, publishes(t, p, value+fits), compression)
		require.False(t, publishes(t, p, value+fits+1), compression)
	}
}

// publishes reports whether a value of size bytes is published among a thousand small ones.
func publishes(t *testing.T, p *publish.Producer, size int) bool {
	t.Helper()
	batch := numbered(1000)
	batch.Events[500].Payload = noise(size)
	outcomes, err := publishBatch(t, p, batch)
	require.NoError(t, err)
	require.GreaterOrEqual(t, count(outcomes, event.Published), 999)
	return outcomes[500].Kind == event.Published
}

// A compacted topic refuses keyless records, and Kafka names them.
func realNamedRecord(t *testing.T, c *kafka.Cluster) {
	t.Helper()
	createTopic(t, c, admin.Topic{Name: "compacted", Partitions: 1, Config: map[string]string{"cleanup.policy": "compact"}})
	p := newProducer(t, c.Addresses(), to("compacted"))
	batch := numbered(100)
	batch.Events[17].Key, batch.Events[71].Key = nil, nil
	outcomes, err := publishBatch(t, p, batch)
	require.NoError(t, err)
	require.Equal(t, event.PermanentError, outcomes[17].Kind)
	require.Equal(t, event.PermanentError, outcomes[71].Kind)
	require.Contains(t, outcomes[71].Reason, "Compacted topic cannot accept message without key")
	require.Equal(t, 98, count(outcomes, event.Published))
	require.Len(t, consume(t, c.Addresses(), "compacted"), 98)
}

func realFrozenBroker(t *testing.T, c *kafka.Cluster) {
	t.Helper()
	createTopic(t, c, admin.Topic{Name: "frozen", Partitions: 3})
	p := newProducer(t, c.Addresses(), to("frozen"), defaultTimeouts)
	requirePublished(t, p, event.Batch{Events: numbered(1).Events})
	t.Cleanup(func() { _ = c.ResumeBroker(0) }) // Later subtests need the broker even if this one fails.
	require.NoError(t, c.PauseBroker(t.Context(), 0))
	var outcomes []event.Outcome
	var err error
	for range 3 {
		deadline := time.Now().Add(300 * time.Millisecond)
		outcomes, err = p.Publish(t.Context(), numbered(100), event.NewDeadline(deadline))
		require.WithinDuration(t, deadline, time.Now(), deadlineSlack)
		requireProblem(t, problem.Unreachable, err)
		require.Zero(t, count(outcomes, event.Published))
	}
	requireAll(t, event.Unsent, outcomes) // No connection is left by the third batch.
	require.NoError(t, c.ResumeBroker(0))
	requireUsable(t, p)
	requirePublished(t, p, numbered(100))
	// The first batch may be there twice, the other two must not.
	require.LessOrEqual(t, len(consume(t, c.Addresses(), "frozen")), 1+100+100)
}

func requireUsable(t *testing.T, p *publish.Producer) {
	t.Helper()
	require.Eventually(t, func() bool { return p.Probe(t.Context()) == nil }, 2*timeout, 20*time.Millisecond)
}

func realKilledBroker(t *testing.T, c *kafka.Cluster) {
	t.Helper()
	createTopic(t, c, admin.Topic{Name: "killed", Partitions: 6})
	p := newProducer(t, c.Addresses(), to("killed"), defaultTimeouts)
	var published, uncertain []string
	send := func(n int) (found error) {
		batch := event.Batch{}
		for i := range 50 {
			id := fmt.Sprintf("%d-%d", n, i)
			batch.Events = append(batch.Events, event.Event{ID: id, Key: []byte(id), Payload: filler(200)})
		}
		outcomes, err := publishBatch(t, p, batch)
		for i, o := range outcomes {
			switch o.Kind {
			case event.Published:
				published = append(published, batch.Events[i].ID)
			case event.Unknown:
				uncertain = append(uncertain, batch.Events[i].ID)
			default:
				require.Equal(t, event.Unsent, o.Kind)
			}
		}
		return err
	}
	require.NoError(t, send(0))
	require.NoError(t, c.KillBroker(t.Context(), 0))
	requireProblem(t, problem.Unreachable, send(1))
	requireProblem(t, problem.Unreachable, send(2))
	require.NoError(t, c.StartBroker(t.Context(), 0))
	requireUsable(t, p)
	// On a busy machine, leader election takes longer than the producer retries.
	next, until := 3, time.Now().Add(2*timeout)
	for ; send(next) != nil; next++ {
		require.Less(t, time.Now(), until, "nothing can be sent")
	}

	got := ids(consume(t, c.Addresses(), "killed"))
	require.Subset(t, got, published)
	require.Subset(t, append(published, uncertain...), got)
}
