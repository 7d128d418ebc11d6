package shards

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
)

// The survey keeps the positions that no claim of this relay moves: those in the shards of other
// relays, and those among delayed and FAILED rows. The sample of the backlog and the audit's probe
// run it first and then start at the positions, so the relay steps over each dead row once.

// survey is the state that a session's surveys share.
type survey struct {
	mu sync.Mutex
	// complete describes the last complete listing of delayed keys: the table's state, the time, and
	// where it has left cursor.UnlistedFrom.
	complete struct {
		state        surveyState
		at           time.Time
		unlistedFrom int64
	}
	nextComplete timer
}

// surveyState is the result of survey_state.sql.
type surveyState struct {
	SequencePosition            *int64
	OpenWriters                 []uint32
	DeadRows, Updates, Replayed int64
	SnapshotAge                 int64
}

// watchingSession is the live session, or one without a connection and shards. A relay has none of
// its own until it claims, as when another fleet owns the table.
func (s *Store) watchingSession() *session {
	if live := s.liveSession(); live != nil {
		return live
	}
	return s.withoutShards
}

// watch runs work that only reads the table. It needs no shards, so it does not fail if it is the
// first to notice that the session has ended.
func (s *Store) watch(session *session, work func(*session) error) error {
	err := work(session)
	if errors.Is(err, errSessionEnded) {
		return work(s.withoutShards)
	}
	return err
}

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

