package pipeline

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestIdlePollingBacksOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(0)
		stop := f.start(t)
		time.Sleep(10 * time.Second)
		stop()
		_, _, _, claims := f.store.snapshot()
		require.Less(t, claims, 100)
		require.Greater(t, claims, 50)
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
		f.pipeline = New(c)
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
		on(&c, func(n NotifyTriggerChanged) { notifying = append(notifying, n.Working) })
		on(&c, func(WokenUp) { wakeUps++ })
		f.pipeline = New(c)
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
			synctest.Wait() // Orders the observer's writes before the reads below.
		}
		require.Equal(t, []bool{false}, notifying)
		require.Greater(t, claims(), 50)

		insert("announced")
		notifications <- struct{}{}
		require.Less(t, claims(), 30)
		synctest.Wait()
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
		f.pipeline = New(c)
		stop := f.start(t)
		time.Sleep(time.Second)
		stop()
		_, _, _, claims := f.store.snapshot()
		require.Less(t, claims, 400)
		require.Greater(t, claims, 200)
	})
}

func TestActivityResetsPollInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(0)
		f.publisher.took = 0
		var found, next time.Time
		c := f.config()
		on(&c, func(n Claimed) {
			switch {
			case len(n.Batch.Events) > 0:
				found = time.Now()
			case !found.IsZero() && next.IsZero():
				next = time.Now()
			}
		})
		f.pipeline = New(c)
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
