package integration

import (
	"net"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// A fleet under load rolls to ExactlyOnce, back, and forward again. The relays without a journal
// ignore an entry and leave it stale. The broker has the batch of that entry or not.
func TestSwitchingDeliveryLosesNothingAndKeepsTheOrder(t *testing.T) {
	t.Parallel()
	for _, lost := range everyNth(2, []produceFault{responseLost, requestLost}) {
		t.Run(string(lost), func(t *testing.T) {
			t.Parallel()
			s := &deliverySwitch{fleet: newFleet(t), lost: lost}
			s.useLongLease()
			s.consume()
			endChange := s.Faults.BeginException("delivery changed", s.Name)
			plain := s.startPlain()
			stop := s.produceSteadily(200)
			plain.awaitShards(shards.Count)
			require.NoError(t, s.Tables.CreateJournal(t.Context(), s.Role))

			first := s.startJournaling()
			s.replace(plain, first.relay)

			plain = s.startPlain()
			s.awaitOverlap(plain)
			s.killWithOpenEntry(first)
			s.awaitOutboxPassed()
			require.True(t, s.becomesTrue("SELECT EXISTS (SELECT FROM relayfleet_journal WHERE entry IS NOT NULL)", 0), "a stale entry")

			journaling := s.startJournaling()
			s.replace(plain, journaling.relay)
			endChange()

			// The change is over, so a kill causes no duplicate.
			var lastOfChange int64
			require.NoError(t, s.Owner.QueryRow(t.Context(), "SELECT max(id) FROM orders").Scan(&lastOfChange))
			s.awaitOutboxPassed()
			s.killWithOpenEntry(journaling)
			s.startJournaling()
			s.awaitOutboxPassed()
			stop()
			s.requireVerdict(lastOfChange)
		})
	}
}

type deliverySwitch struct {
	*fleet
	lost produceFault
}

// journalingRelay has delivery ExactlyOnce. Once isDoomed is set, its produce requests get no
// response.
type journalingRelay struct {
	*relay
	isDoomed, isStuck atomic.Bool
}

func (s *deliverySwitch) startPlain() *relay {
	s.Settings.Delivery = ""
	return s.start()
}

func (s *deliverySwitch) startJournaling() *journalingRelay {
	r, proxy := &journalingRelay{}, testnet.NewKafkaProxy(s.t, broker.Addresses()[0])
	proxy.OnProduce(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		if !r.isDoomed.Load() {
			return forward()
		}
		if s.lost == responseLost {
			_, _ = forward()
		}
		r.isStuck.Store(true)
		<-s.t.Context().Done()
		return nil, net.ErrClosed
	})
	s.Settings.Delivery = settings.ExactlyOnce
	r.relay = s.startVia(proxy)
	return r
}

func (s *deliverySwitch) killWithOpenEntry(r *journalingRelay) {
	s.t.Helper()
	r.isDoomed.Store(true)
	require.Eventually(s.t, r.isStuck.Load, soon, often)
	require.NoError(s.t, r.Signal(syscall.SIGKILL))
	r.awaitExit()
}

// awaitOverlap waits for a relay with the other delivery. It takes no shard while an old relay
// runs, which would ignore its entries.
func (s *deliverySwitch) awaitOverlap(successor *relay) {
	s.t.Helper()
	successor.awaitLog("incompatible settings")
	s.awaitOutboxPassed()
	require.Zero(s.t, successor.ownedShards())
}

// replace ends the old relay as a rollout does.
func (s *deliverySwitch) replace(old, successor *relay) {
	s.t.Helper()
	s.awaitOverlap(successor)
	require.NoError(s.t, old.Signal(syscall.SIGTERM))
	require.Zero(s.t, old.awaitExit())
	successor.awaitShards(shards.Count)
	s.awaitOutboxPassed()
}

// awaitOutboxPassed waits until the events committed so far have left the outbox.
func (s *deliverySwitch) awaitOutboxPassed() {
	s.t.Helper()
	var newest int64
	require.NoError(s.t, s.Owner.QueryRow(s.t.Context(), "SELECT COALESCE(max(id), 0) FROM outbox").Scan(&newest))
	require.Eventually(s.t, func() bool { return s.count("id <= $1", newest) == 0 }, soon, often)
}

func (s *deliverySwitch) requireVerdict(lastOfChange int64) {
	s.t.Helper()
	checker := s.Checker()
	checker.ExactlyOnce = true
	v := s.requireVerdictOf(checker)
	require.GreaterOrEqual(s.t, v.Journal.Repeated, int64(2), "each kill leaves an entry")
	if s.lost == responseLost {
		require.NotEmpty(s.t, v.Duplicates, "a plain relay publishes the rows of an entry again")
	}
	var later int
	require.NoError(s.t, s.Owner.QueryRow(s.t.Context(), "SELECT count(*) FROM repeats JOIN orders USING (event_id) WHERE id > $1", lastOfChange).Scan(&later))
	require.Zero(s.t, later, "duplicates after the change")
}
