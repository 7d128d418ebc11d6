package shards

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// Backlog measures all shards; backlog.sql has the limits. Events in flight count as eligible, because the table does not
// show them.
func (s *Store) Backlog(ctx context.Context) (found event.Backlog, err error) {
	view, skip := cursor.New().View(), []int64{}
	if session := s.liveSession(); session != nil {
		view, skip = session.planner.viewAndSkip()
	}
	var firsts []int64
	for _, shard := range owner.All() {
		firsts = append(firsts, view.SampleFrom(shard))
	}
	err = s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		var inDoubt int64
		args := pgx.NamedArgs{"firsts": firsts, "pending_removal": skip}
		found, err = s.SampleBacklog(ctx, conn, s.countInDoubt(stmts, &inDoubt), stmts, scanSample, args)
		if found.InDoubt = inDoubt; err == nil {
			s.ExplainBacklog(ctx, conn, stmts, &found, args)
		}
		return err
	})
	if err != nil {
		return event.Backlog{}, s.HandleError("measure the backlog", err)
	}
	return found, nil
}

func scanSample(result pgx.CollectableRow) (event.Backlog, error) {
	b := event.Backlog{Cap: sqlstore.BacklogCap}
	var eligible, unsent pgtype.Timestamptz
	err := sqlstore.ScanTargets{
		"sampled_at": &b.SampledAt, "oldest_eligible": &eligible, "oldest_unsent": &unsent, "eligible": &b.Eligible, "blocked": &b.Blocked,
		"failed": &b.Failed, "active_shards": &b.ActiveKeys, "inserted": &b.Inserted,
	}.Scan(result)
	b.OldestEligible, b.OldestUnsent = sqlstore.Age(b.SampledAt, eligible), sqlstore.Age(b.SampledAt, unsent)
	return b, err
}
