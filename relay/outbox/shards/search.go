package shards

import (
	"context"
	"math"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// A row with an explicit id, or with a number that an earlier transaction has drawn, can appear below all positions.
// The search for such rows steps over every dead row that an old snapshot keeps. If that is slow, the shards take turns.

// searchTime is how long one search should take: 0.5 % of the time between two samples of the backlog.
const searchTime = 25 * time.Millisecond

// searchResult is the result of search_below.sql.
type searchResult struct {
	FirstNumbers map[int64]int64
	Took         time.Duration
}

// searchBelow corrects the sample positions of the next shards.
func (s *Store) searchBelow(ctx context.Context, session *session) error {
	scans, args := session.planSearch()
	var found searchResult
	err := s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		found, err = sqlstore.QueryOne(ctx, s.Table, conn, pgx.RowToStructByName[searchResult], stmts.Get("search_below"), args)
		return err
	})
	switch {
	case err == nil:
		session.moveSamplePositions(scans, found.FirstNumbers)
	case outbox.Classify(err).Overload: // A search that times out must not cost the sample.
		found.Took = s.ResponseTimeout()
	default:
		return err
	}
	session.mu.Lock()
	defer session.mu.Unlock()
	session.shardsPerSearch = shardsThatFit(len(scans), found.Took)
	return nil
}

func (s *session) planSearch() (scans []sampleScan, args pgx.NamedArgs) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var ids, lasts []int64
	for range s.shardsPerSearch {
		scan := sampleScan{s.shards[s.nextSearched], s.shards[s.nextSearched].sampleFrom}
		if scan.upTo == math.MinInt64 { // A new session may face more dead rows than one sample can step over.
			scan.upTo = s.watermark.value
		}
		scans, ids, lasts = append(scans, scan), append(ids, scan.before.id), append(lasts, scan.upTo)
		s.nextSearched = (s.nextSearched + 1) % Count
	}
	return scans, pgx.NamedArgs{"shards": ids, "lasts": lasts, "pending_removal": s.pendingRemovalNumbers()}
}

// shardsThatFit is the size of the next search. The database's clock can step, so took may be negative.
func shardsThatFit(searched int, took time.Duration) int {
	fit := time.Duration(searched) * searchTime / max(took, time.Microsecond)
	return int(min(max(fit, 1), Count))
}
