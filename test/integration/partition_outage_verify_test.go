//go:build verify

//verify:check faults/servers

package integration

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// One partition appends every batch and answers that it has no leader, as AutoMQ does when it has
// forwarded a request and lost the response. Single events make all batches equally long, so the
// broker would take one for a repeat of another if they had the same numbers.
func TestBrokerLimitsOfAPartitionThatAppendsAndRefuses(t *testing.T) {
	t.Parallel()
	for name, newRowsFleet := range map[string]func(*testing.T) *fleet{
		"in rows":      newRowsFleet,
		"by shard":     newFleet,
		"exactly once": func(t *testing.T) *fleet { t.Helper(); return newFleet(t).deliveringExactlyOnce() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newRowsFleet(t)
			f.useLongLease()
			f.consume()
			proxy := testnet.NewKafkaProxy(t, broker.Addresses()[0])
			var connections, producerIDs, refusals atomic.Int64
			proxy.OnRequest(func(name, _ string) {
				switch name {
				case kmsg.ApiVersions.Name(): // Each connection begins with it, before its login.
					connections.Add(1)
				case kmsg.InitProducerID.Name():
					producerIDs.Add(1)
				}
			})
			r := f.startVia(proxy)
			stopLoad := f.produceLightly()
			f.awaitReceipts(20)
			proxy.OnProduce(func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
				return request.ChangeProduceResponse(forward, func(p *kmsg.ProduceResponseTopicPartition) {
					if p.Partition == 0 {
						p.ErrorCode, p.BaseOffset = kerr.LeaderNotAvailable.Code, -1
						refusals.Add(1)
					}
				})
			})
			r.await("the partition is named", func(c report.Report) bool { return len(c.RefusingTopics) == 1 })
			awaitRefusals := func(n int64) {
				refusals.Store(0)
				require.Eventually(t, func() bool { return refusals.Load() >= n }, soon, often)
			}
			awaitRefusals(5) // The batches that were in flight end.
			connections.Store(0)
			producerIDs.Store(0)
			awaitRefusals(15)
			t.Logf("%d refusals, %d connections, %d producer ids", refusals.Load(), connections.Load(), producerIDs.Load())
			// Each of four workers may still connect for the first time, or replace an id that an entry has.
			assert.LessOrEqual(t, connections.Load(), int64(8), "connections")
			assert.LessOrEqual(t, producerIDs.Load(), int64(4), "producer ids")

			proxy.OnProduce(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) { return forward() })
			stopLoad()
			if f.Settings.Delivery == settings.ExactlyOnce {
				f.requireOnceInOrder()
				return
			}
			verdict := f.awaitVerdict(0) // It has duplicates.
			require.Zero(t, verdict.Lost+verdict.Unsent+verdict.Failed, "%s", verdict)
		})
	}
}

// A worker connects before the first batch, so that no batch needs the health check's connections.
func TestBrokerLimitsOnConnectionsStopNoIdleRelay(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.consume()
	proxy := testnet.NewKafkaProxy(t, broker.Addresses()[0])
	var producerIDs atomic.Int64
	proxy.OnRequest(func(name, _ string) {
		if name == kmsg.InitProducerID.Name() {
			producerIDs.Add(1)
		}
	})
	f.startVia(proxy).awaitRunning()
	require.Eventually(t, func() bool { return producerIDs.Load() >= 2 }, 30*time.Second, often, "a worker connects without a batch")
	proxy.RefuseNewConnections()
	f.produce(200)
	f.requireDelivered()
}
