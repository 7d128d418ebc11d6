package rows

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
)

// backlogCap is where counting stops: 10,000 rows are counted in milliseconds.
const backlogCap = 10_000

// Backlog measures the table; backlog.sql has the limits. With ordering by key it also counts blocked rows.
func (s *Store) Backlog(ctx context.Context) (event.Backlog, error) {
	var backlog event.Backlog
	err := s.withConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *statements) (err error) {
		if backlog, err = queryOne(ctx, s, conn, scanBacklog, stmts.get("backlog"), nil); err != nil {
			return err
		}
		capacity, err := queryOne(ctx, s, conn, pgx.RowToStructByName[capacity], stmts.get("backlog_capacity"), nil)
		if err != nil {
			return err
		}
		backlog.TableBytes, backlog.SpareConnections = capacity.TableBytes, capacity.SpareConnections
		if !stmts.order.ByKey {
			return nil
		}
		keys, err := queryOne(ctx, s, conn, pgx.RowToStructByName[orderedBacklog], stmts.get("backlog_ordered"), nil)
		switch problem := outbox.Classify(err); {
		case problem == nil:
			keys.subtractBlocked(&backlog)
		case !problem.Overload: // After a timeout the uncorrected backlog is better than none.
			return err
		}
		return nil
	})
	if err != nil {
		return event.Backlog{}, s.recordError(ctx, "measure the backlog", err)
	}
	return backlog, nil
}

// capacity is what backlog_capacity.sql returns.
type capacity struct{ TableBytes, SpareConnections int64 }

func scanBacklog(row pgx.CollectableRow) (event.Backlog, error) {
	b := event.Backlog{Cap: backlogCap}
	var eligible, unsent pgtype.Timestamptz
	err := columns{
		"sampled_at": &b.SampledAt, "oldest_eligible": &eligible, "oldest_unsent": &unsent, "eligible": &b.Eligible,
		"in_flight": &b.InFlight, "expired_leases": &b.ExpiredLeases, "failed": &b.Failed, "inserted": &b.Inserted,
	}.scan(row)
	b.OldestEligible = age(b.SampledAt, eligible)
	b.OldestUnsent = age(b.SampledAt, unsent)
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
	b.OldestEligible = age(b.SampledAt, k.OldestEligible)
}
