package pipeline

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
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

// Polls find one row a second, and nothing announces them. The last notification, if there is one,
// arrives 10 s after the relay's start.
func TestOnlyRowsInsertedWithoutANotificationBlameTheTrigger(t *testing.T) {
	const s = time.Second
	// ageAt returns the age of the row that is found so long after the relay's start.
	type ageAt func(now time.Duration) time.Duration
	insertedAt := func(at time.Duration) ageAt { return func(now time.Duration) time.Duration { return now - at } }
	aged := func(age time.Duration) ageAt { return func(time.Duration) time.Duration { return age } }
	for name, tc := range map[string]struct {
		age                       ageAt
		notifies, draws, isBlamed bool
		listensFrom               time.Duration
	}{
		"scheduled before the notification":    {age: insertedAt(9 * s), notifies: true},
		"scheduled by a clock that is ahead":   {age: insertedAt(10*s + s/2), notifies: true},
		"scheduled before the relay listened":  {age: insertedAt(5 * s), listensFrom: 8 * s},
		"backlog from before the start":        {age: insertedAt(-time.Minute)},
		"scheduled, without a creation time":   {age: aged(0), notifies: true},
		"trigger has stopped":                  {age: aged(s / 10), notifies: true, isBlamed: true},
		"long transactions":                    {age: aged(5 * s), notifies: true, isBlamed: true},
		"no trigger, without a creation time":  {age: aged(0), isBlamed: true},
		"new numbers, without a creation time": {age: aged(0), notifies: true, draws: true, isBlamed: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, start, isBlamed := newFixture(0).config(), time.Now(), false
				c.Listening = func() bool { return time.Since(start) >= tc.listensFrom }
				on(&c, func(n NotifyTriggerChanged) { isBlamed = !n.Working })
				w := &waiter{Pipeline: New(c)}
				for range 10 {
					w.claimed(event.Batch{}, false)
					time.Sleep(s)
				}
				if tc.notifies {
					w.notified()
				}
				for number := range int64(12) {
					time.Sleep(s)
					b := event.Batch{AgedAt: time.Now(), Events: []event.Event{{Attempts: 1, Age: tc.age(time.Since(start))}}}
					if tc.draws {
						b.LastDrawn = &number
					}
					w.claimed(b, false)
					require.False(t, w.isNotified(), "the relay polls for the next row")
				}
				require.Equal(t, tc.isBlamed, isBlamed)
			})
		})
	}
}
