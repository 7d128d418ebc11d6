package shards

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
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
	lookups, args := session.planSample()
	var found sample
	err := s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		if found, err = sqlstore.QueryOne(ctx, s.Table, conn, scanSample, stmts.Get("backlog"), args); err != nil {
			return err
		}
		s.usePositions(session, stmts, lookups, found.firstNumbers)
		return s.AddCapacity(ctx, conn, stmts, &found.Backlog)
	})
	if err != nil {
		if outbox.Classify(err).Overload {
			session.catchUpWithClaims()
		}
		return event.Backlog{}, s.HandleError("measure the backlog", err)
	}
	return found.Backlog, nil
}

func (s *session) planSample() (lookups []lookup, args pgx.NamedArgs) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var firsts []int64
	for i := range s.shards {
		lookups, firsts = append(lookups, lookup{s.shards[i], s.watermark.sampleLimit()}), append(firsts, s.shards[i].sampleFrom)
	}
	return lookups, pgx.NamedArgs{"firsts": firsts, "pending_removal": s.pendingRemovalNumbers()}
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
