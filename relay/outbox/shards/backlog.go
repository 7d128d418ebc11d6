package shards

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// Backlog measures all shards; backlog.sql has the limits. Events in flight count as eligible: a
// claim writes nothing to its rows, so they look like waiting ones.
func (s *Store) Backlog(ctx context.Context) (event.Backlog, error) {
	var found event.Backlog
	err := s.watch(s.awaitFirstClaims(ctx), func(session *session) (err error) {
		found, err = s.measureBacklog(ctx, session)
		return err
	})
	if err != nil {
		return event.Backlog{}, s.HandleError("measure the backlog", err)
	}
	return found, nil
}

func (s *Store) measureBacklog(ctx context.Context, session *session) (event.Backlog, error) {
	found, metDeadRows, err := s.sample(ctx, session)
	// An index scan marks the dead entries that no snapshot needs, and later scans skip them. So only
	// a second scan shows whether the dead rows remain a cost.
	if err == nil && metDeadRows {
		found, metDeadRows, err = s.sample(ctx, session)
	}
	if err == nil && metDeadRows {
		s.deadDelayedRows.noteFound()
		err = s.survey(ctx, session)
	}
	return found, err
}

// sample runs the survey and measures the backlog once. metDeadRows reports that it has met many
// dead rows in the indexes of delayed and FAILED rows, and that the store did not know of them yet.
func (s *Store) sample(ctx context.Context, session *session) (found event.Backlog, metDeadRows bool, err error) {
	if err := s.survey(ctx, session); err != nil {
		return found, false, err
	}
	var extra sampleExtras
	err = s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		var inDoubt int64
		view, skip := session.viewAndSkip()
		args := tableArgs(view, skip)
		tx := &pgx.Batch{}
		tx.Queue(stmts.Get("backlog_begin").SQL)
		s.countInDoubt(tx, stmts, &inDoubt)
		found, err = s.SampleBacklog(ctx, conn, tx, stmts, extra.scanSample, args)
		found.InDoubt = inDoubt
		metDeadRows = s.deadDelayedRows.noteScan(extra.dead)
		// If the sequence cannot be read, the relay learns from the numbers of rows how far the sequence
		// has come. While its own shards get no events, its claims list no rows, so it takes a number
		// from the sample, which covers all shards.
		if err == nil && extra.highestHead != nil && !stmts.Layout.Sequence.HasPosition() {
			session.cursor.NoteDrawn(view, *extra.highestHead)
		}
		if err == nil && stmts.Layout.Sequence.HasPosition() {
			s.drawn.raiseAges(&found, extra.lowestHead, view.Highest())
		}
		if err == nil {
			s.AddWaitingRows(&found, extra.waiting)
			s.ExplainBacklog(ctx, conn, stmts, &found, args)
		}
		return err
	})
	mayHaveMissedDeadRows := extra.hasUnreadDelayed && !metDeadRows
	if err == nil && mayHaveMissedDeadRows && session.cursor.View().ListedKeys() == nil {
		metDeadRows, err = s.scanFurtherKeys(ctx, session)
	}
	return found, metDeadRows, err
}

// sampleExtras are the columns of backlog.sql that only the store needs.
type sampleExtras struct {
	dead                    deadWork
	hasUnreadDelayed        bool
	lowestHead, highestHead *int64
	waiting                 sqlstore.WaitingRows
}

func (e *sampleExtras) scanSample(result pgx.CollectableRow) (event.Backlog, error) {
	b := event.Backlog{Cap: sqlstore.BacklogCap}
	var eligible, unsent pgtype.Timestamptz
	err := sqlstore.ScanTargets{
		"sampled_at": &b.SampledAt, "oldest_eligible": &eligible, "oldest_unsent": &unsent, "eligible": &b.Eligible, "blocked": &b.Blocked,
		"failed": &b.Failed, "active_shards": &b.ActiveKeys, "inserted": &b.Inserted,
		"dead_work": &e.dead.Work, "dead_entries": &e.dead.Entries, "has_unread_delayed": &e.hasUnreadDelayed,
		"lowest_head": &e.lowestHead, "highest_head": &e.highestHead,
		"undated": &e.waiting.Undated, "unsent": &e.waiting.Unsent,
		"postponed": &e.waiting.Postponed, "postponed_since": &e.waiting.PostponedSince,
	}.Scan(result)
	b.OldestEligible, b.OldestUnsent = sqlstore.Age(b.SampledAt, eligible), sqlstore.Age(b.SampledAt, unsent)
	return b, err
}

// drawnNumbers remembers when the sequence had reached which number, to estimate the age of rows in
// a long backlog. A sample lists only the first rows. If the backlog moves fast, a row is published
// soon after a sample first lists it, although it has waited for much longer.
type drawnNumbers struct {
	mu sync.Mutex
	// history has the sequence's numbers at samples that reached their cap, in rising order.
	history []drawnNumber
}

// maxDrawnHistory limits the length of the history. It is enough for half a day of samples.
const maxDrawnHistory = 10_000

// raiseAges corrects the ages in b. The first queued row has waited at least since the earliest
// sample at which the sequence had reached its number. If the backlog is at its cap, raiseAges also
// remembers the sequence's current position.
func (d *drawnNumbers) raiseAges(b *event.Backlog, lowestHead *int64, position int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.history = slices.DeleteFunc(d.history, func(drawn drawnNumber) bool {
		isSetBack := position < drawn.number
		return lowestHead == nil || drawn.number < *lowestHead || isSetBack
	})
	if len(d.history) > 0 {
		age := time.Since(d.history[0].at)
		b.OldestEligible, b.OldestUnsent = max(b.OldestEligible, age), max(b.OldestUnsent, age)
	}
	hasRisen := len(d.history) == 0 || position > d.history[len(d.history)-1].number
	if b.Eligible >= b.Cap && hasRisen && len(d.history) < maxDrawnHistory {
		d.history = append(d.history, drawnNumber{position, time.Now()})
	}
}
