// Package lease computes the shortest safe claim lease from the relays' latencies. It is pure.
//
// A lease that is too short causes duplicates but no loss. A long lease delays the rows of a
// crashed relay. Lease renewal is left out of the calculation, because it depends on a responsive
// database.
package lease

import (
	"cmp"
	"time"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Times are a relay's latencies. Zero is unknown.
type Times struct {
	// Claim, Send and Settle are the 99th percentiles of the time to claim a batch, to send it to
	// Kafka, and to record its outcome in the table.
	Claim, Send, Settle time.Duration
	// Stall is the longest process stall.
	Stall time.Duration
}

// FromReport extracts the latencies from a report.
func FromReport(r report.Report) Times {
	return Times{
		Claim: p99(r.Latencies.ClaimMillis), Send: p99(r.Latencies.SendMillis), Settle: p99(r.Latencies.SettleMillis),
		Stall: time.Duration(r.StallMillis) * time.Millisecond,
	}
}

func p99(l *report.Latency) time.Duration {
	if l == nil {
		return 0
	}
	return time.Duration(l.P99) * time.Millisecond
}

// AreKnown reports whether claim, send and settle have all been measured.
func (t Times) AreKnown() bool { return t.Claim > 0 && t.Send > 0 && t.Settle > 0 }

// Slowest returns the maximum of each field.
func (t Times) Slowest(o Times) Times {
	return Times{
		Claim: max(t.Claim, o.Claim), Send: max(t.Send, o.Send), Settle: max(t.Settle, o.Settle), Stall: max(t.Stall, o.Stall),
	}
}

// ShortestSafe returns the shortest lease, in whole seconds, that covers a slow batch and a process
// stall. Send and settle count twice, because a batch may queue behind another.
func ShortestSafe(t Times) time.Duration {
	sent := t.Claim + 2*t.Send + t.Stall
	recorded := sent + 2*t.Settle
	lease := max(settings.MinLease, wholeSeconds(recorded))
	for lease-settings.Margin(lease) < sent {
		lease += time.Second
	}
	return lease
}

// maxPollInterval is the longest time between two claims of an idle relay.
const maxPollInterval = time.Second

// Recovery returns how long a crashed relay's rows wait for another relay, given no older backlog.
func Recovery(lease time.Duration, t Times) time.Duration {
	return wholeSeconds(lease + maxPollInterval + t.Claim)
}

func wholeSeconds(d time.Duration) time.Duration {
	return (d + time.Second - 1).Truncate(time.Second)
}

// Window is the minimum time that a peak is kept. It is dropped after two windows, so the
// recommended lease rises at once and falls slowly.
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

// Observe adds a measurement. Peaks do not expire while relays are idle, because only a busy relay
// can show that latencies have recovered.
func (p Peaks) Observe(now time.Time, t Times) Peaks {
	p.since = cmp.Or(p.since, now)
	if t.AreKnown() && now.Sub(p.since) >= Window {
		p.since, p.previous, p.current = now, p.current, Times{}
	}
	p.current = p.current.Slowest(t)
	return p
}

// Slowest returns the maximum over the current and previous windows.
func (p Peaks) Slowest() Times { return p.current.Slowest(p.previous) }
