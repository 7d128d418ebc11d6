package shards

import (
	"context"
	"math"
	"slices"
	"sync"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// This file searches for rows outside claims, and tells the cursor what it finds. Each number
// belongs to one row, so a search over a range of numbers does a bounded amount of work, however
// many rows of the table are dead or uncommitted. No index has the delayed rows in the order of
// their numbers, so those are searched shard by shard.

const (
	// lookback is how many numbers below the highest position every call of FindLowRows searches. An
	// application that draws its numbers in blocks inserts rows there.
	lookback = 10_000
	// searchRange is how many numbers one statement covers where dead rows are dense. With events of
	// 512 bytes such a statement reads about 1,000 pages, and the sweep needs seven minutes for a
	// million dead rows.
	searchRange = 12_000
	// rangeGrowth is the factor by which the sweep enlarges its range after a cheap search. The sweep
	// thus crosses a gap of a billion numbers that have no rows in six statements.
	rangeGrowth = 8
	// delayedBudget is the retriesResult.work after which a call of FindLowRows searches no further
	// shard for delayed rows. Eight calls pass 100,000 dead rows, even if each has a page of its own.
	delayedBudget = 16_000
)

// searchResult is the row of search.sql.
type searchResult struct {
	FirstNumbers map[int64]int64
	Work         int64
}

// isCostly says whether a search has read so much that its range must not grow: a range rangeGrowth
// times as large might read more than about searchRange rows.
func (r searchResult) isCostly() bool { return r.Work > searchRange/rangeGrowth/2 }

// FindLowRows looks for rows below the scan positions, and moves the positions back so that claims,
// the backlog and the audit find them. Such a row has an explicit id, a number that an earlier
// transaction has drawn, or a due time in the past that no relay has set. Each call searches the
// recent numbers, and continues the sweep through the older ones and through the delayed rows.
func (s *Store) FindLowRows(ctx context.Context) error {
	err := s.watch(s.watchingSession(), func(session *session) error { return s.findLowRows(ctx, session) })
	return s.HandleError("find rows below the scan positions", err)
}

// findLowRowsUnlessSpare skips the search on a spare. A spare's audit probe then runs it, half as
// often (probe.updatePositions).
func (s *Store) findLowRowsUnlessSpare(ctx context.Context) error {
	if s.IsSpare() {
		return nil
	}
	return s.FindLowRows(ctx)
}

func (s *Store) findLowRows(ctx context.Context, session *session) error {
	session.sweep.mu.Lock()
	defer session.sweep.mu.Unlock()
	s.lowRowSearches.Add(1)
	view := session.cursor.View()
	// The search starts from the highest position and not from the watermark, because a low row can
	// have lowered the watermark below the positions of other shards.
	highest := cursor.Start
	for _, shard := range owner.All() {
		highest = max(highest, view.Position(shard))
	}
	recent := lookBack(highest)
	var err error
	if passed := shardsAbove(view, recent); len(passed) > 0 {
		_, err = s.search(ctx, session, passed, recent, highest)
	}
	if err == nil {
		err = s.sweepOldNumbers(ctx, session, recent)
	}
	if err == nil && s.deadDelayedRows.exist() { // Otherwise scans of delayed rows start at the beginning.
		err = s.sweepDelayedRows(ctx, session)
	}
	return err
}

func lookBack(from int64) int64 { return max(from, cursor.Start+lookback) - lookback }

func shardsAbove(view *cursor.View, number int64) []int64 {
	return slices.DeleteFunc(owner.All(), func(shard int64) bool { return view.Position(shard) <= number })
}

// sweep is the state of a search that works its way down through the old numbers over many calls,
// and then begins again at the top. Dead rows are mostly among the highest numbers, so its ranges
// start small, and grow once it has left those rows behind.
type sweep struct {
	mu sync.Mutex
	// below is the number below which the sweep continues. If it is nil, the sweep starts at the top.
	below *int64
	// isCheap is set if the last call has covered all numbers at little cost. The next call then tries
	// to cover them with a single range.
	isCheap bool
	// pauses counts the calls to leave out after a range that had far more than searchRange rows.
	pauses int64
	// nextShard is the shard whose delayed rows are searched next. delayedPauses is pauses for them.
	nextShard, delayedPauses int64
}

// sweepOldNumbers continues the sweep among the numbers below top, in growing ranges. It stops
// after the first costly range, and the next call goes on from there.
func (s *Store) sweepOldNumbers(ctx context.Context, session *session, top int64) error {
	w := &session.sweep
	if w.pauses > 0 {
		w.pauses--
		return nil
	}
	size, below, isFromTop := uint64(searchRange), top, w.below == nil
	if w.isCheap {
		size = math.MaxUint64
	}
	if !isFromTop {
		below = min(*w.below, top)
	}
	w.isCheap = false
	for below > cursor.Start {
		w.below = new(below)
		first, shards := nextRange(session.cursor.View(), below, size)
		var found searchResult
		if len(shards) > 0 {
			var err error
			found, err = s.search(ctx, session, shards, first, below-1)
			if err != nil {
				return ignoreOverload(err) // The next call tries a small range.
			}
		}
		size = max(searchRange, rangeGrowth*min(cursor.Distance(first, below), math.MaxUint64/rangeGrowth))
		below = first
		if found.isCostly() {
			w.below, w.pauses = nil, found.Work/(2*searchRange)
			if below > cursor.Start {
				w.below = new(below)
			}
			return nil
		}
	}
	w.below, w.isCheap = nil, isFromTop
	return nil
}

// nextRange returns the first number of a range that ends just before below, and the shards to
// search in it. A shard is searched only below its position, because the rows above it may be a
// whole backlog. The range therefore stops at the next lower position, and that shard joins the
// next range.
func nextRange(view *cursor.View, below int64, size uint64) (first int64, shards []int64) {
	first = cursor.Start
	if below > 0 && size < uint64(below) { // Hardly any table has negative numbers.
		first = below - int64(size) //nolint:gosec // It is less than below.
	}
	for _, shard := range owner.All() {
		if position := view.Position(shard); position >= below {
			shards = append(shards, shard)
		} else {
			first = max(first, position)
		}
	}
	return first, shards
}

// sweepDelayedRows continues the sweep with the delayed rows of the next shards, until it has
// searched all shards or has used up delayedBudget.
func (s *Store) sweepDelayedRows(ctx context.Context, session *session) error {
	w := &session.sweep
	if w.delayedPauses > 0 {
		w.delayedPauses--
		return nil
	}
	var work int64
	for searched := 0; searched < Count && work < delayedBudget; searched++ {
		shard := w.nextShard
		w.nextShard = shardOf(shard + 1) // A shard that times out must not keep the others waiting.
		found, err := s.searchRetries(ctx, session, shard)
		if err != nil {
			return ignoreOverload(err)
		}
		work += found.work()
	}
	w.delayedPauses = work / (2 * delayedBudget)
	return nil
}

// retriesResult is the row of search_retries.sql.
type retriesResult struct {
	IsBelowDueFrom, IsBelowKeyPosition bool
	IndexWork, TablePages              int64
}

// work counts an index entry as a quarter of a page, so that dead rows which share their pages are
// passed faster than those that each have their own.
func (r retriesResult) work() int64 { return r.TablePages + r.IndexWork/4 }

// searchRetries reads all delayed rows of a shard, and rewinds the positions that hide one.
func (s *Store) searchRetries(ctx context.Context, session *session, shard int64) (found retriesResult, err error) {
	err = s.withConnection(ctx, session, func(ctx context.Context, c *connection) error {
		view, skip := c.viewAndSkip()
		args, tx := retryArgs(view, []int64{shard}), c.begin()
		args["shard"], args["due_from"], args["pending_removal"] = shard, dueFrom(view)[shard], skip
		queueOne(tx, &found, "search_retries", args)
		return tx.commit(ctx)
	})
	switch {
	case err != nil:
	case found.IsBelowKeyPosition:
		session.cursor.ForgetDelayed()
	case found.IsBelowDueFrom:
		session.cursor.RescanRetries(shard)
	}
	return found, err
}

func ignoreOverload(err error) error {
	if err != nil && postgres.Classify(err).Overload {
		return nil
	}
	return err
}

// search covers the numbers from first to last in some shards.
func (s *Store) search(ctx context.Context, session *session, shards []int64, first, last int64) (found searchResult, err error) {
	err = s.withConnection(ctx, session, func(ctx context.Context, c *connection) error {
		view, skip := c.viewAndSkip()
		tx := c.begin()
		tx.queue("search_begin", nil)
		queueOne(tx, &found, "search", pgx.NamedArgs{"shards": shards, "first": first, "last": last, "pending_removal": skip})
		if err := tx.commit(ctx); err != nil {
			return err
		}
		for _, shard := range shards {
			number, hasRow := found.FirstNumbers[shard]
			if !hasRow {
				number = cursor.End
			}
			c.noteSearch(view, cursor.Search{Shard: shard, First: first, Last: last, Found: number})
		}
		return nil
	})
	return found, err
}

// searchHead moves a position to the shard's first row, over any number of dead rows.
func (s *Store) searchHead(ctx context.Context, session *session, shard int64) error {
	return s.withConnection(ctx, session, func(ctx context.Context, c *connection) error {
		view, skip := c.viewAndSkip()
		args := pgx.NamedArgs{"shard": shard, "first": view.Position(shard), "pending_removal": skip}
		found, err := commitWith(ctx, c.begin(), pgx.RowTo[int64], "search_head", args)
		if err == nil {
			c.noteSearch(view, cursor.Search{
				Shard: shard,
				First: view.Position(shard),
				Last:  cursor.End,
				Found: slices.Min(append(found, cursor.End)),
			})
		}
		return err
	})
}

func (c *connection) noteSearch(before *cursor.View, search cursor.Search) {
	search.NumbersFromRows = !c.stmts.Layout.Sequence.HasPosition()
	if c.cursor.Searched(before, search) {
		c.store.signal()
	}
}
