package observe

import (
	"slices"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// confirmRecoveryAfter is how long the database must go without a failure to count as recovered. It
// is three times the longest wait of a circuit breaker, so a relay that still fails does so within
// this time.
const confirmRecoveryAfter = 15 * time.Second

// Steady returns an observer that forwards notices, but delays the notice that the database has
// recovered until that is confirmed. This keeps the reported health from flapping.
//
// The health check does not make every write that a batch needs. If such a write keeps failing,
// the circuit breaker resets after each check and trips with the next batch, ten times a second.
// So once a failure has come back, it counts as over only when a batch is recorded as published,
// or when it has stayed away for confirmRecoveryAfter. Claims do not wait for that.
func Steady(next ...pipeline.Observer) pipeline.Observer {
	return (&steady{next: pipeline.Observers(next...)}).observe
}

type steady struct {
	next pipeline.Observer

	mu sync.Mutex
	// cause is the latest failure of the database. It is cleared when the recovery is confirmed.
	cause problem.Problem
	// resetAt is zero while the circuit breaker is tripped.
	resetAt time.Time
	// lastingSince is when the failure was found to be persistent. While it is set, resets of the
	// circuit breaker are not passed on.
	lastingSince time.Time
}

func (s *steady) observe(notice pipeline.Notice) {
	if s.update(notice) {
		s.next(notice)
	}
}

// update tracks the database's circuit breaker. It forwards that breaker's notices itself, under
// the lock, to keep them in order. It returns true for any other notice, which the caller forwards.
func (s *steady) update(notice pipeline.Notice) (isOther bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	isReset := !s.resetAt.IsZero()
	if isReset && (time.Since(s.resetAt) >= confirmRecoveryAfter || s.provesRecovery(notice)) {
		if !s.lastingSince.IsZero() {
			s.next(pipeline.BreakerReset{Dependency: pipeline.Database, Downtime: s.resetAt.Sub(s.lastingSince)})
		}
		s.cause, s.resetAt, s.lastingSince = problem.Problem{}, time.Time{}, time.Time{}
	}
	if n, ok := notice.(pipeline.BreakerTripped); ok && n.Dependency == pipeline.Database {
		s.noteFailure(n.Cause)
		s.next(notice)
		return false
	}
	if n, ok := notice.(pipeline.BreakerReset); ok && n.Dependency == pipeline.Database {
		s.resetAt = time.Now()
		if s.lastingSince.IsZero() {
			s.next(notice)
		}
		return false
	}
	return true
}

func (s *steady) noteFailure(cause problem.Problem) {
	isPersistent := isDiskFull(cause) || cause.Same(s.cause)
	switch {
	case cause.Code == problem.Unreachable: // A passed health check is proof enough that this is over.
		s.lastingSince = time.Time{}
	case isPersistent && s.lastingSince.IsZero():
		s.lastingSince = time.Now()
	}
	s.cause, s.resetAt = cause, time.Time{}
}

// provesRecovery reports whether a notice shows that writes work again: a batch was recorded as
// sent. That is no proof on a full disk, where a small batch can still fit into a page.
func (s *steady) provesRecovery(notice pipeline.Notice) bool {
	n, ok := notice.(pipeline.Settled)
	return ok && n.Rows.Sent > 0 && !isDiskFull(s.cause)
}

func isDiskFull(cause problem.Problem) bool {
	return slices.Contains(cause.Details, problem.DetailDiskFull)
}
