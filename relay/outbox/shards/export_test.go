package shards

import (
	"context"
	"time"
)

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

// SampleLookback is how far below the watermark samples start.
const SampleLookback = sampleLookback

// ShardsThatFit is the size of the next search below the positions.
var ShardsThatFit = shardsThatFit

// SearchNext sets how many shards the next search covers, which otherwise depends on the speed of the machine.
func (s *Store) SearchNext(shards int) {
	session := s.session.Load()
	session.mu.Lock()
	defer session.mu.Unlock()
	session.shardsPerSearch = shards
}

// SearchBelow is the first step of Backlog. It is all that has an effect while samples time out.
func (s *Store) SearchBelow(ctx context.Context) error { return s.searchBelow(ctx, s.session.Load()) }
