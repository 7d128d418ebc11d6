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

// Backlog looks at the table; see backlog.sql for what it does not look at. With an
// order of keys it looks a second time, for what that order holds back.
func (s *Store) Backlog(ctx context.Context) (event.Backlog, error) {
	var look event.Backlog
	err := s.with(ctx, func(ctx context.Context, conn *pgxpool.Conn, all *statements) (err error) {
		if look, err = queryOne(ctx, s, conn, scanBacklog, all.get("backlog"), nil); err != nil {
			return err
		}
		room, err := queryOne(ctx, s, conn, pgx.RowToStructByName[room], all.get("backlog_capacity"), nil)
		if err != nil {
			return err
		}
		look.TableBytes, look.SpareConnections = room.TableBytes, room.SpareConnections
		if !all.order.ByKey {
			return nil
		}
		keys, err := queryOne(ctx, s, conn, pgx.RowToStructByName[keyedBacklog], all.get("backlog_ordered"), nil)
		switch problem := outbox.Classify(err); {
		case problem == nil:
			keys.correct(&look)
		case !problem.Overload: // Else a backlog without its keys is better than none.
			return err
		}
		return nil
	})
	if err != nil {
		return event.Backlog{}, s.failed(ctx, "look at the backlog", err)
	}
	return look, nil
}

// room is what backlog_capacity.sql returns.
type room struct{ TableBytes, SpareConnections int64 }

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

// keyedBacklog is what backlog_ordered.sql returns.
type keyedBacklog struct {
	OldestEligible               pgtype.Timestamptz
	Blocked, ActiveKeys, DueKeys int
}

// correct takes what the order of keys holds back out of what is eligible.
func (k keyedBacklog) correct(b *event.Backlog) {
	b.Blocked, b.ActiveKeys = k.Blocked, &k.ActiveKeys
	b.Eligible = max(b.Eligible-k.Blocked, k.DueKeys)
	b.OldestEligible = age(b.SampledAt, k.OldestEligible)
}
