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
// show them.
func (s *Store) Backlog(ctx context.Context) (event.Backlog, error) {
	session := s.awaitFirstClaim(ctx)
	found, metDeadRows, err := s.sample(ctx, session)
	// A scan marks the dead entries that no snapshot needs, so only a second one shows whether they stay.
	if err == nil && metDeadRows {
		found, metDeadRows, err = s.sample(ctx, session)
	}
	if err == nil && metDeadRows {
		s.deadDelayedRows.noteFound()
		err = s.survey(ctx, session)
	}
	if err != nil {
		return event.Backlog{}, s.HandleError("measure the backlog", err)
	}
	return found, nil
}

// sample also says whether it has met dead rows among the delayed and FAILED ones that were not known.
func (s *Store) sample(ctx context.Context, session *session) (found event.Backlog, metDeadRows bool, err error) {
	if err := s.survey(ctx, session); err != nil {
		return found, false, err
	}
	err = s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		var inDoubt, deadWork int64
		args := tableArgs(session.viewAndSkip())
		scan := func(result pgx.CollectableRow) (event.Backlog, error) { return scanSample(result, &deadWork) }
		found, err = s.SampleBacklog(ctx, conn, s.countInDoubt(stmts, &inDoubt), stmts, scan, args)
		found.InDoubt, metDeadRows = inDoubt, deadWork > maxDeadWork && !s.deadDelayedRows.exist()
		if err == nil {
			s.ExplainBacklog(ctx, conn, stmts, &found, args)
		}
		return err
	})
	return found, metDeadRows, err
}

func scanSample(result pgx.CollectableRow, deadWork *int64) (event.Backlog, error) {
	b := event.Backlog{Cap: sqlstore.BacklogCap}
	var eligible, unsent pgtype.Timestamptz
	err := sqlstore.ScanTargets{
		"sampled_at": &b.SampledAt, "oldest_eligible": &eligible, "oldest_unsent": &unsent, "eligible": &b.Eligible, "blocked": &b.Blocked,
		"failed": &b.Failed, "active_shards": &b.ActiveKeys, "inserted": &b.Inserted, "dead_work": deadWork,
	}.Scan(result)
	b.OldestEligible, b.OldestUnsent = sqlstore.Age(b.SampledAt, eligible), sqlstore.Age(b.SampledAt, unsent)
	return b, err
}
