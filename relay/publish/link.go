package publish

import (
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

const (
	// slowestLink is 400 kbit/s, in bytes. That is less than the share of each of four relays on the
	// 2 Mbit/s that the manual asks for.
	slowestLink = 50_000
	// linkRateOver is the time over which the rate is measured.
	linkRateOver = 5 * time.Second
)

// link follows the bytes that the kernel has delivered slowly, for all producers of a relay. A
// broker that has read a request, and is slow to answer it or hangs, leaves no trace here.
type link struct {
	mu      sync.Mutex
	movedAt time.Time
	// bytes have moved since measuringSince. isTooSlow is the result of the measurement before.
	measuringSince time.Time
	bytes          uint64
	isTooSlow      bool
}

func (l *link) noteProgress(bytes uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	l.bytes += bytes
	hasPaused := now.Sub(l.movedAt) > sendLimit
	if measured := now.Sub(l.measuringSince); hasPaused || measured >= linkRateOver {
		l.isTooSlow = !hasPaused && float64(l.bytes) < slowestLink*measured.Seconds()
		l.measuringSince, l.bytes = now, 0
	}
	l.movedAt = now
}

// MovedAt returns when a slow link last delivered a part of a request with records.
func (c *ClusterState) MovedAt() time.Time {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	return c.link.movedAt
}

// Link returns the state of the link to the brokers.
func (c *ClusterState) Link() event.Link {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	switch still := time.Since(c.link.movedAt); {
	case still <= sendLimit && c.link.isTooSlow:
		return event.LinkTooSlow
	case still > narrowFor && c.window.isQuick():
		return event.LinkFast
	default:
		return event.LinkUnknown
	}
}
