package rows

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// Backlog measures the table; backlog.sql has the limits. With ordering by key it also counts
// blocked rows.
func (s *Store) Backlog(ctx context.Context) (event.Backlog, error) {
	var backlog event.Backlog
	err := s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		var waiting sqlstore.WaitingRows
		scan := func(row pgx.CollectableRow) (event.Backlog, error) { return scanBacklog(row, &waiting) }
		backlog, err = s.SampleBacklog(ctx, conn, &pgx.Batch{}, stmts, scan, nil)
		if err == nil && s.config.Order.ByKey {
			err = s.countBlocked(ctx, conn, stmts, &backlog, &waiting)
		}
		if err == nil {
			s.AddWaitingRows(&backlog, waiting)
			s.ExplainBacklog(ctx, conn, stmts, &backlog, nil)
		}
		return err
	})
	if err != nil {
		return event.Backlog{}, s.recordError(ctx, "measure the backlog", err)
	}
	return backlog, nil
}

func (s *Store) countBlocked(
	ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, backlog *event.Backlog, waiting *sqlstore.WaitingRows,
) error {
	keys, err := sqlstore.QueryOne(ctx, s.Table, conn, pgx.RowToStructByName[orderedBacklog], stmts.Get("backlog_ordered"), nil)
	switch problem := postgres.Classify(err); {
	case problem == nil:
		keys.subtractBlocked(backlog)
		waiting.Undated = keys.Undated
	case !problem.Overload: // After a timeout the uncorrected backlog is better than none.
		return err
	}
	return nil
}

func scanBacklog(row pgx.CollectableRow, waiting *sqlstore.WaitingRows) (event.Backlog, error) {
	b := event.Backlog{Cap: sqlstore.BacklogCap}
	var eligible, unsent pgtype.Timestamptz
	err := sqlstore.ScanTargets{
		"sampled_at": &b.SampledAt, "oldest_eligible": &eligible, "oldest_unsent": &unsent, "eligible": &b.Eligible,
		"in_flight": &b.InFlight, "expired_leases": &b.ExpiredLeases, "failed": &b.Failed, "inserted": &b.Inserted,
		"undated": &waiting.Undated, "unsent": &waiting.Unsent, "postponed": &waiting.Postponed, "postponed_since": &waiting.PostponedSince,
	}.Scan(row)
	b.OldestEligible = sqlstore.Age(b.SampledAt, eligible)
	b.OldestUnsent = sqlstore.Age(b.SampledAt, unsent)
	return b, err
}

// orderedBacklog is what backlog_ordered.sql returns.
type orderedBacklog struct {
	OldestEligible               pgtype.Timestamptz
	Undated                      []int64
	Blocked, ActiveKeys, DueKeys int
}

func (k orderedBacklog) subtractBlocked(b *event.Backlog) {
	b.Blocked, b.ActiveKeys = k.Blocked, &k.ActiveKeys
	b.Eligible = max(b.Eligible-k.Blocked, k.DueKeys)
	b.OldestEligible = sqlstore.Age(b.SampledAt, k.OldestEligible)
}
