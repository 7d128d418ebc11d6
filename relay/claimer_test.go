package relay

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

func TestPayloadsNeverExceedTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const budget = 40 << 10
		f := newFixture(500)
		f.store.payload = 1 << 10
		f.publisher.took = 50 * time.Millisecond
		var most int64
		events := -1
		f.withWorkers(3, func(c *Config) {
			c.MaxBytes = budget
			c.Events.Holding = func(n int, bytes int64) { events, most = n, max(most, bytes) }
		})
		stop := f.start(t)
		time.Sleep(30 * time.Second)
		stop()
		sent, _, _, _ := f.store.snapshot()
		require.Len(t, sent, 500)
		require.LessOrEqual(t, most, int64(budget))
		require.Greater(t, most, int64(budget/2), "and it is used")
		require.Zero(t, events)
		require.EqualValues(t, budget/4, f.store.asked[0].Bytes)
	})
}

func TestSettlerKeepsNoPayloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		f.store.payload = 100
		kept := 0
		c := f.config()
		c.Events.Settled = func(batch event.Batch, _ event.Settled, _ time.Duration) {
			for _, e := range batch.Events {
				kept += len(e.Payload)
			}
		}
		f.relay = New(c)
		stop := f.start(t)
		time.Sleep(time.Second)
		stop()
		require.Zero(t, kept)
	})
}

func TestClaimerWaitsOnlyAfterPartialBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(95)
		f.publisher.took = 0
		var at []time.Time
		c := f.config()
		c.Events.Claimed = func(event.Batch, time.Duration) { at = append(at, time.Now()) }
		f.relay = New(c)
		stop := f.start(t)
		time.Sleep(time.Second)
		stop()
		require.Less(t, at[9].Sub(at[0]), time.Millisecond, "nine full ones and the part one")
		rest := at[10].Sub(at[9])
		require.GreaterOrEqual(t, rest, 2*time.Millisecond)
		require.LessOrEqual(t, rest, 5*time.Millisecond)
	})
}

func TestNotificationEndsIdleWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(0)
		notifications := make(chan struct{}, 1)
		var working atomic.Bool
		working.Store(true)
		c := f.config()
		c.Notifications, c.Listening = notifications, working.Load
		f.relay = New(c)
		stop := f.start(t)
		time.Sleep(10 * time.Second)
		_, _, _, before := f.store.snapshot()
		require.Less(t, before, 25, "polls once a second while listening")

		f.store.mu.Lock()
		f.store.ready = []string{"new"}
		f.store.mu.Unlock()
		notifications <- struct{}{}
		time.Sleep(10 * time.Millisecond)
		sent, _, _, _ := f.store.snapshot()
		require.Equal(t, []string{"new"}, sent)

		working.Store(false)
		_, _, _, before = f.store.snapshot()
		time.Sleep(10 * time.Second)
		_, _, _, after := f.store.snapshot()
		require.Greater(t, after-before, 50, "polls at the normal rate without LISTEN")
		stop()
	})
}

// Without a trigger the relay returns to fast polling until a notification arrives.
func TestMissingNotifyRestoresFastPolling(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(0)
		notifications := make(chan struct{}, 1)
		var notifying []bool
		var wakeUps int
		c := f.config()
		c.Notifications, c.Listening = notifications, func() bool { return true }
		c.Events.Announced = func(yes bool) { notifying = append(notifying, yes) }
		c.Events.Hinted = func() { wakeUps++ }
		f.relay = New(c)
		stop := f.start(t)
		insert := func(id string) {
			f.store.mu.Lock()
			f.store.ready = []string{id}
			f.store.mu.Unlock()
		}
		claims := func() int {
			_, _, _, before := f.store.snapshot()
			time.Sleep(10 * time.Second)
			_, _, _, after := f.store.snapshot()
			return after - before
		}
		for i := range maxMissedNotifies {
			require.Empty(t, notifying)
			require.Less(t, claims(), 25)
			insert(fmt.Sprint("silent ", i))
			time.Sleep(2 * time.Second)
		}
		require.Equal(t, []bool{false}, notifying)
		require.Greater(t, claims(), 50)

		insert("announced")
		notifications <- struct{}{}
		require.Less(t, claims(), 30)
		require.Equal(t, []bool{false, true}, notifying)
		require.Equal(t, 1, wakeUps)
		sent, _, _, _ := f.store.snapshot()
		require.Len(t, sent, maxMissedNotifies+1)
		stop()
	})
}

func TestNotificationsAreCoalesced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(0)
		notifications := make(chan struct{})
		close(notifications) // There is always one more.
		c := f.config()
		c.Notifications = notifications
		f.relay = New(c)
		stop := f.start(t)
		time.Sleep(time.Second)
		stop()
		_, _, _, claims := f.store.snapshot()
		require.Less(t, claims, 400)
		require.Greater(t, claims, 200)
	})
}

func TestShutdownAwaitsAndReleasesRunningClaim(t *testing.T) {
	for range 10 { // select picks at random, and the free worker must never win.
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(10)
			f.store.claimTakes = time.Second
			held := -1
			c := f.config()
			c.Events.Holding = func(events int, _ int64) { held = events }
			f.relay = New(c)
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

func TestActivityResetsPollInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(0)
		f.publisher.took = 0
		var found, next time.Time
		c := f.config()
		c.Events.Claimed = func(batch event.Batch, _ time.Duration) {
			switch {
			case len(batch.Events) > 0:
				found = time.Now()
			case !found.IsZero() && next.IsZero():
				next = time.Now()
			}
		}
		f.relay = New(c)
		stop := f.start(t)
		time.Sleep(10 * time.Second) // Polling backs off.
		f.store.mu.Lock()
		f.store.ready = []string{"new"}
		f.store.mu.Unlock()
		time.Sleep(time.Second)
		stop()
		require.LessOrEqual(t, next.Sub(found), 5*time.Millisecond)
	})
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
			f.relay = New(c)
			stop := f.start(t)
			time.Sleep(time.Second)
			stop()
			want := event.Stopping
			if ordered {
				want = event.Outage
			}
			require.Equal(t, []event.ReleaseCause{want}, f.store.causes)
		}
	})
}
