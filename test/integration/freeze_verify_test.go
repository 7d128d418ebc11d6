//go:build verify

//verify:check faults/servers

package integration

import (
	"net"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// Each relay freezes for longer than its lease while it sends the event, and all wake up only after
// the verdict.
func TestThreeFreezesLeaveNoEventFailed(t *testing.T) {
	runParallelWith(t, bothWays, testThreeFreezesLeaveNoEventFailed)
}

func testThreeFreezesLeaveNoEventFailed(t *testing.T, preset settings.Preset) {
	t.Helper()
	const maxAttempts = 3
	f := newFleetOf(t, sharedDatabase(t), preset).keepingRows()
	f.Settings.Retry = settings.Retry{MaxAttempts: maxAttempts}
	f.commitTogether("order-1", 1)
	f.consume()
	var frozen []*relay
	for range maxAttempts {
		var isSending atomic.Bool
		proxy := testnet.NewKafkaProxy(t, broker.Addresses()[0])
		proxy.OnProduce(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
			if isSending.Swap(true) {
				return forward()
			}
			<-t.Context().Done()
			return nil, net.ErrClosed
		})
		r := f.startVia(proxy)
		require.Eventually(t, isSending.Load, soon, often)
		require.NoError(t, r.Freeze(t.Context()))
		frozen = append(frozen, r)
	}
	f.start()
	require.Eventually(t, func() bool { return f.count("status = 'FAILED'") == 1 }, soon, often)
	for _, r := range frozen {
		require.NoError(t, r.Thaw())
	}
	require.Eventually(t, func() bool { return f.count("status = 'SENT'") == 1 }, soon, often)
}
