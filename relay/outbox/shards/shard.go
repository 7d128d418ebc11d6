package shards

import (
	"math"
	"time"
)

// shard is what a relay knows about one shard. session.mu guards it.
type shard struct {
	id int64
	// A releasing shard is given up when its batch has ended.
	owned, releasing bool
	freeSince        time.Time
	// users counts the claims that have reserved the shard: two while a settle and the next claim share a transaction.
	users int
	// skipped: a claim has run while the shard was reserved.
	skipped bool

	// scanFrom is the number at which the next scan starts: no queued row is below it.
	scanFrom int64
	// sampleFrom is where the next sample of the backlog starts, also in a shard of another relay. Claims never rely on it.
	sampleFrom int64
	// rewinds counts how often scanFrom was lowered. A claim or sample from before must not raise its position again.
	rewinds int
	// turn orders the shards: claims serve the lowest first. It is usually the last number that was scanned.
	turn int64
	// lastStop is the lowest number that the last scan has left, and hasMore says that another scan should follow.
	lastStop int64
	hasMore  bool
	// timeouts counts recent scans that took too long; see scanEnd.
	timeouts int

	retriesDue bool

	// crashesKnown: the two records have been read since the shard was taken.
	crashesKnown                   bool
	queuedRowCrashes, retryCrashes crashRecord
}

func shardOf(keyHash int64) int64 { return keyHash & (Count - 1) }

func (s *session) shardsWhere(matches func(*shard) bool) (found []*shard) {
	for i := range s.shards {
		if matches(&s.shards[i]) {
			found = append(found, &s.shards[i])
		}
	}
	return found
}

func (s *shard) isUsable() bool { return s.owned && !s.releasing && s.crashesKnown }

// recordScanEnd notes where a scan has ended. A shard without progress goes behind all others, or it would starve them.
func (s *shard) recordScanEnd(number, highest int64) {
	s.turn, s.hasMore = min(number, highest), number != math.MaxInt64
	if s.hasMore && number == s.lastStop {
		s.turn, s.hasMore = highest+1, false
	}
	s.lastStop = number
}

func (s *shard) rewind(to int64) {
	s.scanFrom, s.sampleFrom, s.turn = min(s.scanFrom, to), min(s.sampleFrom, to), min(s.turn, to)
	s.rewinds++
}

// forgetPositions follows any sign that numbers may be used again.
func (s *session) forgetPositions() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sequenceEpoch++
	s.watermark = newWatermark(s.watermark.resets + 1)
	for i := range s.shards {
		s.shards[i].rewind(math.MinInt64)
	}
}

// minScanRange is a range of numbers that is scanned in milliseconds even if all its rows are dead.
const minScanRange = 100_000

// scanEnd is the last number of the next scan. A snapshot held for hours keeps more dead rows than one statement can
// step over, so each timeout divides the range by eight.
func (s *shard) scanEnd(highest int64) int64 {
	first := max(s.scanFrom, 0)
	if s.timeouts == 0 || highest <= first || highest-first <= minScanRange {
		return math.MaxInt64
	}
	return first + max((highest-first)>>(3*s.timeouts), minScanRange)
}
