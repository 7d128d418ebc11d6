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

// probe looks at all shards for the audit. It should find the mistakes of cursor and planner, so it has positions of its own,
// and returns to the beginning. Only when it has used up backgroundPages, as in a drain, does it follow the cursor over
// dead rows. The shards take turns to be read without the cursor.
type probe struct {
	store  *Store
	prober sqlstore.Prober
	// positions are where scans start that have no time for all dead rows.
	positions [Count]int64
	// The next probe begins with nextRescan if it returns to the beginning, and otherwise with next. With one turn for both,
	// a shard might never be rescanned.
	next, nextRescan int64
}

// NewProbe returns a probe whose scans start at the beginning.
func (s *Store) NewProbe() event.Probe { return s.newProbe().look }

func (s *Store) newProbe() *probe {
	p := &probe{store: s, prober: sqlstore.Prober{Table: s.Table, ShardKey: owner.KeysOf(s.config.Table).Shard}}
	for shard := range p.positions {
		p.positions[shard] = cursor.Start
	}
	return p
}

// shardHeads is a row of audit_heads.sql. First is nil if the shard was left out. Oldest is Queued, or a row that was passed over.
type shardHeads struct {
	Shard                                          int64
	IsInBudget                                     bool
	First, Oldest, Queued, Retry, SequencePosition *int64
	Due                                            *string
}

func (p *probe) look(ctx context.Context) (event.QueueSnapshot, error) {
	var found []shardHeads
	turn, claimsAt := &p.next, p.claimPositions()
	snapshot, err := p.prober.Look(ctx, func(tx *pgx.Batch, stmts *sqlstore.Statements, rescan bool) {
		if rescan {
			turn = &p.nextRescan
		}
		stmt := stmts.Get("audit_heads")
		tx.Queue(stmt.SQL, stmt.Args(pgx.NamedArgs{
			"shards": rotated(owner.All(), *turn), "positions": rotated(p.positions[:], *turn), "claims_at": rotated(claimsAt[:], *turn),
			"rescan": rescan, "pages": backgroundPages, "max_passed": maxPendingRemoval + 1,
		})...).Query(func(result pgx.Rows) (err error) {
			found, err = pgx.CollectRows(result, pgx.RowToStructByName[shardHeads])
			return err
		})
	})
	if session := p.store.liveSession(); session != nil {
		snapshot.LacksShardsFor = session.owner.LacksShardsFor()
	}
	if !snapshot.HasOldestRows {
		*turn = (*turn + 1) % Count // The first shard may have timed out.
		return snapshot, err
	}
	isRead := func(s shardHeads) bool {
		return s.First != nil && (s.IsInBudget || s.Oldest != nil || claimsAt[shardOf(s.Shard)] != nil)
	}
	p.advance(found, isRead)
	if next := slices.IndexFunc(found, func(s shardHeads) bool {
		return s.First == nil || !s.IsInBudget || turn == &p.nextRescan && *s.First != cursor.Start
	}); next >= 0 {
		*turn = shardOf(found[next].Shard)
	}
	hasUnread := slices.ContainsFunc(found, func(s shardHeads) bool { return !isRead(s) })
	for _, s := range found {
		snapshot.HasOldestRows = snapshot.HasOldestRows && s.First != nil
		if s.Queued != nil {
			snapshot.OldestRows = append(snapshot.OldestRows, event.OldestRow{Shard: s.Shard, Number: *s.Queued})
		}
		if s.Retry != nil && s.Due != nil {
			snapshot.OldestRows = append(snapshot.OldestRows, event.OldestRow{Shard: s.Shard, IsRetry: true, Number: *s.Retry, Version: *s.Due})
		}
		if hasUnread && claimsAt[shardOf(s.Shard)] == nil {
			snapshot.LeftToOwners = append(snapshot.LeftToOwners, s.Shard)
		}
	}
	return snapshot, nil
}

func rotated[T any](all []T, first int64) []T { return slices.Concat(all[first:], all[:first]) }

// claimPositions says where the next claim of each shard starts, but not below the probe. It has nil for the shards of others.
func (p *probe) claimPositions() (positions [Count]*int64) {
	if session := p.store.liveSession(); session != nil {
		view := session.cursor.View()
		for _, shard := range owner.Owned(session.owner.Shards()) {
			first, _ := view.Range(shard)
			positions[shard] = new(max(first, p.positions[shard]))
		}
	}
	return positions
}

// advance moves each position to its shard's oldest row, or near the highest number. The next rescan finds a later commit below it.
func (p *probe) advance(found []shardHeads, isRead func(shardHeads) bool) {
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
		case isRead(s) && (s.SequencePosition != nil || highest-cursor.Lookback > *position):
			*position = highest - cursor.Lookback
		}
	}
}
