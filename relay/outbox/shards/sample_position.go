package shards

import (
	"math"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// An old snapshot keeps every deleted row, and a statement has to step over them. So that samples of the backlog do not
// step over the same ones until they time out, each shard has a sample position.

// sampleLookback is how many numbers below the watermark each sample covers. An application that draws its numbers in
// blocks inserts rows there.
const sampleLookback = 10_000

// sampleLimit is the highest sample position. It stays below long writers, because only a claim notices their end.
func (w *watermark) sampleLimit() int64 {
	limit := w.value
	for _, below := range w.longWriters {
		limit = min(limit, below)
	}
	return max(limit, math.MinInt64+sampleLookback) - sampleLookback
}

// lookup is the part of a statement that asks for the first queued row of one shard.
type lookup struct {
	// before is a copy from before the statement's snapshot.
	before shard
	// limit is the next sample position unless the shard has a lower row.
	limit int64
}

// usePositions starts the next sample at the first queued rows, and sends claims back for rows that they have passed.
func (s *Store) usePositions(session *session, stmts *sqlstore.Statements, lookups []lookup, firstNumbers map[int64]int64) {
	session.mu.Lock()
	defer session.mu.Unlock()
	for i := range lookups {
		before := &lookups[i].before
		shard := &session.shards[before.id]
		first, found := firstNumbers[before.id]
		if !found {
			first = math.MaxInt64
		}
		if shard.rewinds == before.rewinds {
			shard.sampleFrom = lookups[i].limit
		}
		shard.sampleFrom = min(shard.sampleFrom, first)
		// The rows of a batch in flight can be below the position too; the rescan then costs one batch of dead rows.
		if first < before.scanFrom {
			session.rescan(shard, first, !stmts.Layout.Sequence.HasPosition())
			s.signal()
		}
	}
}

// rescan lowers a shard's position. A watermark that comes from the rows themselves may have followed one number that was
// far too high, so it is lowered too. The caller holds mu.
func (s *session) rescan(shard *shard, first int64, lowerWatermark bool) {
	shard.rewind(first)
	if w := &s.watermark; lowerWatermark {
		w.value, w.highest, w.awaited, w.resets = min(w.value, first), min(w.highest, first), nil, w.resets+1
	}
}

// catchUpWithClaims follows a sample that has timed out. Claims get past any number of dead rows; see scanEnd.
func (s *session) catchUpWithClaims() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.shards {
		shard := &s.shards[i]
		shard.sampleFrom = max(shard.sampleFrom, min(shard.scanFrom, s.watermark.sampleLimit()))
	}
}
