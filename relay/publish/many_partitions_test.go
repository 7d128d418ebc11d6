package publish_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/publish"
)

func TestManyPartitionsTakeOneRequest(t *testing.T) {
	cluster := newCluster(t, kfake.SeedTopics(500, "wide"))
	p := newProducer(t, cluster.ListenAddrs(), to("wide"))
	requirePublished(t, p, numbered(1))
	var requests atomic.Int32
	cluster.Control(func(kmsg.Request) (kmsg.Response, error, bool) {
		requests.Add(1)
		return nil, nil, false
	})
	requirePublished(t, p, numbered(500))
	require.EqualValues(t, 1, requests.Load())
}

// Kafka names the leader of a new topic's partitions before it has created their logs.
// Here 80 more are ready with each request: the backoffs add up to 2.5 s, beyond RetryFor.
func TestRetriesContinueWhilePartitionsRecover(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.SeedTopics(500, "wide"))
	var ready int32
	cluster.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		ready += 80
		topic := kmsg.ProduceResponseTopic{Topic: "wide"}
		for _, partition := range r.(*kmsg.ProduceRequest).Topics[0].Partitions {
			result := kmsg.ProduceResponseTopicPartition{Partition: partition.Partition}
			if partition.Partition >= ready {
				result.ErrorCode = kerr.NotLeaderForPartition.Code
			}
			topic.Partitions = append(topic.Partitions, result)
		}
		response := r.ResponseKind().(*kmsg.ProduceResponse)
		response.Topics = append(response.Topics, topic)
		return response, nil, true
	})
	p := newProducer(t, cluster.ListenAddrs(), to("wide"), func(c *publish.Config) { c.RetryFor = time.Second })
	requirePublished(t, p, numbered(500))
}
