package pipeline

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// Two rows are silent, as after the death of the wake lock's holder. The third has a notification,
// but a poll finds it first.
func TestPollThatOutrunsANotificationCausesNoWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, notifications, warnings := newFixture(0), make(chan struct{}, 1), 0
		c, found := f.config(), make(chan struct{}, 1)
		c.Notifications, c.Listening = notifications, func() bool { return true }
		on(&c, func(n NotifyTriggerChanged) {
			if !n.Working {
				warnings++
			}
		})
		on(&c, func(n Claimed) {
			if len(n.Batch.Events) > 0 {
				signal(found)
			}
		})
		f.pipeline = New(c)
		stop := f.start(t)
		for i, gap := range []time.Duration{time.Minute, 100 * time.Millisecond, time.Minute} {
			time.Sleep(gap)
			f.store.mu.Lock()
			f.store.ready = append(f.store.ready, fmt.Sprint(i))
			f.store.mu.Unlock()
			<-found
		}
		time.Sleep(time.Millisecond)
		signal(notifications)
		time.Sleep(time.Second)
		stop()
		require.Zero(t, warnings)
	})
}
