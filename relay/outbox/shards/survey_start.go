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
// In TestBadDays, a start of two relays costs 2 passes with it, and 9 to 13 without.

// manyDeadRows is more dead rows than accumulate between two runs of autovacuum with the settings
// of the default DDL.
const manyDeadRows = 25_000

// prepareForDeadRows establishes the low watermark before a new session's first claim, if the table
// has many dead rows. A scan raises its position only up to the watermark, so without it the next
// scans would step over the same dead rows again. This only saves work, so errors are ignored, and
// left for the first claim to report.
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

// isStarting says whether the session's first claims are still to come. They will step over the
// same dead rows that a survey would.
func (s *session) isStarting() bool {
	view := s.cursor.View()
	isUnscanned := func(shard int64) bool { return view.Position(shard) == cursor.Start }
	return view.IsFresh() || s.owner.LacksShardsFor() > 0 || slices.ContainsFunc(owner.Owned(s.owner.Shards()), isUnscanned)
}

// awaitFirstClaims makes a survey wait for the first claims of a starting relay if the table has
// many dead rows, so that the relay does not step over them twice. It returns the session for the
// survey.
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
