package event

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// Deadline is when the sending of a batch must have ended. It can move: a renewed
// claim extends it, a lost one ends it. Its methods may be called at any time.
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

// Extend moves the deadline to t. One that has passed stays passed.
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

// Passed says whether the deadline is over by the monotonic or by the wall
// clock: the first stands still while the machine is suspended, the second may
// be set back.
func (d *Deadline) Passed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.passed()
}

func (d *Deadline) passed() bool {
	now := time.Now()
	// The monotonic clock can stop while the machine is suspended, and the wall clock can be set
	// back, so either one may end the deadline. Round(0) drops the monotonic reading.
	hasPassedOnEitherClock := !now.Before(d.at) || !now.Round(0).Before(d.at.Round(0))
	return d.expired || hasPassedOnEitherClock
}

// Context ends when the deadline passes, with the cause
// context.DeadlineExceeded, or with ctx. Its cancel function must be called.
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
	// WakeLockEvery is how often a relay tries to take the lock that makes the table's trigger notify.
	WakeLockEvery = 8 * Tick
)

// tickOffset shifts this process's ticks randomly, so that relays do not all query at once.
var tickOffset = rand.N(time.Second) //nolint:gosec // Jitter needs no secrecy.

// UntilNext returns the time to the next multiple of period.
func UntilNext(period time.Duration) time.Duration {
	now := time.Now().Add(tickOffset)
	return now.Truncate(period).Add(period).Sub(now)
}
