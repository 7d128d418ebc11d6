package shards

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// Backlog measures all shards; backlog.sql has the limits. Events in flight count as eligible, because the table does not
// show them. Backlog also finds rows below the scan positions, whose numbers were not drawn by the inserting transaction.
func (s *Store) Backlog(ctx context.Context) (event.Backlog, error) {
	session := s.liveSession()
	if session == nil {
		session = newSession(s.config.Table) // It has no positions, so all rows are scanned.
	} else if err := s.searchBelow(ctx, session); err != nil {
		return event.Backlog{}, s.HandleError("measure the backlog", err)
	}
	scans, args := session.planSample()
	var (
		found       sample
		hasPosition bool
	)
	err := s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		hasPosition = stmts.Layout.Sequence.HasPosition()
		if found, err = sqlstore.QueryOne(ctx, s.Table, conn, scanSample, stmts.Get("backlog"), args); err != nil {
			return err
		}
		return s.AddCapacity(ctx, conn, stmts, &found.Backlog)
	})
	if err != nil {
		return event.Backlog{}, s.HandleError("measure the backlog", err)
	}
	session.moveSamplePositions(scans[:], found.firstNumbers)
	for id, first := range found.firstNumbers {
		// The rows of a batch in flight can be below the position too; the rescan then costs one batch of dead rows.
		if shard := &scans[shardOf(id)].before; first < shard.scanFrom {
			session.rescan(shard.id, first, !hasPosition)
			s.signal()
		}
	}
	return found.Backlog, nil
}

// sampleScan is the part of a sample, or of a search, that reads one shard.
type sampleScan struct {
	// before is a copy from before the statement's snapshot.
	before shard
	// upTo is the next sample position if the shard has no lower row.
	upTo int64
}

func (s *session) planSample() (scans [Count]sampleScan, args pgx.NamedArgs) {
	s.mu.Lock()
	defer s.mu.Unlock()
	firsts := make([]int64, Count)
	for i := range s.shards {
		scans[i], firsts[i] = sampleScan{s.shards[i], s.watermark.value}, s.shards[i].sampleFrom
	}
	return scans, pgx.NamedArgs{"firsts": firsts, "pending_removal": s.pendingRemovalNumbers()}
}

// moveSamplePositions makes the next sample start at the first queued rows, and so spares it the dead rows before them.
func (s *session) moveSamplePositions(scans []sampleScan, firstNumbers map[int64]int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range scans {
		before, position := &scans[i].before, scans[i].upTo
		if first, found := firstNumbers[before.id]; found {
			position = min(position, first)
		}
		if shard := &s.shards[before.id]; shard.rewinds == before.rewinds {
			shard.sampleFrom = position
		}
	}
}

// rescan lowers a shard's position. A watermark that comes from the rows themselves may have followed one number that was
// far too high, so it is lowered too.
func (s *session) rescan(shardID, first int64, lowerWatermark bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.shards[shardID].rewind(first)
	if w := &s.watermark; lowerWatermark {
		w.value, w.highest, w.awaited, w.resets = min(w.value, first), min(w.highest, first), nil, w.resets+1
	}
}

type sample struct {
	event.Backlog
	firstNumbers map[int64]int64
}

func scanSample(result pgx.CollectableRow) (sample, error) {
	b := sample{Backlog: event.Backlog{Cap: sqlstore.BacklogCap}}
	var eligible, unsent pgtype.Timestamptz
	err := sqlstore.Columns{
		"sampled_at": &b.SampledAt, "oldest_eligible": &eligible, "oldest_unsent": &unsent, "eligible": &b.Eligible, "blocked": &b.Blocked,
		"failed": &b.Failed, "active_shards": &b.ActiveKeys, "first_numbers": &b.firstNumbers, "inserted": &b.Inserted,
	}.Scan(result)
	b.OldestEligible, b.OldestUnsent = sqlstore.Age(b.SampledAt, eligible), sqlstore.Age(b.SampledAt, unsent)
	return b, err
}
