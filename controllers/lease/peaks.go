package lease

import "time"

// Window is the minimum time that a peak is kept. It is dropped after two windows, so the recommended lease
// rises at once and falls slowly.
const Window = 5 * time.Minute

// Peaks holds the highest recent latencies. The zero value is empty.
type Peaks struct {
	// since is the start of the current window.
	since             time.Time
	current, previous Times
}

// Restore starts a window with saved latencies.
func Restore(now time.Time, t Times) Peaks { return Peaks{since: now, current: t} }

// IsEmpty reports whether there has been no measurement.
func (p Peaks) IsEmpty() bool { return p.since.IsZero() }

// Observe adds a measurement. Peaks do not expire while relays are idle, because only a busy relay can show that
// latencies have recovered.
func (p Peaks) Observe(now time.Time, t Times) Peaks {
	if p.since.IsZero() {
		p.since = now
	}
	if t.AreKnown() && now.Sub(p.since) >= Window {
		p.since, p.previous, p.current = now, p.current, Times{}
	}
	p.current = p.current.Slowest(t)
	return p
}

// Slowest returns the maximum over the current and previous windows.
func (p Peaks) Slowest() Times { return p.current.Slowest(p.previous) }
