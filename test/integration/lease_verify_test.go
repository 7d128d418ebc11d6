//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/controllers/lease"
	"github.com/relayfleet/relayfleet/relay/event"
)

// adviser computes the operator's lease recommendation from a relay's reports, on a faster clock.
type adviser struct {
	*relay
	now    time.Time
	memory lease.Peaks
}

// next is the shortest safe lease after another minute of the operator's time.
func (a *adviser) next() time.Duration {
	a.f.t.Helper()
	a.now = a.now.Add(time.Minute)
	a.memory = a.memory.Observe(a.now, lease.FromReport(a.report()))
	return lease.ShortestSafe(a.memory.Slowest())
}

func (a *adviser) awaitAdvice(why string, wanted func(time.Duration) bool) time.Duration {
	a.f.t.Helper()
	var last time.Duration
	for until := time.Now().Add(2 * soon); time.Now().Before(until); time.Sleep(500 * time.Millisecond) {
		last = a.next()
		if a.memory.Slowest().AreKnown() && wanted(last) {
			return last
		}
	}
	require.Fail(a.f.t, "waited too long for the advice after "+why, "it is %s, of %+v", last, a.memory.Slowest())
	return 0
}

// The recommendation rises with a 5 s broker delay and a 3 s process stall, and falls again
// afterwards.
func TestSlowSendsAndStallsRaiseShortestSafeLease(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.SetLease(30 * time.Second)
	l := newFaultProxy(t, broker.Addresses()[0], &produceFaults{})
	f.Settings.Kafka.BootstrapServers = []string{l.Address()}
	f.consume()
	r := f.start()
	r.awaitRunning()
	stop := f.produceSteadily(50)
	a := &adviser{relay: r, now: time.Now()}
	isShort := func(d time.Duration) bool { return d < 10*time.Second }
	a.awaitAdvice("a calm start", isShort)

	l.delay(5 * time.Second)
	// Each batch may have to wait for another one, so it is 10 s and a margin.
	slow := a.awaitAdvice("a slow broker", func(d time.Duration) bool { return d >= 12*time.Second })
	require.NoError(t, r.Freeze(t.Context()))
	time.Sleep(3*time.Second + event.Tick)
	require.NoError(t, r.Thaw())
	// The broker delay alone may reach this value before the relay reports the stall.
	a.awaitAdvice("a process stall", func(d time.Duration) bool {
		return a.memory.Slowest().Stall >= 2900*time.Millisecond && d >= slow+3*time.Second
	})

	l.delay(0)
	a.awaitAdvice("the end of both", isShort)
	stop()
	require.Empty(t, f.requireDelivered().Duplicates)
	require.Zero(t, f.count("attempts > 1"))
}
