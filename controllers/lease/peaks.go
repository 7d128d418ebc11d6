package lease

import "time"

// Window is the minimum time that a peak is kept. It is dropped after two windows, so the recommended lease
// rises at once and falls slowly.
const Window = 5 * time.Minute

// Memory holds the highest recent latencies. The zero value is empty.
type Memory struct {
	// since is the start of the current window.
	since             time.Time
	current, previous Times
}

// Remember starts a window with saved latencies.
func Remember(now time.Time, t Times) Memory { return Memory{since: now, current: t} }

// IsEmpty reports whether there has been no measurement.
func (m Memory) IsEmpty() bool { return m.since.IsZero() }

// See adds a measurement. Peaks do not expire while relays are idle, because only a busy relay can show that
// latencies have recovered.
func (m Memory) See(now time.Time, t Times) Memory {
	if m.since.IsZero() {
		m.since = now
	}
	if t.AreKnown() && now.Sub(m.since) >= Window {
		m.since, m.previous, m.current = now, m.current, Times{}
	}
	m.current = m.current.Slowest(t)
	return m
}

// Slowest returns the maximum over the current and previous windows.
func (m Memory) Slowest() Times { return m.current.Slowest(m.previous) }
