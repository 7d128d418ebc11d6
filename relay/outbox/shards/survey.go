package shards

import (
	"context"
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
	// searched is the table's state at the last search for delayed keys, and searchedFrom is where that
	// search has left cursor.UnlistedFrom.
	searched     surveyState
	searchedFrom int64
	searchedAt   time.Time
	nextSearch   timer
}

// surveyState is the result of survey_state.sql.
type surveyState struct {
	SequencePosition            *int64
	OpenWriters                 []uint32
	DeadRows, Updates, Replayed int64
}

// watchingSession is the live session, or one without a connection and shards. A relay has none of
// its own until it claims, as when another fleet owns the table.
func (s *Store) watchingSession() *session {
	if live := s.liveSession(); live != nil {
		return live
	}
	return s.withoutShards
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
	session.cursor.NoteSequence(before, *state.SequencePosition)
	_ = s.awaitWatermark(ctx, session)
}

// awaitWatermark lets the watermark reach the numbers that are known to be drawn. If a writer stays
// open, that takes until it counts as a long writer.
func (s *Store) awaitWatermark(ctx context.Context, session *session) error {
	const poll = cursor.LongWriterAfter / 10
	drawn := session.cursor.View().Highest()
	for range 12 {
		if err := s.advanceWatermark(ctx, session); err != nil || session.cursor.View().Watermark() >= drawn {
			return err
		}
		if err := job.Sleep(ctx, poll); err != nil {
			return err
		}
	}
	return nil
}

// firstClaimWait is how long after the start of a relay a survey waits for the first claim.
const firstClaimWait = 5 * time.Second

// awaitFirstClaim keeps a starting relay from stepping over the same dead rows with and without a session.
func (s *Store) awaitFirstClaim(ctx context.Context) *session {
	for s.watchingSession().cursor.View().IsFresh() && !s.startingUntil.hasExpired() && ctx.Err() == nil {
		_ = job.Sleep(ctx, 20*time.Millisecond) // The loop notices the end of ctx.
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
	if session.cursor.RewindForEndedWriters(before, state.OpenWriters, writers) {
		s.signal()
	}
	switch position := state.SequencePosition; {
	case position == nil:
	case *position < before.Highest(): // The sequence has been set back.
		session.cursor.Forget()
	default:
		session.cursor.NoteSequence(before, *position)
	}
	if session.cursor.View().WatermarkLag() > toleratedLag {
		err = s.awaitWatermark(ctx, session)
	}
	return state, err
}

// followQueuedRows moves the position of each shard to its first row, or to the watermark.
// It goes range by range while the numbers are dense, which fetches each page once for all shards.
func (s *Store) followQueuedRows(ctx context.Context, session *session) error {
	view := session.cursor.View()
	watermark := view.Watermark()
	behind := slices.DeleteFunc(owner.All(), func(shard int64) bool {
		return cursor.Distance(view.Position(shard), watermark) <= toleratedLag
	})
	for len(behind) > 0 {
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
		inAllShards := searchResult{Work: found.Work * Count / int64(len(inRange))}
		if !inAllShards.isCostly() || view.Watermark() < watermark {
			break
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
	// A search for delayed keys reads two indexes whole, though not the rows below its position. It runs
	// after updates of the table, and then pauses for a hundred times as long, up to maxSearchPause.
	searchPause, maxSearchPause = 100, 15 * time.Second
	// searchKeysEvery is for rows that are inserted as delayed or FAILED.
	searchKeysEvery = 5 * time.Minute
)

// followDelayedRows lists the keys of delayed and FAILED rows while dead rows are among them.
func (s *Store) followDelayedRows(ctx context.Context, session *session, state surveyState) error {
	s.deadDelayedRows.followVacuum(state.DeadRows)
	if !s.deadDelayedRows.exist() {
		session.cursor.ForgetDelayed()
		return nil
	}
	if last := &session.survey.searched; state.Replayed != last.Replayed {
		session.cursor.ForgetDelayed() // A republished row is delayed below every position.
		last.Replayed = state.Replayed
	}
	return s.withConnection(ctx, session, func(ctx context.Context, c *connection) error {
		if _, err := c.findDueShards(ctx, c.begin()); err != nil {
			return err
		}
		return c.listDelayedKeys(ctx, state)
	})
}

func (c *connection) listDelayedKeys(ctx context.Context, state surveyState) error {
	last, before := &c.survey, c.cursor.View()
	from, listed := unlistedFrom(before, owner.All()), before.ListedKeys()
	hasChanged := listed == nil || state.Updates != last.searched.Updates || from < last.searchedFrom || time.Since(last.searchedAt) > searchKeysEvery
	search := hasChanged && last.nextSearch.hasExpired() || listed == nil && !c.retries.hasTooManyKeys.Load()
	if !search && len(listed) == 0 {
		return nil
	}
	args := listedArgs(before, owner.All())
	args["search"], args["unlisted_from"], args["limit"] = search, from, maxListedKeys+1
	begun := time.Now()
	heads, err := commitWith(ctx, c.begin(), pgx.RowToStructByName[cursor.Head], "delayed_heads", args)
	if search {
		last.nextSearch.reset(min(searchPause*time.Since(begun), maxSearchPause))
	}
	if err != nil {
		return err
	}
	c.retries.hasTooManyKeys.Store(len(heads) > maxListedKeys)
	if len(heads) > maxListedKeys {
		if listed != nil {
			c.cursor.ForgetDelayed()
		}
		return nil
	}
	c.cursor.Listed(before, heads, search)
	if len(heads) > 0 {
		c.retries.hasDelayed.Store(true)
	}
	if search {
		last.searched, last.searchedFrom, last.searchedAt = state, unlistedFrom(c.cursor.View(), owner.All()), begun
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
