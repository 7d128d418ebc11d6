package pipeline

import (
	"context"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
)

// waiter makes the claimer wait between two claims, as nextStep (polling.go) says.
type waiter struct {
	*Pipeline
	pollInterval time.Duration
	// lastDrawn is the last number that the table's sequence has given out, and drawnAt is when a
	// claim first saw it. lastDrawn is nil if the store cannot peek.
	lastDrawn *int64
	drawnAt   time.Time
	missing   missingNotifications
}

// wait blocks until the next claim is due, or ctx ends. It reports whether a notification or the
// store has announced rows for that claim.
func (w *waiter) wait(ctx context.Context, foundRows bool) (isAnnounced bool) {
	claimedAt, hasDrawn := time.Now(), false
	for ctx.Err() == nil {
		polling := w.mode.polling()
		s := situation{
			sinceClaim: time.Since(claimedAt), sinceInsert: time.Since(w.drawnAt), untilTick: event.UntilNext(event.Tick),
			batchWait: shortestPoll, pollInterval: w.pollInterval,
			isSignalled: isAnnounced, hasDrawn: hasDrawn, isSpare: polling.isSpare,
			expectsSignals: w.isNotified() && time.Now().After(polling.pollUntil),
			canPeek:        w.lastDrawn != nil, isDrained: polling.isDrained,
		}
		if foundRows {
			s.batchWait = polling.batchWait
		}
		sleep, then := nextStep(s)
		if s.isSignalled {
			_ = job.Sleep(ctx, sleep)
		} else if hasArrived := w.awaitSignal(ctx, polling, sleep); hasArrived {
			isAnnounced = true
			continue
		}
		if then == claim {
			hadSignals := w.takeSignals(polling)
			return isAnnounced || hadSignals
		}
		hasDrawn = w.peek(ctx)
	}
	return false
}

// notifications is nil for a spare, which has nothing to claim.
func (w *waiter) notifications(polling polling) <-chan struct{} {
	if polling.isSpare {
		return nil
	}
	return w.config.Notifications
}

// awaitSignal reports whether a signal arrives in time.
func (w *waiter) awaitSignal(ctx context.Context, polling polling, timeout time.Duration) bool {
	select {
	case <-time.After(timeout):
		return false
	case <-w.notifications(polling):
		w.notified()
	case <-polling.changed:
	case <-w.deferred.claimWanted:
	case <-ctx.Done():
	}
	return true
}

// takeSignals consumes the pending signals, and reports whether there were any. The next claim
// covers them all, so they must not cause another.
func (w *waiter) takeSignals(polling polling) bool {
	isNotified := received(w.notifications(polling))
	if isNotified {
		w.notified()
	}
	hasChanged, isWanted := received(polling.changed), received(w.deferred.claimWanted)
	return isNotified || hasChanged || isWanted
}

func received(signal <-chan struct{}) bool {
	select {
	case <-signal:
		return true
	default:
		return false
	}
}

// peek reports whether the sequence may have moved since the last claim.
func (w *waiter) peek(ctx context.Context) bool {
	hasDrawn, err := w.config.Store.(ShardStore).HasDrawnSince(ctx, *w.lastDrawn)
	if err != nil && ctx.Err() == nil {
		w.storeFailed(err)
	}
	return hasDrawn || err != nil
}

// claimed notes the result of a claim. wasAnnounced is false after a poll or a peek.
func (w *waiter) claimed(b event.Batch, wasAnnounced bool) {
	hasDrawn := b.LastDrawn != nil && (w.lastDrawn == nil || *w.lastDrawn != *b.LastDrawn)
	if hasDrawn {
		w.drawnAt = time.Now()
	}
	w.lastDrawn = b.LastDrawn

	// A commit does not move the sequence, so only a poll can find the row of an open transaction.
	awaitsCommit := hasDrawn && !b.SawLastDrawn
	// The trigger stops notifying when commits come fast, so polling must be ready to take over.
	mayTakeOver := wasAnnounced && w.isNotified()
	w.pollInterval = nextPollInterval(w.pollInterval, len(b.Events) > 0, b.More || awaitsCommit || mayTakeOver)

	// This claim may have outrun the notification of its rows, so it does not count for a warning yet.
	w.warnOfMissingNotifications()
	if !w.isListening() || w.missing.silentSince.IsZero() {
		w.missing.silentSince = time.Now()
	}
	if !wasAnnounced && b.Reclaimed == 0 && w.isListening() && time.Now().After(w.mode.polling().pollUntil) {
		w.missing.add(b, hasDrawn)
	}
}

func (w *waiter) isListening() bool { return w.config.Listening != nil && w.config.Listening() }

// isNotified says whether the relay relies on notifications. After it has found rows without one,
// it does not until the next one arrives.
func (w *waiter) isNotified() bool { return w.isListening() && !w.missing.hasFoundRows }

const (
	// The relay warns after maxMissedNotifies claims in a row have found new rows without a
	// notification, over at least minMissingFor. Less can be harmless, because none is sent for a
	// moment after the wake lock's holder has died.
	maxMissedNotifies, minMissingFor = 3, 2 * event.WakeLockEvery
	// reportMissingEvery is the shortest time between two warnings. If some writers notify and others
	// do not, the relay would otherwise warn again and again.
	reportMissingEvery = 5 * time.Minute
	// creationTimeMargin allows for a creation time that is rounded up, or that comes from the
	// application's clock. Such a row seems to be newer than its own notification.
	creationTimeMargin = time.Second
)

// missingNotifications describes the claims since the last notification that have found rows. Any
// such row makes the relay poll, but only one that was inserted in that time speaks against the
// trigger. An older row may have been scheduled, or left over from a backlog.
type missingNotifications struct {
	// silentSince is when the last notification arrived or, if that is later, when the relay began to
	// listen.
	silentSince     time.Time
	wasEverNotified bool
	hasFoundRows    bool
	// count, first and last describe the claims that have found newly inserted rows.
	count       int
	first, last time.Time
	isReported  bool
	reportedAt  time.Time
}

// add notes a claim that nothing has announced. hasDrawn says that the table's sequence has moved.
func (m *missingNotifications) add(b event.Batch, hasDrawn bool) {
	isFirstAttempt := func(e event.Event) bool { return e.Attempts <= 1 }
	isNew := func(e event.Event) bool {
		if e.Age == 0 { // Without a creation time, only the sequence or a trigger that never fires is evidence.
			return hasDrawn || !m.wasEverNotified
		}
		return e.Age+creationTimeMargin < b.AgedAt.Sub(m.silentSince)
	}
	m.hasFoundRows = m.hasFoundRows || slices.ContainsFunc(b.Events, isFirstAttempt)
	if !slices.ContainsFunc(b.Events, func(e event.Event) bool { return isFirstAttempt(e) && isNew(e) }) {
		return
	}
	m.last = time.Now()
	if m.count == 0 {
		m.first = m.last
	}
	m.count++
}

func (w *waiter) warnOfMissingNotifications() {
	m := &w.missing
	isLasting := m.count >= maxMissedNotifies && m.last.Sub(m.first) >= minMissingFor
	if isLasting && !m.isReported && m.last.Sub(m.reportedAt) > reportMissingEvery {
		m.isReported, m.reportedAt = true, m.last
		w.observe(NotifyTriggerChanged{Working: false})
	}
}

func (w *waiter) notified() {
	w.observe(WokenUp{})
	if w.missing.isReported {
		w.observe(NotifyTriggerChanged{Working: true})
	}
	w.missing = missingNotifications{silentSince: time.Now(), wasEverNotified: true, reportedAt: w.missing.reportedAt}
}
