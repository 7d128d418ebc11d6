package integration

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// startSpare starts a relay beside one that keeps up, and waits until it is ready.
func (f *fleet) startSpare() *relay {
	f.t.Helper()
	r := f.start()
	require.Eventually(f.t, r.isReady, soon, often)
	require.Zero(f.t, r.ownedShards())
	return r
}

func (f *fleet) deliveringExactlyOnce() *fleet {
	f.t.Helper()
	require.NoError(f.t, f.Tables.CreateJournal(f.t.Context(), f.Role))
	f.Settings.Delivery = settings.ExactlyOnce
	return f
}

// produceLightly commits single events, far fewer than fill a batch.
func (f *fleet) produceLightly() (stop func()) {
	return f.produceWith(load.Plan{Keys: 50, EventsPerTransaction: 1, Writers: 1}, 20)
}

// awaitReceipts waits until the consumer has received that many more events.
func (f *fleet) awaitReceipts(more int) {
	f.t.Helper()
	received := func() (n int) {
		require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), "SELECT count(*) FROM receipts").Scan(&n))
		return n
	}
	wanted := received() + more
	require.Eventually(f.t, func() bool { return received() >= wanted }, soon, often)
}

// requireOnceInOrder allows no duplicate, whatever faults are recorded.
func (f *fleet) requireOnceInOrder() {
	f.t.Helper()
	checker := f.Checker()
	checker.ExactlyOnce = true
	require.Empty(f.t, f.requireVerdictOf(checker).Duplicates)
}

// pairOfRelays is an owner of all shards and its spare, with ExactlyOnce and under light load.
type pairOfRelays struct {
	*fleet
	solo, spare *relay
	// proxy leads only the owner to the broker.
	proxy    *testnet.KafkaProxy
	stopLoad func()
}

// startPair uses a lease that outlasts the test, so no takeover can be due to its end.
func (f *fleet) startPair() *pairOfRelays {
	f.t.Helper()
	f.deliveringExactlyOnce().useLongLease()
	f.consume()
	p := &pairOfRelays{fleet: f, proxy: testnet.NewKafkaProxy(f.t, broker.Addresses()[0])}
	p.solo = f.startVia(p.proxy)
	p.solo.awaitShards(shards.Count)
	p.spare = f.startSpare()
	p.stopLoad = f.produceLightly()
	f.awaitReceipts(10)
	return p
}

func TestSpareWaitsUntilABacklogSpreadsTheShards(t *testing.T) {
	t.Parallel()
	p := newFleet(t).startPair()
	p.awaitReceipts(40)
	require.Equal(t, shards.Count, p.solo.ownedShards())
	waiting := p.spare.report()
	require.Equal(t, report.Running, waiting.State)
	require.Zero(t, waiting.Rates.Published)

	p.spread(p.solo, p.spare)
	p.spare.await("published events", func(c report.Report) bool { return c.Rates.Published > 0 })
	p.stopLoad()
	p.requireOnceInOrder()
	time.Sleep(2 * time.Second)
	require.Equal(t, shards.Count/2, p.spare.ownedShards(), "the end of the backlog does not gather the shards")
}

func TestSpareTakesOver(t *testing.T) {
	t.Parallel()
	kill := func(p *pairOfRelays) { p.solo.kill() }
	for name, c := range sampleOf(map[string]struct {
		fault    func(*pairOfRelays)
		isPooled bool
	}{
		"after SIGKILL":                 {fault: kill},
		"after SIGKILL behind a pooler": {fault: kill, isPooled: true},
		"after SIGTERM":                 {fault: func(p *pairOfRelays) { p.solo.stop() }},
		"from an owner without broker":  {fault: func(p *pairOfRelays) { p.proxy.Cut() }},
		"from an owner that only passes health checks": {fault: func(p *pairOfRelays) {
			p.proxy.OnProduce(func(testnet.KafkaRequest, func() ([]byte, error)) ([]byte, error) { return nil, net.ErrClosed })
		}},
	}, "after SIGKILL") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFleet(t)
			if c.isPooled {
				f.connectThroughPooler("session")
			}
			p := f.startPair()
			require.True(t, f.becomesTrue(wakeLockIsHeld, soon))
			c.fault(p)
			p.spare.awaitShards(shards.Count)
			f.awaitReceipts(40)
			require.True(t, f.becomesTrue(wakeLockIsHeld, soon))
			p.stopLoad()
			f.requireOnceInOrder()
			require.NotContains(t, p.solo.log()+p.spare.log(), "new rows arrive without a notification")
		})
	}
}
