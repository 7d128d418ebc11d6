package pipeline

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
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
		require.Less(t, before, 45, "polls rarely while listening")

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

// Without a trigger the relay returns to fast polling, and reports that until a notification
// arrives.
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
		require.Less(t, claims(), 45)
		for i := range maxMissedNotifies {
			require.Empty(t, notifying)
			insert(fmt.Sprint("silent ", i))
			time.Sleep(2 * time.Second)
			synctest.Wait() // Orders the observer's writes before the reads below.
		}
		require.Equal(t, []bool{false}, notifying)
		require.Greater(t, claims(), 50)

		insert("announced")
		notifications <- struct{}{}
		time.Sleep(10 * time.Second)
		require.Less(t, claims(), 45)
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

// trickle commits one event after each gap, and returns the claims and the longest delay of the
// second half.
func (f *fixture) trickle(t *testing.T, c Config, gap time.Duration, afterCommit func()) (claimsPerCommit float64, longest time.Duration) {
	t.Helper()
	const commits = 200
	var committed atomic.Pointer[time.Time]
	var claims, slowest atomic.Int64
	f.publisher.took = 0
	on(&c, func(n Claimed) {
		claims.Add(1)
		if len(n.Batch.Events) > 0 {
			slowest.Store(max(slowest.Load(), int64(time.Since(*committed.Load()))))
		}
	})
	f.pipeline = New(c)
	defer f.start(t)()
	time.Sleep(10 * time.Second)
	for i := range 2 * commits {
		if i == commits {
			claims.Store(0)
			slowest.Store(0)
		}
		committed.Store(new(time.Now()))
		f.store.mu.Lock()
		f.store.ready = append(f.store.ready, fmt.Sprint(i))
		f.store.mu.Unlock()
		afterCommit()
		time.Sleep(gap)
	}
	return float64(claims.Load()) / commits, time.Duration(slowest.Load())
}

func TestPollsFollowTheRateOfCommits(t *testing.T) {
	for _, gap := range []time.Duration{10 * time.Millisecond, 50 * time.Millisecond, 200 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(0)
			claims, longest := f.trickle(t, f.config(), gap, func() {})
			require.Less(t, claims, 3.0)
			require.Less(t, longest, gap)
		})
	}
}

func TestNotifiedCommitCostsOneClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, notifications := newFixture(0), make(chan struct{}, 1)
		c := f.config()
		c.Notifications, c.Listening = notifications, func() bool { return true }
		claims, longest := f.trickle(t, c, 50*time.Millisecond, func() { notifications <- struct{}{} })
		require.InDelta(t, 1, claims, 0.01)
		require.Less(t, longest, shortestPoll)
	})
}

func TestRowsThatASettleFreesNeedNoNotification(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFixture(0).config()
		c.Listening = func() bool { return true }
		p := New(c)
		w, rows := &waiter{Pipeline: p}, p.mode.(*rowMode)
		waited := func(settled ...event.Settlement) time.Duration {
			rows.expectRows(settled)
			begin := time.Now()
			w.wait(t.Context(), false)
			return time.Since(begin)
		}
		require.Less(t, longestPoll, waited(event.Settlement{Action: event.Sent}))
		require.Greater(t, 2*shortestPoll, waited(event.Settlement{Action: event.Retry, Delay: time.Second}))
		for due := time.Now().Add(time.Second); time.Now().Before(due); {
			require.LessOrEqual(t, waited(), longestPoll)
		}
		time.Sleep(longestPoll)
		require.Less(t, longestPoll, waited())
		p.config.Ordered = true
		require.Greater(t, 2*shortestPoll, waited(event.Settlement{Action: event.Sent}))
	})
}

// writer commits one event after each gap. Its notification, if it sends one, follows after the
// lag.
type writer struct {
	gap      time.Duration
	notifies bool
	lag      time.Duration
}

// delays runs a listening relay beside writers. It returns how long each event of the first writer
// has waited for its claim, and the number of claims.
func delays(t *testing.T, length time.Duration, writers ...writer) (waited []time.Duration, claims int) {
	t.Helper()
	f, notifications := newFixture(0), make(chan struct{}, 1)
	f.publisher.took = 0
	c := f.config()
	c.Notifications, c.Listening = notifications, func() bool { return true }
	begin, reports := time.Now(), 0
	on(&c, func(NotifyTriggerChanged) { reports++ })
	on(&c, func(n Claimed) {
		claims++
		for _, e := range n.Batch.Events {
			var index int
			var committed time.Duration
			if _, err := fmt.Sscan(e.ID, &index, &committed); err == nil && index == 0 {
				waited = append(waited, time.Since(begin)-committed)
			}
		}
	})
	f.pipeline = New(c)
	stop := f.start(t)
	var writing sync.WaitGroup
	for index, w := range writers {
		writing.Go(func() {
			for time.Sleep(w.gap); time.Since(begin) < length; time.Sleep(w.gap) {
				f.store.mu.Lock()
				f.store.ready = append(f.store.ready, fmt.Sprint(index, int64(time.Since(begin))))
				f.store.mu.Unlock()
				time.Sleep(w.lag)
				if w.notifies {
					notifications <- struct{}{}
				}
			}
		})
	}
	writing.Wait()
	stop()
	require.LessOrEqual(t, reports, 2*(1+int(length/reportMissingEvery)))
	return waited, claims
}

func TestSilentWriterWaitsAQuarterOfASecondAtMost(t *testing.T) {
	const ms, events = time.Millisecond, 100
	for name, writers := range map[string][]writer{
		"alone":                         {{gap: 810 * ms}},
		"rarely":                        {{gap: 17 * time.Second}},
		"beside rare notifications":     {{gap: 810 * ms}, {gap: 4 * time.Second, notifies: true}},
		"beside frequent notifications": {{gap: 810 * ms}, {gap: 700 * ms, notifies: true}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				waited, _ := delays(t, events*writers[0].gap, writers...)
				require.LessOrEqual(t, slices.Max(waited), silentWait)
			})
		})
	}
}

func TestPollThatOutrunsANotificationFindsNoSilentWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const lag = 40 * time.Millisecond
		waited, claims := delays(t, 15*time.Minute, writer{gap: 900 * time.Millisecond, notifies: true, lag: lag})
		require.Less(t, slices.Min(waited), lag, "a poll has outrun a notification")
		require.Less(t, claims, 6*len(waited), "the relay goes on polling only four times a second")
	})
}
