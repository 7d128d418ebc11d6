package shards

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// This file reads from PostgreSQL what package cursor needs to keep the scan positions right: which writers are open, whether the
// sequence has been set back, and which rows lie below the positions.

// advanceWatermark reads from pg_locks which writers are open.
func (s *Store) advanceWatermark(ctx context.Context, session *session) error {
	before := session.cursor.View()
	if !before.WatermarkIsBehind() {
		return nil
	}
	return s.withConnection(ctx, session, func(ctx context.Context, c *connection) error {
		begun := time.Now()
		open, err := commitWith(ctx, c.begin(), pgx.RowToStructByName[cursor.Writer], "writers", nil)
		if err == nil {
			c.cursor.AdvanceWatermark(before, open, time.Now())
			c.lagCost.read(time.Since(begun))
		}
		return err
	})
}

// lagCost decides when pg_locks is worth a read, which takes 60 ms beside 50,000 locks of other sessions: once the lag of the
// watermark has cost the claims as much.
type lagCost struct{ wasted, lastRead atomic.Int64 }

// Estimates of the database's time.
const (
	deadRowCost = 30 * time.Nanosecond
	// idleScanCost is what isStillEmpty saves, which needs a watermark without lag.
	idleScanCost = 200 * time.Microsecond
	minReadCost  = time.Millisecond
	// maxReadCost keeps one stall of the database from stopping the watermark for long.
	maxReadCost = 100 * time.Millisecond
)

// scanned notes a claim whose scans may have stepped over lag dead rows.
func (l *lagCost) scanned(lag uint64, isIdle bool) {
	if lag > 0 && isIdle {
		l.wasted.Add(int64(idleScanCost))
	}
	l.wasted.Add(int64(min(lag, uint64(maxReadCost/deadRowCost)+1)) * int64(deadRowCost)) //nolint:gosec // It is small.
}

func (l *lagCost) read(took time.Duration) {
	l.wasted.Store(0)
	l.lastRead.Store(int64(min(took, maxReadCost)))
}

func (l *lagCost) exceedsRead() bool {
	return l.wasted.Load() >= max(l.lastRead.Load(), int64(minReadCost))
}

// compareSequence fails if new events would overtake an unpublished row. Such a row may be in no claim for a long time:
// it can be delayed, FAILED or behind a backlog. The comparison is therefore repeated without a sign of trouble, by one
// claim only, so that the other workers go on during a slow one.
func (c *connection) compareSequence(ctx context.Context) error {
	started := time.Now()
	behind, err := commitWith(ctx, c.begin(), pgx.RowTo[bool], "sequence_behind", nil)
	c.nextComparison.reset(comparisonWait(time.Since(started)))
	switch {
	case slices.Contains(behind, true):
		return sqlstore.Config(c.store.config).SequenceBehind()
	case err != nil && !postgres.Classify(err).Overload: // A search that times out must not stop a large backlog.
		return err
	}
	return nil
}

const (
	minComparisonWait = 15 * time.Second
	// maxComparisonWait keeps one stall of the database from suspending comparisons for hours.
	maxComparisonWait = 5 * time.Minute
)

// comparisonWait limits comparisons to 0.5 % of the time. One can read all delayed and FAILED rows; see sequence_behind.sql.
func comparisonWait(took time.Duration) time.Duration {
	return min(max(200*took, minComparisonWait), maxComparisonWait)
}

// FindLowRows sends claims back for rows below the scan positions: those with an explicit id, or with a number that an earlier
// transaction has drawn. It searches the recent numbers of all shards, and the older ones of as many as its budget allows.
func (s *Store) FindLowRows(ctx context.Context) error {
	session := s.liveSession()
	if session == nil {
		return nil
	}
	err := s.searchOldNumbers(ctx, session)
	if err == nil {
		err = s.searchRecentNumbers(ctx, session)
	}
	return s.HandleError("find rows below the scan positions", err)
}

