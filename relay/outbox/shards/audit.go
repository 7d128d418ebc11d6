package shards

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// probe finds the oldest waiting rows of all shards for the audit. Its scans start at the shards'
// positions. A row below its position is not hidden from it for long, because FindLowRows lowers
// the position.
type probe struct {
	store  *Store
	prober sqlstore.Prober
	// searches is Store.lowRowSearches at the end of the last probe.
	searches int64
}

// NewProbe returns a probe of the whole table.
func (s *Store) NewProbe() event.Probe {
	p := &probe{store: s, prober: sqlstore.Prober{Table: s.Table, ShardKey: owner.KeysOf(s.config.Table).Shard}}
	return p.look
}

func (p *probe) look(ctx context.Context) (event.QueueSnapshot, error) {
	err := p.store.watch(p.store.awaitFirstClaims(ctx), func(session *session) error { return p.updatePositions(ctx, session) })
	if err != nil {
		return event.QueueSnapshot{}, p.store.HandleError("probe the table", err)
	}
	session := p.store.watchingSession()
	var heads, kept []event.OldestRow
	snapshot, err := p.prober.Look(ctx, func(tx *pgx.Batch, stmts *sqlstore.Statements, _ bool) {
		args, stmt := tableArgs(session.viewAndSkip()), stmts.Get("audit_heads")
		args["max_passed"] = maxPendingRemoval + 1
		tx.Queue(stmt.SQL, stmt.Args(args)...).Query(func(result pgx.Rows) (err error) {
			heads, err = pgx.CollectRows(result, pgx.RowToStructByName[event.OldestRow])
			return err
		})
		queueKeptRows(tx, stmts, session, &kept)
	})
	if session.owner != nil {
		snapshot.LacksShardsFor = session.owner.LacksShardsFor()
	}
	if !snapshot.HasOldestRows {
		return snapshot, err
	}
	snapshot.OldestRows = slices.Concat(kept, heads)
	return snapshot, nil
}

// queueKeptRows looks at the first row of each key that the relay has published and could not
// remove. Other relays see such a row as the head of its shard, and all verdicts must agree.
func queueKeptRows(tx *pgx.Batch, stmts *sqlstore.Statements, session *session, kept *[]event.OldestRow) {
	if session.planner == nil {
		return
	}
	firsts := map[int64]int64{}
	for _, r := range session.planner.pendingRows() {
		if first, has := firsts[r.keyHash]; !has || r.number < first {
			firsts[r.keyHash] = r.number
		}
	}
	if len(firsts) == 0 {
		return
	}
	var shards, keys, numbers []int64
	for key, number := range firsts {
		shards, keys, numbers = append(shards, shardOf(key)), append(keys, key), append(numbers, number)
	}
	args, stmt := pgx.NamedArgs{"shards": shards, "keys": keys, "numbers": numbers}, stmts.Get("audit_pending")
	tx.Queue(stmt.SQL, stmt.Args(args)...).Query(func(result pgx.Rows) (err error) {
		*kept, err = pgx.CollectRows(result, pgx.RowToStructByNameLax[event.OldestRow])
		return err
	})
}

// updatePositions runs the survey. It also calls FindLowRows if the background job has not done so
// since the last probe, so that the audit does not depend on that job.
func (p *probe) updatePositions(ctx context.Context, session *session) error {
	err := p.store.survey(ctx, session)
	if err == nil && p.store.lowRowSearches.Load() == p.searches {
		err = p.store.FindLowRows(ctx)
	}
	p.searches = p.store.lowRowSearches.Load()
	return err
}