// awaitWatermark lets the watermark reach the numbers that are known to be drawn. If a writer stays
// open, that takes until it counts as a long writer.
func (s *Store) awaitWatermark(ctx context.Context, session *session) error {
	const poll = cursor.LongWriterAfter / 10
	drawn := session.cursor.View().Highest()
	for waited := time.Duration(0); waited <= cursor.LongWriterAfter+poll; waited += poll {
		if err := s.advanceWatermark(ctx, session); err != nil || session.cursor.View().Watermark() >= drawn {
			return err
		}
		if err := job.Sleep(ctx, poll); err != nil {
			return err
		}
	}
	return nil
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

// survey passes over a statement that times out, because its caller may still succeed from the old positions.
func (s *Store) survey(ctx context.Context, session *session) error {
	session.survey.mu.Lock()
	defer session.survey.mu.Unlock()
	state, err := s.followWriters(ctx, session)
	if err == nil {
		err = s.followQueuedRows(ctx, session)
	}
	if err == nil {
		err = s.followDelayedRows(ctx, session, state)
	}
	return ignoreOverload(err)
}

// toleratedLag is how many numbers a position may be behind before the survey moves it.
const toleratedLag = 500

func (s *Store) readSurveyState(ctx context.Context, session *session, view *cursor.View) (state surveyState, writers []cursor.Writer, err error) {
	err = s.withConnection(ctx, session, func(ctx context.Context, c *connection) error {
		tx := c.begin()
		queueOne(tx, &state, "survey_state", pgx.NamedArgs{"long_writers": view.LongWriters()})
		tx.queueWriters(view, &writers)
		return tx.commit(ctx)
	})
	return state, writers, err
}

// followWriters does for the watermark what claims do, because the relay may not be claiming.
func (s *Store) followWriters(ctx context.Context, session *session) (surveyState, error) {
	before := session.cursor.View()
	state, writers, err := s.readSurveyState(ctx, session, before)
	if err != nil {
		return state, err
	}
	session.lagCost.hasOldSnapshot.Store(state.SnapshotAge > oldSnapshotAge)
	if session.cursor.RewindForEndedWriters(before, state.OpenWriters, writers) {
		s.signal()
	}
	switch position := state.SequencePosition; {
	case position == nil:
	case *position < before.Highest(): // The sequence has been set back.
		session.cursor.Forget()
	default:
		session.cursor.NoteDrawn(before, *position)
	}
	if session.cursor.View().WatermarkLag() > toleratedLag {
		err = s.awaitWatermark(ctx, session)
	}
	return state, err
}

// maxSparseRanges in a row cost about as much as one scan for each shard. A single one shows little,
// because another relay's scan may have marked its dead entries.
const maxSparseRanges = 16

// followQueuedRows moves the position of each shard to its first row, or to the watermark.
// It goes range by range while the numbers are dense, which fetches each page once for all shards.
func (s *Store) followQueuedRows(ctx context.Context, session *session) error {
	view := session.cursor.View()
	watermark := view.Watermark()
	behind := slices.DeleteFunc(owner.All(), func(shard int64) bool {
		return cursor.Distance(view.Position(shard), watermark) <= toleratedLag
	})
	for sparse := 0; len(behind) > 0 && sparse < maxSparseRanges; {
		view = session.cursor.View()
		first := cursor.End
		for _, shard := range behind {
			first = min(first, view.Position(shard))
		}
		if first == cursor.Start {
			break
		}
		last := first + int64(min(cursor.Distance(first, watermark), searchRange)) //nolint:gosec // It is small.
		inRange := slices.DeleteFunc(slices.Clone(behind), func(shard int64) bool { return view.Position(shard) > last })
		found, err := s.search(ctx, session, inRange, first, last)
		if err != nil {
			return err
		}
		behind = slices.DeleteFunc(behind, func(shard int64) bool {
			_, hasRow := found.FirstNumbers[shard]
			return hasRow || last >= watermark
		})
		sparse++
		if found.isCostly() && view.Watermark() >= watermark {
			sparse = 0
		}
	}
	for _, shard := range behind {
		if err := s.searchHead(ctx, session, shard); err != nil {
			return err
		}
	}
	return nil
}

const (
	// maxListedKeys bounds the lookups of a listing and of a sample. With more keys, scans of delayed and
	// FAILED rows start at the beginning.
	maxListedKeys = 10_000
	// A complete listing also finds keys that were not listed before. It reads two indexes whole, though
	// not the rows below its position. It runs after updates of the table, and then pauses for a
	// hundred times as long, up to maxListingPause.
	listingPause, maxListingPause = 100, 15 * time.Second
	// completeListingEvery is for rows that are inserted as delayed or FAILED.
	completeListingEvery = 5 * time.Minute
)

// followDelayedRows lists the keys of delayed and FAILED rows while dead rows are among them.
func (s *Store) followDelayedRows(ctx context.Context, session *session, state surveyState) error {
	s.deadDelayedRows.followVacuum(state.DeadRows)
	if !s.deadDelayedRows.exist() {
		session.cursor.ForgetDelayed()
		return nil
	}
	if last := &session.survey.complete.state; state.Replayed != last.Replayed {
		session.cursor.ForgetDelayed() // A republished row is delayed below every position.
		last.Replayed = state.Replayed
	}
	return s.withConnection(ctx, session, func(ctx context.Context, c *connection) error {
		if err := c.listDelayedKeys(ctx, state); err != nil {
			return err
		}
		_, err := c.findDueShards(ctx, c.begin())
		return err
	})
}

func (c *connection) listDelayedKeys(ctx context.Context, state surveyState) error {
	last, before := &c.survey.complete, c.cursor.View()
	from, listed := unlistedFrom(before, owner.All()), before.ListedKeys()
	hasChanged := listed == nil || state.Updates != last.state.Updates || from < last.unlistedFrom || time.Since(last.at) > completeListingEvery
	isComplete := hasChanged && c.survey.nextComplete.hasExpired() || listed == nil && !c.retries.hasTooManyKeys.Load()
	if !isComplete && len(listed) == 0 {
		return nil
	}
	args := listedArgs(before, owner.All())
	// Another relay may have refused a recent low row before this one has seen it.
	args["is_complete"], args["unlisted_from"], args["limit"] = isComplete, lookBack(from), maxListedKeys+1
	begun := time.Now()
	heads, err := commitWith(ctx, c.begin(), pgx.RowToStructByName[cursor.Head], "delayed_heads", args)
	if isComplete {
		c.survey.nextComplete.reset(min(listingPause*time.Since(begun), maxListingPause))
	}
	if err != nil {
		return err
	}
	if len(heads) > 0 {
		c.retries.hasDelayed.Store(true)
	}
	c.retries.hasTooManyKeys.Store(len(heads) > maxListedKeys)
	if len(heads) > maxListedKeys {
		c.cursor.ForgetDelayed() // Without a listing, only a scan from the beginning finds a retry with an old due time.
		return nil
	}
	c.cursor.Listed(before, heads, isComplete)
	if isComplete {
		last.state, last.at, last.unlistedFrom = state, begun, unlistedFrom(c.cursor.View(), owner.All())
	}
	return nil
}

// deadRows remembers that a scan from the beginning of an index has met many dead rows. Scans then
// keep positions, which can hide a row that a user has edited by hand. So they return to the
// beginning when vacuum has removed half of the table's dead rows.
type deadRows struct {
	mu    sync.Mutex
	found bool
	most  int64
}

// maxDeadWork is what such a scan may read in vain, in pages and entries of an index.
const maxDeadWork = 40

func (d *deadRows) exist() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.found
}

func (d *deadRows) noteFound() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.found = true
}

func (d *deadRows) followVacuum(inTable int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.most = max(d.most, inTable)
	if inTable < d.most/2 {
		d.found, d.most = false, inTable
	}
}
