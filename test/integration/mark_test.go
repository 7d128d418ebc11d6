package integration

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func repairOf(topic string, change func(*settings.Replay)) settings.Replay {
	r := settings.Replay{
		Selection: settings.ReplaySelection{FailedBefore: time.Now(), Topics: []string{topic}},
		Execute:   true, Reason: "a wrong topic", RequestedBy: "the test", RowsPerSecond: 100_000,
	}
	change(&r)
	return r
}

func marks(r *settings.Replay) { r.MarkFailed = true }

// The user names a topic that works, while a request with its events is on the way to the broker.
func TestEventsThatAreMarkedOnTheirWayArePublishedOnce(t *testing.T) {
	runParallelWith(t, byShardOrBoth, func(t *testing.T, preset settings.Preset) {
		t.Helper()
		f := newFleetOf(t, sharedDatabase(t), preset).keepingRows()
		f.Settings.Ordering = settings.Ordering{Mode: settings.OrderKey, OnFailed: settings.Halt}
		f.consume()
		arrived, marked := make(chan struct{}), make(chan struct{})
		proxy, arrive := testnet.NewKafkaProxy(t, broker.Addresses()[0]), sync.OnceFunc(func() { close(arrived) })
		proxy.OnProduce(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
			arrive()
			select {
			case <-marked:
			case <-t.Context().Done():
			}
			return forward()
		})
		f.commitTogether("hot", 20)
		f.startVia(proxy)
		<-arrived
		f.commitTogether("hot", 20)
		mark := f.replay(repairOf(f.Name, marks))()
		require.True(t, f.becomesTrue("SELECT count(*) >= 20 FROM relayfleet_replay", soon))
		close(marked)
		require.NoError(t, mark.Wait())
		require.Eventually(t, func() bool { return f.count("status = 'SENT'") == 20 }, soon, often)

		require.NoError(t, f.replay(repairOf(f.Name, func(*settings.Replay) {}))().Wait())
		require.Equal(t, []int64{20, 0}, []int64{*f.result().Replayed, *f.result().FailedAgain})
		f.requireOrdered(0)
	})
}
