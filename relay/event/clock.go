package event

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// Deadline is the time by which a batch must have been sent. It is extended when the batch's lease
// is renewed, and expires at once when the claim is lost. It is safe for concurrent use.
type Deadline struct {
	mu      sync.Mutex
	at      time.Time
	expired bool
	// timers has one timer for each context that Context has returned, to cancel it at the
	// deadline.
	timers []*time.Timer
}

// NewDeadline is a deadline at t.
func NewDeadline(t time.Time) *Deadline { return &Deadline{at: t} }

// Extend moves the deadline to t, unless it has already passed.
func (d *Deadline) Extend(t time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.passed() {
		d.at = t
		d.resetTimers()
	}
}

// Expire makes the deadline pass now.
func (d *Deadline) Expire() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.expired {
		d.expired = true
		d.resetTimers()
	}
}

func (d *Deadline) resetTimers() {
	for _, timer := range d.timers {
		timer.Reset(d.remaining())
	}
}

// Time is when the deadline passes, unless it is moved.
func (d *Deadline) Time() time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.at
}

// Passed reports whether the deadline has been reached, or Expire has been called.
func (d *Deadline) Passed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.passed()
}

func (d *Deadline) passed() bool {
	now := time.Now()
	// Check both clocks, because the monotonic clock can stop while the machine is suspended, and
	// the wall clock can be set back. Round(0) makes the second comparison use the wall clock.
	hasPassedOnEitherClock := !now.Before(d.at) || !now.Round(0).Before(d.at.Round(0))
	return d.expired || hasPassedOnEitherClock
}

// Context returns a child of ctx that is canceled when the deadline passes, with the cause
// context.DeadlineExceeded. The caller must call the cancel function.
func (d *Deadline) Context(ctx context.Context) (context.Context, context.CancelFunc) {
	bounded, cancel := context.WithCancelCause(ctx)
	d.mu.Lock()
	defer d.mu.Unlock()
	// A timer costs no goroutine until it fires, which it rarely does.
	timer := time.AfterFunc(d.remaining(), func() { cancel(context.DeadlineExceeded) })
	d.timers = append(d.timers, timer)
	return bounded, func() {
		cancel(context.Canceled)
		d.mu.Lock()
		defer d.mu.Unlock()
		timer.Stop()
		d.timers = slices.DeleteFunc(d.timers, func(t *time.Timer) bool { return t == timer })
	}
}

func (d *Deadline) remaining() time.Duration {
	if d.passed() {
		return 0
	}
	return time.Until(d.at)
}

// Tick aligns the periodic work of a relay. Jobs wait with UntilNext for a multiple of Tick, so
// their timers fire together. That matters because waking the process costs an idle relay more than
// the work does.
const Tick = 125 * time.Millisecond

const (
	// IdleClaimEvery is how often a relay claims although it expects no rows. Such a claim checks the
	// table and its ownership, and shows that the relay is able to work.
	IdleClaimEvery = 12 * Tick
	// WakeLockEvery is how often a relay tries to take the wake-up lock. The table's trigger
	// notifies relays of new rows only while that advisory lock is held.
	WakeLockEvery = 8 * Tick
)

// tickOffset shifts this process's ticks randomly, so that relays do not all query at once.
var tickOffset = rand.N(time.Second) //nolint:gosec // Jitter needs no secrecy.

// UntilNext returns the time to the next multiple of period.
func UntilNext(period time.Duration) time.Duration {
	now := time.Now().Add(tickOffset)
	return now.Truncate(period).Add(period).Sub(now)
}
