package publish_test

import (
	"encoding/binary"
	"math"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// The producer waits out the throttle time, unless the deadline comes first.
func TestThrottling(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs())
	requirePublished(t, p, numbered(1))
	const long = 900 * time.Millisecond
	throttle(cluster, long)
	begin := time.Now()
	deadline := begin.Add(300 * time.Millisecond)
	outcomes, err := p.Publish(t.Context(), numbered(1), event.NewDeadline(deadline))
	require.WithinDuration(t, deadline, time.Now(), deadlineSlack)
	require.NoError(t, err, "throttling is no outage")
	requireAll(t, event.Unsent, outcomes)
	requirePublished(t, p, numbered(1))
	require.GreaterOrEqual(t, time.Since(begin), long, "the next batch waits too")

	const throttleTime = 400 * time.Millisecond
	throttle(cluster, throttleTime)
	begin = time.Now()
	requirePublished(t, p, numbered(1))
	require.GreaterOrEqual(t, time.Since(begin), throttleTime)
}

func TestNonProduceThrottlingIsIgnored(t *testing.T) {
	cluster := newCluster(t)
	throttled := 0
	cluster.ControlKey(int16(kmsg.InitProducerID), func(r kmsg.Request) (kmsg.Response, error, bool) {
		response := r.ResponseKind().(*kmsg.InitProducerIDResponse)
		response.ThrottleMillis, response.ErrorCode = math.MaxInt32, kerr.CoordinatorLoadInProgress.Code
		throttled++
		return response, nil, true
	})
	requirePublished(t, newProducer(t, cluster.ListenAddrs()), numbered(10))
	require.Equal(t, 1, throttled)
}

func TestMetadataRequestWaitsOutThrottling(t *testing.T) {
	t.Parallel()
	proxy, p := newProxiedProducer(t, func(c *publish.Config) { c.RequestTimeout = 100 * time.Millisecond })
	requirePublished(t, p, numbered(1))
	const throttleTime = 4 * time.Second // Requests time out after 2.1 s.
	var once sync.Once
	proxy.OnResponse(func(client net.Conn, response []byte) error {
		delay := time.Duration(0)
		once.Do(func() {
			binary.BigEndian.PutUint32(response[len(response)-4:], uint32(throttleTime.Milliseconds()))
			delay = throttleTime
		})
		defer time.Sleep(delay)
		return testnet.WriteFrame(client, response)
	})
	requirePublished(t, p, numbered(1))
	batch := numbered(2)
	batch.Events[1].Topic = "another"
	_, err := publishBatch(t, p, batch)
	require.NoError(t, err)
}

// throttle fails the next produce request with a throttle time.
func throttle(c *kfake.Cluster, d time.Duration) {
	c.ControlKey(int16(kmsg.Produce), func(r kmsg.Request) (kmsg.Response, error, bool) {
		response := r.ResponseKind().(*kmsg.ProduceResponse)
		response.ThrottleMillis = int32(d.Milliseconds())
		for _, topic := range r.(*kmsg.ProduceRequest).Topics {
			result := kmsg.NewProduceResponseTopic()
			result.Topic = topic.Topic
			for _, partition := range topic.Partitions {
				p := kmsg.NewProduceResponseTopicPartition()
				p.Partition, p.ErrorCode = partition.Partition, kerr.NotEnoughReplicas.Code
				result.Partitions = append(result.Partitions, p)
			}
			response.Topics = append(response.Topics, result)
		}
		return response, nil, true
	})
}
