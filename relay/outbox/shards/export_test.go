package shards

import (
	"context"
	"time"
)

// ComparisonWait is the time between two comparisons of the sequence.
var ComparisonWait = comparisonPace.After

// Elapse brings the periodic work of claims nearer, as if the relay had waited.
func (s *Store) Elapse(d time.Duration) {
	session := s.session.Load()
	if end := session.nextComparison.end.Load(); end != nil {
		session.nextComparison.reset(time.Until(*end) - d)
	}
}

// BehindAfter is how long a backlog lasts before the relay asks for help.
const BehindAfter = behindAfter

// FallBehind makes the relay's backlog last long enough to ask for help.
func (s *Store) FallBehind() {
	s.session.Load().load.claimed(time.Now().Add(-behindAfter), 1, behindShards, 0)
}

// CalmDown ends the calm time that follows.
func (s *Store) CalmDown() {
	l := s.session.Load().load
	l.mu.Lock()
	defer l.mu.Unlock()
	l.calm = drawnNumber{l.latest.number, time.Now().Add(-calmFor)}
}

// The limits of searches and probes.
const (
	Lookback      = lookback
	SearchRange   = searchRange
	MaxPassedRows = maxPendingRemoval
	MaxListedKeys = minListedKeys
)

// SetMinListedKeys lets a few keys stand for MaxListedKeys.
func (s *Store) SetMinListedKeys(keys int) { s.minListedKeys = keys }

// FollowTable runs a tick that reads pg_locks however recent the last read is.
func (s *Store) FollowTable(ctx context.Context) error { return s.FollowChanges(ctx, true) }

// KnowsDeadDelayedRows says whether the store has met many dead delayed or FAILED rows.
func (s *Store) KnowsDeadDelayedRows() bool { return s.deadDelayedRows.exist() }

// TickAfterRead runs the tick that follows a read of pg_locks of the given duration, and says
// whether the watermark has caught up.
func (s *Store) TickAfterRead(ctx context.Context, took time.Duration) (hasCaughtUp bool, err error) {
	session := s.session.Load()
	session.nextWriters.reset(writersPace.After(took) - tick)
	err = s.followTableByNeed(ctx)
	return !session.cursor.View().WatermarkIsBehind(), err
}

// AllowCompleteListing ends the pause after the last one, which depends on the speed of the
// machine.
func (s *Store) AllowCompleteListing() { s.watchingSession().survey.nextComplete.reset(0) }

// DoubtEvent puts an event in doubt, as a settle does that finds its row changed.
func (s *Store) DoubtEvent(shard int64, eventID string) {
	s.session.Load().journal.Changed(shard, eventID)
}
