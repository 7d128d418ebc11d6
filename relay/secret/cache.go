package secret

import (
	"context"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/problem"
)

const (
	// mustRenewAfter is the fraction of a value's lifetime after which get renews it before returning.
	// Commands that never call renew rely on this.
	mustRenewAfter = 0.8
	// The wait between two requests doubles with each failure, within these bounds. minBackoff also
	// applies after a success, so that short-lived values cannot cause a tight loop of requests.
	minBackoff, maxBackoff = time.Second, 30 * time.Second
)

// source describes where the values of a cache come from.
type source[T any] struct {
	// fetch requests a new value. expires is zero if it never expires. An error is a
	// *problem.Problem.
	fetch func(context.Context) (value T, expires time.Time, err error)
	// renewAfter is the share of a value's life after which renew replaces it.
	renewAfter float64
	// keepRefusedFor is the minimum age at which a value that a server has refused is replaced.
	keepRefusedFor time.Duration
	// wrap turns an error into a problem that names the source. errExpired is the error to report if
	// the value has expired although no request has failed.
	wrap       func(problem.Code, error) error
	errExpired error
}

// cache keeps a value that expires, and renews it early. While a renewal fails, the value stays in
// use until it expires. A cache is safe for concurrent use.
type cache[T any] struct {
	source[T]
	// lock allows one request at a time. It is a channel so that a context can end the wait.
	lock chan struct{}

	mu    sync.Mutex
	state cacheState[T]
}

type cacheState[T any] struct {
	value T
	// fetchedAt is zero until there is a value.
	fetchedAt, expires time.Time

	// failures counts the requests that have failed in a row, and err is the error of the last one.
	failures    int
	err         error
	nextRequest time.Time

	// refusals counts the consecutive logins that servers have refused. isRefused is set if one of
	// them used the current value, which is then replaced once it is refusalBackoff old.
	refusals       int
	isRefused      bool
	refusalBackoff time.Duration
}

func newCache[T any](s source[T]) *cache[T] {
	return &cache[T]{source: s, lock: make(chan struct{}, 1)}
}

// get returns a value that has not expired, and fetches one if needed. An error is a
// *problem.Problem.
func (c *cache[T]) get(ctx context.Context) (value T, err error) {
	err = c.fetchIfDue(ctx, mustRenewAfter)
	switch s := c.snapshot(); {
	case !s.fetchedAt.IsZero() && !hasPassed(s.expires):
		return s.value, nil
	case err == nil:
		return value, c.wrap(problem.AuthenticationFailed, c.errExpired)
	default:
		return value, err
	}
}

// renew replaces the value before it expires, so that no login has to wait. It reports a failure
// even if the old value is still valid.
func (c *cache[T]) renew(ctx context.Context) error {
	if err := c.fetchIfDue(ctx, c.renewAfter); err != nil {
		return err
	}
	_, err := c.get(ctx)
	return err
}

// refused records that a server has refused the value. It schedules a renewal, because the value
// may have been revoked: at once after the first refusal, and then with backoff.
func (c *cache[T]) refused() {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := &c.state
	s.isRefused = true
	s.refusals++
	if s.refusals == 1 && s.failures == 0 {
		s.nextRequest, s.refusalBackoff = time.Time{}, 0
	}
}

// accepted records that a server has accepted the value, which resets the count of refused logins.
func (c *cache[T]) accepted() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.refusals = 0
}

// fetchIfDue fetches a new value if the current one is missing, refused or past shareOfLife of its
// lifetime. It returns the error of the latest request, even if an earlier call has made it.
func (c *cache[T]) fetchIfDue(ctx context.Context, shareOfLife float64) error {
	if s := c.snapshot(); !c.isDue(s, shareOfLife) {
		return s.err
	}
	select {
	case c.lock <- struct{}{}:
		defer func() { <-c.lock }()
	case <-ctx.Done():
		return c.wrap(problem.Unreachable, context.Cause(ctx))
	}
	if s := c.snapshot(); !c.isDue(s, shareOfLife) {
		return s.err
	}
	value, expires, err := c.fetch(ctx)
	if err == nil || ctx.Err() == nil { // A cancellation is no failure of the source.
		c.store(value, expires, err)
	}
	return err
}

func (c *cache[T]) isDue(s cacheState[T], shareOfLife float64) bool {
	switch {
	case time.Now().Before(s.nextRequest):
		return false
	case s.fetchedAt.IsZero(), s.isRefused && time.Since(s.fetchedAt) >= max(c.keepRefusedFor, s.refusalBackoff):
		return true
	default:
		return hasPassed(s.renewAt(shareOfLife))
	}
}

// renewAt returns the time at which shareOfLife of the value's lifetime has passed, or zero if it
// never expires. It counts back from the expiry so that both use the same clock: an expiry from a
// server is wall-clock time, which keeps running while the machine is suspended.
func (s cacheState[T]) renewAt(shareOfLife float64) time.Time {
	if s.expires.IsZero() {
		return time.Time{}
	}
	return s.expires.Add(-time.Duration((1 - shareOfLife) * float64(s.expires.Sub(s.fetchedAt))))
}

func (c *cache[T]) snapshot() cacheState[T] {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state
}

func (c *cache[T]) store(value T, expires time.Time, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now, s := time.Now(), &c.state
	if err != nil {
		s.failures++
		s.err, s.nextRequest = err, now.Add(backoff(s.failures))
		return
	}
	*s = cacheState[T]{
		value: value, fetchedAt: now, expires: expires, nextRequest: now.Add(minBackoff),
		refusals: s.refusals, refusalBackoff: backoff(s.refusals),
	}
}

func backoff(failures int) time.Duration {
	return min(minBackoff<<min(max(failures-1, 0), 10), maxBackoff)
}

// hasPassed reports whether t has been reached. The zero time means never.
func hasPassed(t time.Time) bool { return !t.IsZero() && !time.Now().Before(t) }
