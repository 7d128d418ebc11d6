package shards

import "time"

// ComparisonWait is the time between two comparisons of the sequence.
var ComparisonWait = comparisonWait

// IdleClaimEvery is the longest time between two whole claims.
const IdleClaimEvery = idleClaimEvery

// Elapse brings the periodic work of claims nearer, as if the relay had waited.
func (s *Store) Elapse(d time.Duration) {
	session := s.session.Load()
	session.mu.Lock()
	defer session.mu.Unlock()
	session.nextComparison = session.nextComparison.Add(-d)
	for i := range session.shards {
		crashes := &session.shards[i].queuedRowCrashes
		crashes.triedAt = crashes.triedAt.Add(-d)
	}
}
