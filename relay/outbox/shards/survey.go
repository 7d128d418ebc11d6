package shards

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
)

// The survey advances the scan positions that no claim of this relay advances: those in the shards
// of other relays, and those among delayed and FAILED rows. The backlog sample and the audit's
// probe run the survey first and then start at these positions, so the relay steps over each dead
// row only once.

// survey is the state that a session's surveys share.
type survey struct {
	mu sync.Mutex
	// complete describes the last complete listing of the keys with delayed or FAILED rows: the
	// table's state before it, when it began, and the lowest cursor.View.UnlistedFrom after it.
	complete struct {
		state        surveyState
		at           time.Time
		unlistedFrom int64
	}
	nextComplete timer
	// lastScannedKey is the key after which scanFurtherKeys continues. If it is nil, the scan starts
	// at the first key.
	lastScannedKey atomic.Pointer[int64]
}

// surveyState is the result of survey_state.sql.
type surveyState struct {
	SequencePosition            *int64
	OpenWriters                 []uint32
	DeadRows, Updates, Replayed int64
}

// watchingSession returns the session for work that only reads the table: the live session, or else
// Store.withoutShards. A relay has no session until it claims, and it does not claim while another
// fleet owns the table, for example.
func (s *Store) watchingSession() *session {
	if live := s.liveSession(); live != nil {
		return live
	}
	return s.withoutShards
}

// watch runs work that only reads the table. Such work needs no shards, so if it finds that the
// session has ended, watch runs it again with Store.withoutShards.
func (s *Store) watch(session *session, work func(*session) error) error {
	err := work(session)
	if errors.Is(err, errSessionEnded) {
		return work(s.withoutShards)
	}
	return err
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

// survey brings the positions up to date. It ignores a statement that times out, because its caller
// may still succeed from the old positions.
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

func (s *Store) readSurveyState(
	ctx context.Context, session *session, view *cursor.View,
) (state surveyState, writers []cursor.Writer, err error) {
	err = s.withConnection(ctx, session, func(ctx context.Context, c *connection) error {
		tx := c.begin()
		queueOne(tx, &state, "survey_state", pgx.NamedArgs{"long_writers": view.LongWriters()})
		tx.queueWriters(view, &writers)
		return tx.commit(ctx)
	})
	return state, writers, err
}

// followWriters checks the long writers, notes the sequence's position and raises the watermark.
// Claims do the same, but the relay may not be claiming.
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
	case position == nil: // The watermark follows the rows that claims and samples see.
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

// maxSparseRanges is the number of consecutive cheap ranges after which followQueuedRows stops
// going range by range, and scans each shard by itself. That many ranges cost about as much as
// those scans. A single cheap range does not show that the dead rows have ended, because another
// relay's scan may have marked its index entries as dead.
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
