package pipeline

import (
	"sync/atomic"
	"time"
)

// stuckAfter is how far a step may overrun its deadline before the liveness probe fails.
const stuckAfter = 30 * time.Second

// watchdog holds the deadline of a goroutine's current step.
type watchdog struct {
	// bound is nil while idle. A time.Time keeps the monotonic reading, so a clock change has no effect.
	bound atomic.Pointer[time.Time]
}

func (s *watchdog) begin(bound time.Time) { s.bound.Store(&bound) }

func (s *watchdog) end() { s.bound.Store(nil) }

func (s *watchdog) isStuck() bool {
	bound := s.bound.Load()
	return bound != nil && time.Since(*bound) > stuckAfter
}

// Live reports whether no claim, send or settle is stuck. Waiting for an outage to end counts as idle.
func (p *Pipeline) Live() bool {
	for _, s := range p.watchdogs {
		if s.isStuck() {
			return false
		}
	}
	return true
}

func (p *Pipeline) newWatchdog() *watchdog {
	s := &watchdog{}
	p.watchdogs = append(p.watchdogs, s)
	return s
}
