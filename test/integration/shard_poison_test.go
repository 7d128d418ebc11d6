package integration

import (
	"bytes"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// Of two relays, the one that sends the poison event gets SIGKILL and is replaced.
func TestPoisonEventThatCrashesShardOwnersFailsAlone(t *testing.T) {
	t.Parallel()
	const maxAttempts = 3
	f := newFleet(t).keepingRows()
	f.useLongLease()
	f.Settings.Retry = settings.Retry{MaxAttempts: maxAttempts}
	f.Settings.Kafka.Compression = settings.CompressionNone // The proxy has to find the event.
	f.produce(500)
	f.commitTogether("poison", 5)
	poison := f.addPoison()
	f.produce(500)
	f.consume()

	kills, relays := 0, []*observedRelay{f.startObserved(poison), f.startObserved(poison)}
	for until := time.Now().Add(2 * soon); f.count("status = 'READY'") > 0 && time.Now().Before(until); time.Sleep(often) {
		for i, r := range relays {
			if r.sendsPoison.Load() {
				r.kill()
				kills++
				require.LessOrEqual(t, kills, maxAttempts+1)
				relays[i] = f.startObserved(poison)
			}
		}
	}
	require.GreaterOrEqual(t, kills, maxAttempts)
	require.NoError(t, f.awaitVerdict(1).Err())
	require.EqualValues(t, 1005, f.count("status = 'SENT' AND attempts IS NULL AND next_attempt_at IS NULL"))
	require.EqualValues(t, 1, f.count("status = 'FAILED' AND event_id = $1 AND last_error LIKE '%may have been published%'", poison))
}

type observedRelay struct {
	*relay
	sendsPoison atomic.Bool
}

// startObserved starts a relay whose requests with the poison event get no response.
func (f *fleet) startObserved(poison string) *observedRelay {
	f.t.Helper()
	r, proxy := &observedRelay{}, testnet.NewKafkaProxy(f.t, broker.Addresses()[0])
	proxy.OnProduce(func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		if !bytes.Contains(request.Raw, []byte(poison)) {
			return forward()
		}
		r.sendsPoison.Store(true)
		<-f.t.Context().Done()
		return nil, net.ErrClosed
	})
	r.relay = f.startVia(proxy)
	return r
}
