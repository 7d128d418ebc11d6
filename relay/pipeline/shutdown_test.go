package pipeline

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

func TestShutdownFinishesStartedBatchesAndReleasesOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(30)
		f.publisher.took = 3 * time.Second
		stop := f.start(t)
		time.Sleep(time.Second) // One batch is being sent, one is claimed and waits.
		begin := time.Now()
		stop()
		require.Less(t, time.Since(begin), 4*time.Second)
		sent, released, _, _ := f.store.snapshot()
		require.Len(t, sent, 10)
		require.Len(t, released, 10)
	})
}

func TestShutdownRetriesLastSettle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		f.publisher.took = time.Hour
		failing := errors.New("reset")
		f.store.releaseErr = []error{failing, failing, failing}
		stop := f.start(t)
		time.Sleep(time.Second)
		stop() // The grace ends the sends, and with them the context of all work.
		_, _, unknown, _ := f.store.snapshot()
		require.Len(t, unknown, 10, "their attempts are given back at the fourth try")
	})
}

func TestShutdownEndsWithUnresponsiveBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		f.publisher.took = time.Hour
		stop := f.start(t)
		time.Sleep(time.Second)
		begin := time.Now()
		stop()
		require.LessOrEqual(t, time.Since(begin), 10*time.Second+SettleGrace)
		_, _, unknown, _ := f.store.snapshot()
		require.Len(t, unknown, 10)
	})
}

func TestShutdownAwaitsAndReleasesRunningClaim(t *testing.T) {
	for range 10 { // select picks at random, and the free worker must never win.
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(10)
			f.store.claimTakes = time.Second
			held := -1
			c := f.config()
			on(&c, func(n InFlightChanged) { held = n.Events })
			f.pipeline = New(c)
			stop := f.start(t)
			time.Sleep(500 * time.Millisecond)
			stop()
			require.Zero(t, held)
			sent, released, _, _ := f.store.snapshot()
			require.Empty(t, sent)
			require.Len(t, released, 10, "released without waiting for the lease")
		})
	}
}

func TestShutdownEndsDuringDatabaseOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(20)
		f.store.lease = time.Hour
		f.publisher.took = 2 * time.Second
		stop := f.start(t)
		time.Sleep(time.Second)
		f.store.mu.Lock()
		f.store.down = true
		f.store.mu.Unlock()
		begin := time.Now()
		stop()
		require.LessOrEqual(t, time.Since(begin), 10*time.Second+SettleGrace+time.Second)
	})
}

func TestReleaseKeepsDueTimeWithOrdering(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, ordered := range []bool{false, true} {
			f := newFixture(20)
			f.publisher.took = 3 * time.Second
			c := f.config()
			c.Ordered = ordered
			f.pipeline = New(c)
			stop := f.start(t)
			time.Sleep(time.Second)
			stop()
			want := event.DueNow
			if ordered {
				want = event.KeepDueTime
			}
			require.Equal(t, []event.ReleaseMode{want}, f.store.causes)
		}
	})
}
