package publish_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
)

// inTableOrder returns events as the store claims them with ordering mode Table. Every third has no
// key.
func inTableOrder(count int) event.Batch {
	batch := numbered(count)
	for i := range batch.Events {
		batch.Events[i].OrderedBy = []byte("table")
		if i%3 == 0 {
			batch.Events[i].Key = nil
		}
	}
	return batch
}

func partitionInTableOrder(e event.Event) int32 {
	if e.Key == nil {
		return 0
	}
	return partitionOf(e.Key, allPartitions)
}

func TestTableOrderLetsNoEventPassARefusedOne(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.BrokerConfigs(map[string]string{"message.max.bytes": "100000"}))
	p := newProducer(t, cluster.ListenAddrs(), uncompressed, func(c *publish.Config) { c.Ordered = true })
	for name, spoil := range map[string]func(*event.Event){
		"too large":             func(e *event.Event) { e.Payload = filler(200_000) },
		"invalid":               func(e *event.Event) { e.Invalid = "headers is not a JSON object" },
		"its own topic missing": func(e *event.Event) { e.Topic = "not.there" },
	} {
		for _, refused := range []int{9, 10} { // The first has no key.
			batch := inTableOrder(60)
			spoil(&batch.Events[refused])
			outcomes, err := publishBatch(t, p, batch)
			require.NoError(t, err)
			requireAll(t, event.Published, outcomes[:refused])
			require.NotEmpty(t, outcomes[refused].Reason)
			for i := refused + 1; i < len(outcomes); i++ {
				// Other partitions get their records before the broker refuses one.
				if name != "too large" || partitionInTableOrder(batch.Events[i]) == partitionInTableOrder(batch.Events[refused]) {
					require.Equal(t, event.Unsent, outcomes[i].Kind, "%s: event %d behind %d", name, i, refused)
				}
			}
		}
	}
}

func TestTableOrderKeepsEventsWithoutAKeyInOnePartition(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs(), sharing(publish.NewClusterState(fleetTopic, 0)), func(c *publish.Config) { c.Ordered = true })
	fault := cluster.Fault(kfake.Fault{Keys: produceRequests, Topic: fleetTopic, Partitions: []int32{0}, Err: kerr.NotEnoughReplicas, Count: -1})
	for begin, isPostponed := time.Now(), false; !isPostponed; {
		require.Less(t, time.Since(begin), timeout)
		outcomes, err := publishBatch(t, p, inTableOrder(30))
		require.NoError(t, err)
		require.NotEqual(t, event.Published, outcomes[0].Kind)
		isPostponed = outcomes[0].RetryAfter > 0
	}
	fault.Remove()
	time.Sleep(time.Second)
	batch := inTableOrder(12)
	for i := range batch.Events { // Without an order, each would begin a run on the next partition.
		batch.Events[i].Payload = filler(70 << 10)
	}
	requirePublished(t, p, batch)
	for _, r := range consume(t, cluster.ListenAddrs(), fleetTopic) {
		require.Equal(t, partitionInTableOrder(event.Event{Key: r.Key}), r.Partition)
	}
}
