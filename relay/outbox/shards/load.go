package shards

import (
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
)

const (
	// A relay has fallen behind if, for the length of behindAfter, at least behindShards of its shards
	// have had rows left. More relays cannot help with a single shard.
	behindAfter, behindShards = time.Second, 2
	// calmFor is the shortest time for which the shards stay spread over all relays after a relay has
	// fallen behind. The table's rate of inserts is measured over that time.
	calmFor = 3 * time.Minute
	// activeFor is how long after an insert the table counts as active.
	activeFor = 10 * time.Second
)

// load decides whether one relay is enough for the table. One is enough until it falls behind. If
// the relay keeps up afterwards, that does not show that one is enough again, because the others
// are helping. So the table's rate of inserts must also be below half of the rate at which this
// relay published while it was behind. A steady load therefore never makes the shards go back and
// forth.
type load struct {
	mu sync.Mutex
	// backlog describes the current time in which behindShards have had rows left: when it began, and
	// how many rows the relay has claimed since. since is zero if fewer had any after the last claim.
	backlog struct {
		since time.Time
		rows  int
	}
	needsHelp bool
	// capacity is the highest rate of rows in a backlog since needsHelp was set, or 0 if unknown.
	capacity float64
	// calm and latest are the start and the end of the period over which the table's rate is measured.
	// Numbers stand for events. Gaps between them make the table seem busier than it is, which only
	// keeps the shards spread.
	calm, latest drawnNumber
	// activeAt is when a claim last saw a higher number than the one before it.
	activeAt time.Time
}

// drawnNumber is the highest number that the table's sequence was known to have given out at some
// time.
type drawnNumber struct {
	number int64
	at     time.Time
}

// claimed notes a claim that has sent or blocked the given number of rows. highest is the last
// number that is known to be drawn.
func (l *load) claimed(now time.Time, rows, shardsWithRowsLeft int, highest int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.latest.at.IsZero() && highest != l.latest.number {
		l.activeAt = now
	}
	l.latest = drawnNumber{highest, now}
	l.backlog.rows += rows
	if l.noteBehind(now) {
		l.capacity = max(l.capacity, float64(l.backlog.rows)/now.Sub(l.backlog.since).Seconds())
		l.backlog.since = time.Time{}
	}
	switch {
	case shardsWithRowsLeft < behindShards:
		l.backlog.since = time.Time{}
	case l.backlog.since.IsZero():
		l.backlog.since, l.backlog.rows = now, 0
	}
}

// interrupted is called after a batch in which some events got no recorded outcome. It discards the
// current measurement, because the time of such a batch says nothing about the relay's capacity.
func (l *load) interrupted() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.backlog.since = time.Time{}
}

func (l *load) noteBehind(now time.Time) bool {
	isBehind := !l.backlog.since.IsZero() && now.Sub(l.backlog.since) >= behindAfter
	if isBehind {
		l.needsHelp = true
		l.calm = drawnNumber{l.latest.number, now}
	}
	return isBehind
}

func (l *load) isOneRelayEnough(now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.noteBehind(now)
	if period := now.Sub(l.calm.at); l.needsHelp && period >= calmFor {
		rate := float64(cursor.Distance(l.calm.number, l.latest.number)) / period.Seconds()
		l.calm = drawnNumber{l.latest.number, now}
		if l.capacity == 0 || rate < l.capacity/2 {
			l.needsHelp, l.capacity = false, 0
		}
	}
	return !l.needsHelp
}

func (l *load) isActive(now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return now.Sub(l.activeAt) < activeFor
}