// backgroundPages is how many pages of the table a search of old numbers or a probe of the audit fetches before it begins no
// further shard. Claims never return to the rows that they have deleted, so the first scan that does fetches a page for each.
// After a drain that would be a third of what claims and settles have read. Vacuum does the same work in the order of the pages.
const backgroundPages = 5_000

// lowRowSearch lets the shards take turns while there are many dead rows, all of which a search steps over. Each search covers
// at least one shard.
type lowRowSearch struct {
	mu sync.Mutex
	// The next search covers at most size shards, starting with next. A nil size means all.
	size *int
	next int64
}

func (l *lowRowSearch) nextShards() []int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return rotated(owner.All(), l.next)[:*cmp.Or(l.size, new(Count))]
}

func (l *lowRowSearch) pass(searched, nextSize int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.next, l.size = (l.next+int64(searched))%Count, &nextSize
}

// searchTime is how long one search should take: 0.5 % of searchEvery.
const searchTime = 25 * time.Millisecond

// shardsThatFit is the size of the next search. It at most doubles, because the next shard may have a hot key.
// The database's clock can step, so took may be negative.
func shardsThatFit(searched int, took time.Duration) int {
	fit := int(time.Duration(searched) * searchTime / max(took, time.Microsecond))
	return max(1, min(fit, 2*searched, Count))
}

func (s *Store) searchOldNumbers(ctx context.Context, session *session) error {
	found, err := s.search(ctx, session, "search_below", session.lowRows.nextShards(), func(v *cursor.View, shard int64) searchRange {
		last := v.SampleFrom(shard)
		if last == cursor.Start { // A new session may face more dead rows than one statement can step over.
			last = v.SearchLimit()
		}
		return searchRange{cursor.Start, last, last}
	})
	if err != nil {
		if !postgres.Classify(err).Overload {
			return err
		}
		found = searchResult{Shards: 1, Took: s.ResponseTimeout()} // The recent numbers are still searched.
	}
	session.lowRows.pass(found.Shards, shardsThatFit(found.Shards, found.Took))
	return nil
}

// searchRecentNumbers has no limit of pages, because the next sample of the backlog would fetch those that it has left.
func (s *Store) searchRecentNumbers(ctx context.Context, session *session) error {
	_, err := s.search(ctx, session, "search_recent", owner.All(), func(v *cursor.View, shard int64) searchRange {
		return searchRange{v.SampleFrom(shard), cursor.End, v.SearchLimit()}
	})
	return err
}

// searchRange has the numbers that a search covers, and where the next one starts unless the shard has a lower row.
type searchRange struct{ first, last, next int64 }

// searchResult is the row of a search. Shards counts those that it has covered, and Took is the server's time.
type searchResult struct {
	FirstNumbers map[int64]int64
	Shards       int
	Took         time.Duration
}

// search tells the cursor the first queued row of each shard that the statement has covered.
func (s *Store) search(
	ctx context.Context, session *session, statement string, shards []int64, rangeOf func(*cursor.View, int64) searchRange,
) (found searchResult, err error) {
	view, skip := session.planner.viewAndSkip()
	var firsts, lasts []int64
	for _, shard := range shards {
		r := rangeOf(view, shard)
		firsts, lasts = append(firsts, r.first), append(lasts, r.last)
	}
	args := pgx.NamedArgs{"shards": shards, "firsts": firsts, "lasts": lasts, "pending_removal": skip, "pages": backgroundPages}
	err = s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		found, err = sqlstore.QueryOne(ctx, s.Table, conn, pgx.RowToStructByName[searchResult], stmts.Get(statement), args)
		if err != nil {
			return err
		}
		if found.Shards < 0 || found.Shards > len(shards) {
			return sqlstore.ErrUnexpectedResult
		}
		for _, shard := range shards[:found.Shards] {
			first, hasRow := found.FirstNumbers[shard]
			if !hasRow {
				first = cursor.End
			}
			search := cursor.Search{Shard: shard, First: first, Next: rangeOf(view, shard).next, NumbersFromRows: !stmts.Layout.Sequence.HasPosition()}
			if session.cursor.Searched(view, search) {
				s.signal()
			}
		}
		return nil
	})
	return found, err
}
