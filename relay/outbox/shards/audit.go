package shards

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// probe looks at all shards for the audit. It uses neither the cursor nor the planner, whose mistakes it should find.
type probe struct {
	store  *Store
	prober sqlstore.Prober
	// positions are where scans start that have no time for all dead rows.
	positions [Count]int64
	// next is the shard that the next probe reads first, so that each gets its turn.
	next int64
}

// NewProbe returns a probe whose scans start at the beginning.
func (s *Store) NewProbe() event.Probe {
	p := &probe{store: s, prober: sqlstore.Prober{Table: s.Table, ShardKey: owner.KeysOf(s.config.Table).Shard}}
	for shard := range p.positions {
		p.positions[shard] = cursor.Start
	}
	return p.look
}

// shardHeads is a row of audit_heads.sql. First is nil if the shard was left out. Oldest is Queued, or a row that was passed over.
type shardHeads struct {
	Shard                                          int64
	First, Oldest, Queued, Retry, SequencePosition *int64
	Due                                            *string
}

func (p *probe) look(ctx context.Context) (event.Sight, error) {
	var found []shardHeads
	shards := slices.Concat(owner.All()[p.next:], owner.All()[:p.next])
	positions := slices.Concat(p.positions[p.next:], p.positions[:p.next])
	sight, err := p.prober.Look(ctx, func(tx *pgx.Batch, stmts *sqlstore.Statements, rescan bool) {
		stmt := stmts.Get("audit_heads")
		tx.Queue(stmt.SQL, stmt.Args(pgx.NamedArgs{"shards": shards, "positions": positions, "rescan": rescan})...).Query(func(result pgx.Rows) (err error) {
			found, err = pgx.CollectRows(result, pgx.RowToStructByName[shardHeads])
			return err
		})
	})
	if session := p.store.liveSession(); session != nil {
		sight.LacksShardsFor = session.owner.LacksShardsFor()
	}
	if !sight.HasHeads {
		p.next = (p.next + 1) % Count // The first shard may have timed out.
		return sight, err
	}
	p.advance(found)
	for _, s := range found {
		sight.HasHeads = sight.HasHeads && s.First != nil
		if s.Queued != nil {
			sight.Heads = append(sight.Heads, event.Head{Shard: s.Shard, Number: *s.Queued})
		}
		if s.Retry != nil && s.Due != nil {
			sight.Heads = append(sight.Heads, event.Head{Shard: s.Shard, IsRetry: true, Number: *s.Retry, Version: *s.Due})
		}
	}
	return sight, nil
}

// advance moves each position to its shard's oldest row, or near the highest number. The next rescan finds a later commit below it.
func (p *probe) advance(found []shardHeads) {
	highest := cursor.Start + cursor.Lookback
	for _, s := range found {
		for _, number := range []*int64{s.Queued, s.SequencePosition} {
			if number != nil {
				highest = max(highest, *number)
			}
		}
	}
	for _, s := range found {
		switch position := &p.positions[shardOf(s.Shard)]; {
		case s.Oldest != nil:
			*position = *s.Oldest
		case s.First != nil && (s.SequencePosition != nil || highest-cursor.Lookback > *position):
			*position = highest - cursor.Lookback
		}
	}
	next := slices.IndexFunc(found, func(s shardHeads) bool { return s.First == nil })
	if next < 0 {
		next = slices.IndexFunc(found, func(s shardHeads) bool { return *s.First != cursor.Start })
	}
	if next >= 0 {
		p.next = shardOf(found[next].Shard)
	}
}
