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

// Backlog measures the table; backlog.sql has the limits. With ordering by key it also counts blocked rows.
func (s *Store) Backlog(ctx context.Context) (event.Backlog, error) {
	var backlog event.Backlog
	err := s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		backlog, err = s.SampleBacklog(ctx, conn, &pgx.Batch{}, stmts, scanBacklog, nil)
		if err == nil && s.config.Order.ByKey {
			err = s.countBlocked(ctx, conn, stmts, &backlog)
		}
		if err == nil {
			s.ExplainBacklog(ctx, conn, stmts, &backlog, nil)
		}
		return err
	})
	if err != nil {
		return event.Backlog{}, s.recordError(ctx, "measure the backlog", err)
	}
	return backlog, nil
}

func (s *Store) countBlocked(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, backlog *event.Backlog) error {
	keys, err := sqlstore.QueryOne(ctx, s.Table, conn, pgx.RowToStructByName[orderedBacklog], stmts.Get("backlog_ordered"), nil)
	switch problem := postgres.Classify(err); {
	case problem == nil:
		keys.subtractBlocked(backlog)
	case !problem.Overload: // After a timeout the uncorrected backlog is better than none.
		return err
	}
	return nil
}

func scanBacklog(row pgx.CollectableRow) (event.Backlog, error) {
	b := event.Backlog{Cap: sqlstore.BacklogCap}
	var eligible, unsent pgtype.Timestamptz
	err := sqlstore.ScanTargets{
		"sampled_at": &b.SampledAt, "oldest_eligible": &eligible, "oldest_unsent": &unsent, "eligible": &b.Eligible,
		"in_flight": &b.InFlight, "expired_leases": &b.ExpiredLeases, "failed": &b.Failed, "inserted": &b.Inserted,
	}.Scan(row)
	b.OldestEligible = sqlstore.Age(b.SampledAt, eligible)
	b.OldestUnsent = sqlstore.Age(b.SampledAt, unsent)
	return b, err
}

// orderedBacklog is what backlog_ordered.sql returns.
type orderedBacklog struct {
	OldestEligible               pgtype.Timestamptz
	Blocked, ActiveKeys, DueKeys int
}

func (k orderedBacklog) subtractBlocked(b *event.Backlog) {
	b.Blocked, b.ActiveKeys = k.Blocked, &k.ActiveKeys
	b.Eligible = max(b.Eligible-k.Blocked, k.DueKeys)
	b.OldestEligible = sqlstore.Age(b.SampledAt, k.OldestEligible)
}
