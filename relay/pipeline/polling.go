package pipeline

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
)

const (
	// longestPoll is the longest wait between two polls of a relay that gets no notifications. It
	// equals the tick, so an idle relay wakes only once for its poll and the store's background tasks.
	longestPoll = event.Tick
	// notifiedPoll is the wait between two polls while commits send notifications. These rare polls
	// find the rows whose notification is missing.
	notifiedPoll = 1500 * time.Millisecond
	// notificationDelay is how long the relay waits for the notification of rows that a poll has
	// found, before it counts as missing. A poll can see a commit before its notification arrives.
	notificationDelay = 50 * time.Millisecond
	// maxMissedNotifies is how many notifications must be missing in a row before the relay reports
	// that. It is above 1 because a row that is scheduled for later also becomes due without a
	// notification.
	maxMissedNotifies = 3
	// reportMissingEvery is the shortest time between two reports of missing notifications. If some
	// writers notify and others do not, the relay would otherwise report that again and again.
	reportMissingEvery = 5 * time.Minute
)

// waiter decides when the claimer claims again.
type waiter struct {
	*Pipeline
	// interval is the time between two polls. It follows the rate of commits, so that about every
	// third poll finds rows.
	interval time.Duration
	activity activity
	// pollUntil keeps the claimer polling until its next claim for suspected poison events is due,
	// because no notification announces that time.
	pollUntil time.Time
	// wasNotified is set if a notification has arrived since the last poll.
	wasNotified bool
	// polledForSilentWriters is set if the last wait has ended in an ordinary poll although commits
	// send notifications. If that poll finds rows, they may come from a silent writer; see
	// silentWriters.
	polledForSilentWriters bool
	silentWriters          silentWriters
	// notificationDue is the time by which the notification must arrive for rows that a poll has
	// found. It is zero if the relay waits for no such notification.
	notificationDue time.Time
	// missedNotifies counts consecutive polls that found new rows without a notification.
	missedNotifies  int
	reportedMissing bool
	reportedAt      time.Time
}

// wakeUp is why a wait has ended.
type wakeUp int

const (
	// expectingRows follows a notification, a change in the store, or an ordinary poll.
	expectingRows wakeUp = iota
	// unnotifiedPoll means that commits should send notifications, but the wait has ended without one.
	// The next claim should find no new rows.
	unnotifiedPoll
)

// wait sleeps until the next poll or notification, but at least the shortest wait, so that commits
// are batched.
func (w *waiter) wait(ctx context.Context, foundRows bool) (why wakeUp, err error) {
	polling, begin := w.mode.polling(), time.Now()
	if polling.hasNothingToClaim {
		return expectingRows, w.waitForShards(ctx, polling)
	}
	if foundRows && w.polledForSilentWriters {
		w.awaitNotification()
	}
	timeout, why := w.nextPoll(polling, foundRows)
	// Peeks (activity.go) can extend the wait beyond the time of the poll. They are ruled out while
	// the relay relies on notifications, and while it must wake at notificationDue.
	mayPeek := why == expectingRows && w.notificationDue.IsZero()
	notified, changed := w.sleepUntilPoll(ctx, polling, begin.Add(timeout), mayPeek)
	if foundRows || notified || changed {
		_ = job.Sleep(ctx, polling.shortest-time.Since(begin))
	}
	// The next claim covers every signal that has arrived so far, so pending signals are consumed here
	// and cause no further claim.
	if received(w.config.Notifications) {
		notified = true
		w.notified()
	}
	changed = received(w.deferred.claimWanted) || changed
	now := time.Now()
	signalled := received(polling.changed) || changed || notified
	if !w.notificationDue.IsZero() && !now.Before(w.notificationDue) {
		w.notificationMissed(now)
	}
	w.wasNotified = notified || signalled && w.wasNotified
	w.polledForSilentWriters = !signalled && why != unnotifiedPoll && w.expectsSignals(polling, begin)
	if signalled {
		why = expectingRows
	}
	return why, context.Cause(ctx)
}

// waitForShards is the wait of a relay without shards, such as a spare. It ignores notifications,
// because the relay has nothing to claim. It still ends now and then, since an empty claim checks
// the relay's connections and shows that it is able to work.
func (w *waiter) waitForShards(ctx context.Context, polling polling) error {
	w.notificationDue, w.polledForSilentWriters = time.Time{}, false
	select {
	case <-time.After(event.UntilNext(notifiedPoll)):
	case <-polling.changed:
	case <-ctx.Done():
	}
	return context.Cause(ctx)
}

// sleepUntilPoll sleeps until a signal arrives, until pollAt, or until a peek at the sequence shows
// an insert. If the store knows that a claim would find nothing, it skips the poll at pollAt and
// goes on peeking.
func (w *waiter) sleepUntilPoll(ctx context.Context, polling polling, pollAt time.Time, mayPeek bool) (notified, changed bool) {
	store, isByShard := w.config.Store.(ShardStore)
	if !mayPeek || !isByShard || w.activity.lastDrawn == nil {
		return w.sleep(ctx, polling, time.Until(pollAt))
	}
	pollAt = w.activity.hurry(pollAt)
	for {
		wait := w.activity.untilPeek()
		if untilPoll := time.Until(pollAt); untilPoll > 0 {
			wait = min(wait, untilPoll)
		}
		notified, changed = w.sleep(ctx, polling, wait)
		if notified || changed || ctx.Err() != nil || !time.Now().Before(pollAt) && !store.IsDrained() {
			return notified, changed
		}
		hasDrawn, err := store.HasDrawnSince(ctx, *w.activity.lastDrawn)
		if err != nil && ctx.Err() == nil {
			w.storeFailed(err)
		}
		if hasDrawn || err != nil {
			return false, false
		}
	}
}

