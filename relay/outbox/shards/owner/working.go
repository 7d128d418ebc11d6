package owner

import (
	"slices"
	"time"
)

const (
	// resignAfter is how long a relay keeps its shards without claiming: it may be the only one that cannot reach the broker.
	// An idle relay claims twice in that time.
	resignAfter = 3 * time.Second
	// slowFor is how long after a slow batch the next ones may be slow too. A quota delays only some batches.
	slowFor = time.Minute
)

// isWorking says whether the relay should keep its shards. A relay cannot claim while all its workers wait for the broker.
// If such waits have lately ended, the broker is slow and not lost, and the deadline of a batch bounds the wait.
func (s *Session) isWorking() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Since(s.claimedAt) < resignAfter || s.hasBatch() && s.claimedAt.Sub(s.slowBatchAt) < slowFor
}

// noteSlowBatch is called with s.mu when a batch ends or a claim begins.
func (s *Session) noteSlowBatch() {
	if time.Since(s.claimedAt) >= resignAfter && s.hasBatch() {
		s.slowBatchAt = time.Now()
	}
}

func (s *Session) hasBatch() bool {
	return slices.ContainsFunc(s.shards[:], func(shard Shard) bool { return shard.Reservations > 0 })
}
