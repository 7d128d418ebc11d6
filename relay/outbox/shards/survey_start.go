package shards

import (
	"context"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
)

// This file lets the claims and the survey of a new session share one pass over the dead rows.

// manyDeadRows are more than the default DDL lets gather before autovacuum runs.
const manyDeadRows = 25_000

// prepareForDeadRows lets a new session step over many dead rows only once. Its first scans can
// raise a position only if the watermark is known. This only saves work, so errors are left to the first claim.
func (s *Store) prepareForDeadRows(ctx context.Context, session *session) {
	before := session.cursor.View()
	state, _, err := s.readSurveyState(ctx, session, before)
	if err != nil || state.DeadRows < manyDeadRows || state.SequencePosition == nil {
		return
	}
	if state.Updates > 0 { // Without an update, no row was ever delayed.
		s.deadDelayedRows.noteFound()
	}
	session.cursor.NoteDrawn(before, *state.SequencePosition)
	_ = s.awaitWatermark(ctx, session)
}

// firstClaimWait is how long after the start of a relay a survey may wait for the first claims. The
// audit's first probe has to end within its timeout all the same.
const firstClaimWait = 12 * time.Second

// isStarting says whether claims are about to step over the rows that a survey would.
func (s *session) isStarting() bool {
	view := s.cursor.View()
	isUnscanned := func(shard int64) bool { return view.Position(shard) == cursor.Start }
	return view.IsFresh() || s.owner.LacksShardsFor() > 0 || slices.ContainsFunc(owner.Owned(s.owner.Shards()), isUnscanned)
}

// awaitFirstClaims keeps a starting relay from stepping over many dead rows twice.
func (s *Store) awaitFirstClaims(ctx context.Context) *session {
	mustWait := func() bool { return !s.startingUntil.hasExpired() && s.watchingSession().isStarting() }
	if mustWait() {
		state, _, err := s.readSurveyState(ctx, s.withoutShards, beginning)
		for err == nil && state.DeadRows >= manyDeadRows && mustWait() {
			err = job.Sleep(ctx, 20*time.Millisecond)
		}
	}
	return s.watchingSession()
}