func (w *waiter) sleep(ctx context.Context, polling polling, longest time.Duration) (notified, changed bool) {
	timer := time.NewTimer(longest)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-w.config.Notifications:
		w.notified()
		return true, false
	case <-polling.changed:
		return false, true
	case <-w.deferred.claimWanted:
		return false, true
	case <-ctx.Done():
	}
	return false, false
}

func received(signal <-chan struct{}) bool {
	select {
	case <-signal:
		return true
	default:
		return false
	}
}

// expectsSignals reports whether a signal should announce every row that becomes claimable.
func (w *waiter) expectsSignals(polling polling, now time.Time) bool {
	return w.isListening() && now.After(w.pollUntil) && now.After(polling.unannouncedUntil)
}

func (w *waiter) nextPoll(polling polling, foundRows bool) (timeout time.Duration, why wakeUp) {
	now := time.Now()
	if w.expectsSignals(polling, now) && w.notificationDue.IsZero() && now.After(w.silentWriters.pollUntil) {
		// This wait relies on notifications and does not use the interval. The interval is reset for a
		// later wait: the trigger stops notifying when commits come fast, and polling must then start at
		// its fastest rate.
		w.interval = polling.shortest
		if w.wasNotified {
			// Every notification restarts the wait. With frequent notifications the full wait would never
			// end, and the claims that they cause would take the rows of silent writers without noticing
			// them. So the wait after a notification is shorter, and random.
			return longestPoll + rand.N(notifiedPoll-longestPoll), unnotifiedPoll //nolint:gosec // Jitter needs no secrecy.
		}
		return notifiedPoll, unnotifiedPoll
	}
	if foundRows {
		w.interval /= 2
	} else {
		w.interval += w.interval / 2
	}
	w.interval = min(max(w.interval, polling.shortest), longestPoll)
	switch {
	case !w.notificationDue.IsZero():
		return min(w.interval, w.notificationDue.Sub(now)), expectingRows
	case w.interval == longestPoll:
		return event.UntilNext(longestPoll), expectingRows
	}
	return w.interval, expectingRows
}

// foundBacklog follows a claim that has left rows behind.
func (w *waiter) foundBacklog() { w.interval = 0 }

func (w *waiter) isListening() bool { return w.config.Listening != nil && w.config.Listening() }

// claimed follows each claim of the claimer.
func (w *waiter) claimed(b event.Batch, why wakeUp) {
	w.activity.claimed(b)
	if why == unnotifiedPoll {
		w.detectMissingNotify(b)
	}
}

// detectMissingNotify notices inserts that cause no notification.
func (w *waiter) detectMissingNotify(b event.Batch) {
	isNew := func(e event.Event) bool { return e.Attempts <= 1 }
	if w.isListening() && b.Reclaimed == 0 && slices.ContainsFunc(b.Events, isNew) {
		w.awaitNotification()
	}
}

func (w *waiter) awaitNotification() {
	if w.notificationDue.IsZero() {
		w.notificationDue = time.Now().Add(notificationDelay)
	}
}

// notificationMissed is called when a poll has found new rows and their notification has not
// arrived in time.
func (w *waiter) notificationMissed(now time.Time) {
	w.notificationDue = time.Time{}
	w.silentWriters.seen(now)
	w.missedNotifies++
	if w.missedNotifies >= maxMissedNotifies && !w.reportedMissing && now.Sub(w.reportedAt) > reportMissingEvery {
		w.reportedMissing, w.reportedAt = true, now
		w.observe(NotifyTriggerChanged{Working: false})
	}
}

func (w *waiter) notified() {
	w.observe(WokenUp{})
	if w.reportedMissing {
		w.observe(NotifyTriggerChanged{Working: true})
	}
	w.notificationDue, w.missedNotifies, w.reportedMissing = time.Time{}, 0, false
}

// silentWriters keeps a relay polling at its normal rate after it has found rows that no
// notification announced. Such rows come from a silent writer, for example a session with a
// lock_timeout, for which the trigger does not notify. Later notifications do not end the polling,
// because they can come from other writers.
type silentWriters struct {
	pollUntil time.Time
	// pollFor is how long the relay polls after it has found such rows. It grows each time that more
	// of them turn up after the polling has ended. So one stray row costs few polls, and the events of
	// a silent writer that commits rarely are late only a few times.
	pollFor time.Duration
}

func (s *silentWriters) seen(now time.Time) {
	const shortest, longest, growth, forgottenAfter = 10 * time.Second, 30 * time.Minute, 6, time.Hour
	switch ended := now.Sub(s.pollUntil); {
	case ended > forgottenAfter:
		s.pollFor = shortest
	case ended > 0:
		s.pollFor = min(growth*s.pollFor, longest)
	}
	s.pollUntil = now.Add(s.pollFor)
}
