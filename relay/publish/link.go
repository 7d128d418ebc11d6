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
	// linkRateOver is how much sending time one measurement of the rate covers.
	linkRateOver = 5 * time.Second
	// slowRequest is how long a request must have been on its way to show that the link is too slow.
	// A shorter one may only have waited for round trips. It is below targetSendTime, because the
	// window keeps the requests on a full link near that time.
	slowRequest = targetSendTime / 2
	// tooSlowFor is how long a low rate counts. A relay resigns only after ten seconds of being too
	// slow, so one measurement, which a single stall can spoil, is not enough.
	tooSlowFor = 10 * time.Second

	// fastAfter is how long a link must have delayed nothing to be fast.
	fastAfter = 30 * time.Second
	// idleAfter is how long a link stays fast without a quick round.
	idleAfter = 5 * time.Second
)

// link follows the bytes that the kernel has delivered slowly, for all producers of a relay. A
// broker that has read a request, and is slow to answer it or hangs, leaves no trace here.
//
// The window cannot tell the link's rate. It has the rate of one round, which shares the link with
// those of the other workers, and it counts bytes before compression.
type link struct {
	mu      sync.Mutex
	movedAt time.Time
	// bytes have moved in sendTime, which leaves out the time when no request was on its way.
	bytes    uint64
	sendTime time.Duration
	// tooSlowAt is when the latest measurement ended, or zero if its rate was high enough.
	tooSlowAt time.Time
}

// noteProgress adds the bytes of a request that has been followed for that long. Only a slow
// request ends a measurement.
func (l *link) noteProgress(bytes uint64, followedFor time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	l.bytes += bytes
	l.sendTime += min(now.Sub(l.movedAt), followedFor)
	l.movedAt = now
	if l.sendTime < linkRateOver || followedFor < slowRequest {
		return
	}
	l.tooSlowAt = time.Time{}
	if float64(l.bytes) < slowestLink*l.sendTime.Seconds() {
		l.tooSlowAt = now
	}
	l.bytes, l.sendTime = 0, 0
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
	switch {
	case time.Since(c.link.tooSlowAt) < tooSlowFor:
		return event.LinkTooSlow
	case time.Since(c.link.movedAt) > fastAfter && c.window.isQuick():
		return event.LinkFast
	default:
		return event.LinkUnknown
	}
}
