package pipeline

import (
	"context"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/problem"
)

const (
	firstProbeWait = 100 * time.Millisecond
	maxProbeWait   = 5 * time.Second
	// probeTimeout keeps an unresponsive server from blocking further checks.
	probeTimeout = 15 * time.Second
	// brokerProbeTimeout leaves time for several slow connections in a row. The broker's check ends
	// sooner by itself unless it has seen that connecting is slow.
	brokerProbeTimeout = time.Minute
)

// breaker is the circuit breaker of one dependency. It starts tripped. Any failure trips it, and
// only a successful health check resets it.
type breaker struct {
	dependency Dependency
	diagnose   func(Dependency, error) problem.Problem
	observe    Observer
	// hurried ends the wait before a health check.
	hurried chan struct{}

	mu struct {
		sync.Mutex
		// changed is closed and replaced whenever healthy changes.
		changed chan struct{}
		healthy bool
		since   time.Time
		problem error
		// reported suppresses repeated notices of the same cause.
		reported problem.Problem
		// failures counts trips since the last real success. It slows down retries of a dependency that
		// passes its health check but fails in use.
		failures int
	}
}

func newBreaker(d Dependency, c Config) *breaker {
	b := &breaker{dependency: d, diagnose: c.Diagnose, observe: c.Observer, hurried: make(chan struct{}, 1)}
	b.mu.changed = make(chan struct{})
	b.mu.since = time.Now()
	return b
}

func (b *breaker) trip(err error) {
	cause := b.diagnose(b.dependency, err)
	b.mu.Lock()
	wasHealthy, isNew := b.mu.healthy, !cause.Same(b.mu.reported)
	b.mu.problem, b.mu.reported = err, cause
	if wasHealthy {
		b.mu.failures++
		b.setHealthy(false)
	}
	b.mu.Unlock()
	if wasHealthy || isNew {
		b.observe(BreakerTripped{Dependency: b.dependency, Cause: cause, Err: err})
	}
}

func (b *breaker) reset() {
	b.mu.Lock()
	wasHealthy, downtime := b.mu.healthy, time.Since(b.mu.since)
	if !wasHealthy {
		b.mu.problem, b.mu.reported = nil, problem.Problem{}
		b.setHealthy(true)
	}
	b.mu.Unlock()
	if !wasHealthy {
		b.observe(BreakerReset{Dependency: b.dependency, Downtime: downtime})
	}
}

func (b *breaker) setHealthy(healthy bool) {
	b.mu.healthy = healthy
	b.mu.since = time.Now()
	close(b.mu.changed)
	b.mu.changed = make(chan struct{})
}

func (b *breaker) recordSuccess() {
	b.mu.Lock()
	b.mu.failures = 0
	b.mu.Unlock()
}

// state returns whether the dependency is healthy, and the error that has tripped the breaker. A
// new breaker is tripped without an error, so err can be nil although healthy is false.
func (b *breaker) state() (healthy bool, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.mu.healthy, b.mu.problem
}

func (b *breaker) isHealthy() bool {
	healthy, _ := b.state()
	return healthy
}

func (b *breaker) waitHealthy(ctx context.Context) error { return b.waitFor(ctx, true) }

func (b *breaker) waitTripped(ctx context.Context) error { return b.waitFor(ctx, false) }

// waitFor blocks until the breaker is in the given state or ctx ends.
func (b *breaker) waitFor(ctx context.Context, healthy bool) error {
	for ctx.Err() == nil {
		b.mu.Lock()
		current, changed := b.mu.healthy, b.mu.changed
		b.mu.Unlock()
		if current == healthy {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}

// probeWhileTripped repeats the health check with backoff after every trip, until ctx ends.
func (b *breaker) probeWhileTripped(ctx context.Context, check Check) {
	timeout := probeTimeout
	if b.dependency == Broker {
		timeout = brokerProbeTimeout
	}
	for b.waitTripped(ctx) == nil {
		wait := b.probeWait()
		for !b.isHealthy() && b.waitToProbe(ctx, wait) == nil {
			err := runCheck(ctx, check, timeout)
			switch {
			case ctx.Err() != nil:
				return
			case err != nil:
				b.trip(err)
				wait = nextProbeWait(wait)
			default:
				b.reset()
			}
		}
	}
}

func (b *breaker) waitToProbe(ctx context.Context, wait time.Duration) error {
	select {
	case <-time.After(wait):
	case <-b.hurried:
	case <-ctx.Done():
	}
	return context.Cause(ctx)
}

func (b *breaker) hurry() {
	select {
	case b.hurried <- struct{}{}:
	default: // A signal is pending.
	}
}

func (b *breaker) probeWait() time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	return probeWait(b.mu.failures)
}

func runCheck(ctx context.Context, check Check, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return check(ctx)
}

// probeWait is the wait between a trip and the first check.
func probeWait(failures int) (wait time.Duration) {
	for range min(failures, 10) {
		wait = nextProbeWait(wait)
	}
	return wait
}

func nextProbeWait(wait time.Duration) time.Duration {
	return min(max(2*wait, firstProbeWait), maxProbeWait)
}
