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

// searchBelow looks for rows below the sample positions of the next shards.
func (s *Store) searchBelow(ctx context.Context, session *session) error {
	lookups, args := session.planSearch()
	var found searchResult
	err := s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		if found, err = sqlstore.QueryOne(ctx, s.Table, conn, pgx.RowToStructByName[searchResult], stmts.Get("search_below"), args); err == nil {
			s.usePositions(session, stmts, lookups, found.FirstNumbers)
		}
		return err
	})
	if err != nil {
		if !outbox.Classify(err).Overload {
			return err
		}
		found.Took = s.ResponseTimeout() // A search that times out must not cost the sample.
	}
	session.mu.Lock()
	defer session.mu.Unlock()
	session.shardsPerSearch = shardsThatFit(len(lookups), found.Took)
	return nil
}

func (s *session) planSearch() (lookups []lookup, args pgx.NamedArgs) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var ids, lasts []int64
	for range s.shardsPerSearch {
		shard := &s.shards[s.nextSearched]
		last := shard.sampleFrom
		if last == math.MinInt64 { // A new session may face more dead rows than one sample can step over.
			last = s.watermark.sampleLimit()
		}
		lookups, ids, lasts = append(lookups, lookup{*shard, last}), append(ids, shard.id), append(lasts, last)
		s.nextSearched = (s.nextSearched + 1) % Count
	}
	return lookups, pgx.NamedArgs{"shards": ids, "lasts": lasts, "pending_removal": s.pendingRemovalNumbers()}
}

// shardsThatFit is the size of the next search. It at most doubles, because the next shard may have a hot key.
// The database's clock can step, so took may be negative.
func shardsThatFit(searched int, took time.Duration) int {
	fit := int(time.Duration(searched) * searchTime / max(took, time.Microsecond))
	return max(1, min(fit, 2*searched, Count))
}
