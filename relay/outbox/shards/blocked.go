package shards

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/journal"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// This file marks the rows that must wait for an earlier event of their key, and makes them due
// again once that event has gone.

// MarkBlocked continues the work of a claim that has met blocked rows. It lists up to the given
// number of rows in one shard, and marks the blocked ones, but returns no events. It reports
// whether there was such a shard, and sends no statement if there is none.
func (s *Store) MarkBlocked(ctx context.Context, rows int) (worked bool, err error) {
	session := s.liveSession()
	if session == nil || !session.planner.hasRowsToBlock() {
		return false, nil
	}
	err = s.WithCheckedTable(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		c := &connection{session, s, conn, stmts}
		if err := cmp.Or(s.MayClaim(stmts), c.confirmPending(ctx)); err != nil {
			return err
		}
		plan := c.planner.planBlocking(rows)
		worked = len(plan.scans) > 0
		if worked {
			_, err = c.claimPlanned(ctx, plan)
		}
		return err
	})
	if errors.Is(err, errRescan) {
		return worked, nil
	}
	return worked, s.HandleError("mark blocked rows", err)
}

// markBlocked marks the rows that must wait for an earlier event of their key, and drops them from
// the batch (guarantee I6).
func (c *connection) markBlocked(ctx context.Context, claim *claim) error {
	if claim.isRetry || len(claim.rows) == 0 {
		return nil
	}
	isBlocked, err := c.findBlocked(ctx, claim)
	if err != nil {
		return err
	}
	blocked := rowsWhere(claim.rows, func(i int) bool { return isBlocked(&claim.rows[i]) })
	if len(blocked) == 0 {
		return nil
	}
	moved, err := commitWith(ctx, c.begin(), byOrdinal(blocked), "block", c.rowArgs(blocked))
	for _, r := range moved {
		r.recorded = true
		claim.scanOf(r.keyHash).hasBlocked = true
	}
	claim.blocked += len(moved)
	claim.remove(isBlocked)
	if rejectsWrite(err) { // Rows that reject the update stay queued, like locked ones.
		return nil
	}
	return err
}

func (c *connection) findBlocked(ctx context.Context, claim *claim) (isBlocked func(*row) bool, err error) {
	type blocker struct{ KeyHash, Number int64 }
	args := keyArgs(claim.view, claim.keys(), claim.skip)
	found, err := commitWith(ctx, c.begin(), pgx.RowToStructByName[blocker], "blocked_keys", args)
	first := make(map[int64]int64, len(found))
	for _, b := range found {
		first[b.KeyHash] = b.Number
	}
	return func(r *row) bool {
		number, has := first[r.keyHash]
		return has && number <= r.number
	}, err
}

func (c *claim) keys() []int64 {
	keys := make([]int64, len(c.rows))
	for i := range c.rows {
		keys[i] = c.rows[i].keyHash
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// An update gives a row a new version. The journal and pendingRemoval name rows by their version,
// so the event of a row that they name would be published again (guarantees I13 and I15). A relay
// therefore delays, blocks or fails a row only if
//
//   - its shard is ready, so that no entry of an earlier batch or owner names it;
//   - it is in no batch, or the entry of its batch is closed and has no part with it;
//   - it is not in pendingRemoval, and its shard's record names no other rows that are still in
//     the outbox.
//
// For a claim, the plan ensures most of these conditions, and restateRecords the rest. Unblocking
// runs outside claims, so the planner checks the conditions for it (mayUnblock).

// restateRecords rewrites the journal records of a claim's shards so that they list only the rows
// in pendingRemoval. Until then, a record can also list published rows that the user has since
// replayed or changed, and the next owner tells these two cases apart by the row's due time. The
// claim may overwrite that time. The next owner would then mistake a replayed row that was blocked
// for an event in doubt, and an event in doubt that was delayed for a replay.
func (c *connection) restateRecords(ctx context.Context, claim *claim) error {
	if c.journal == nil {
		return nil
	}
	if !claim.isRetry && !slices.ContainsFunc(claim.scans, func(s *scan) bool { return c.journal.HasUncounted(s.shard) }) {
		return nil
	}
	var shards []journal.Shard
	pending := c.planner.pendingRows()
	for _, id := range slices.Sorted(slices.Values(claim.shards())) {
		// MayHavePoison preserves the record's GivenUp flag. This write sends no event, so it cannot show
		// that a poison event is gone.
		shard := journal.Shard{ID: id, MayHavePoison: true}
		for _, r := range rowsWhere(pending, func(i int) bool { return shardOf(pending[i].keyHash) == id }) {
			shard.Pending = append(shard.Pending, c.store.inJournal(r))
		}
		shards = append(shards, shard)
	}
	if len(shards) == 0 {
		return nil
	}
	err := c.journal.Restate(ctx, shards, c.tryJournalWrite)
	if errors.Is(err, journal.ErrOvertaken) {
		return errRescan
	}
	return err
}

// mayUnblock says whether the blocked rows of a shard may be updated now. The shard must be ready,
// and have no events in doubt that the journal table has not counted yet. The caller must hold mu.
func (p *planner) mayUnblock(shard int64) bool {
	return p.isReady(shard) && !p.journal.HasUncounted(shard)
}

// unblocking is one run of unblock.sql.
type unblocking struct {
	keys []int64
	// pending has the numbers of the rows in pendingRemoval, which the statement ignores. It includes
	// those of earlier epochs, although such a number may belong to a new event. That event then only
	// waits longer: if a later row of its key is unblocked in its place, block_retries.sql blocks that
	// row again.
	pending []int64
}

// newUnblocking requires mu.
func (p *planner) newUnblocking(keys []int64) unblocking {
	u := unblocking{keys: keys, pending: make([]int64, len(p.pending.rows))}
	for i := range p.pending.rows {
		u.pending[i] = p.pending.rows[i].number
	}
	return u
}

func (tx *transaction) queueUnblock(u unblocking, unblocked *[]int64) {
	if len(u.keys) > 0 {
		queueAll(tx, unblocked, pgx.RowTo[int64], "unblock", keyArgs(tx.cursor.View(), u.keys, u.pending))
	}
}

// rescanForKeys moves the positions back after keys have been unblocked. The row that blocked such
// a key may not be gone: the user may have queued it again by clearing its columns, and it must
// then be published first.
func (c *connection) rescanForKeys(keys []int64) {
	for _, key := range keys {
		c.cursor.RescanForKey(key)
	}
}

// beginUnblocking returns those of the keys that may be unblocked now. Their shards get no claim of
// retries until endUnblocking. Batches of queued rows go on, because they have no delayed row. The
// caller must have called owner.Session.Hold.
func (p *planner) beginUnblocking(keys []int64) unblocking {
	p.mu.Lock()
	defer p.mu.Unlock()
	var free []int64
	shards := p.owner.Shards()
	for _, key := range keys {
		id := shardOf(key)
		switch s := &p.shards[id]; {
		case !shards[id].Owned || !p.mayUnblock(id):
		case !s.retriesInUse:
			free = append(free, key)
		case s.keysToUnblock == nil:
			s.keysToUnblock = map[int64]bool{key: true}
		default:
			s.keysToUnblock[key] = true
		}
	}
	for _, key := range free {
		p.shards[shardOf(key)].retriesInUse = true
	}
	return p.newUnblocking(free)
}

// endUnblocking allows claims of retries in the keys' shards again. It reports whether any of these
// shards has due retries, which may have been waiting for that.
func (p *planner) endUnblocking(u unblocking) (retriesDue bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, key := range u.keys {
		s := &p.shards[shardOf(key)]
		s.retriesInUse = false
		retriesDue = retriesDue || s.retriesDue
	}
	return retriesDue
}

// unblockingAfter returns the keys to unblock after a batch of retries: the batch's own keys, and
// the other keys of its shard that findRetries has put off until the batch ends.
func (p *planner) unblockingAfter(claim *claim) (own, others unblocking) {
	p.mu.Lock()
	defer p.mu.Unlock()
	id := claim.scans[0].shard
	waiting := p.shards[id].keysToUnblock
	p.shards[id].keysToUnblock = nil
	if !p.mayUnblock(id) {
		return own, others
	}
	own = p.newUnblocking(claim.keys())
	for _, key := range own.keys {
		delete(waiting, key)
	}
	return own, unblocking{slices.Collect(maps.Keys(waiting)), own.pending}
}

// unblock makes the next blocked row of each key due, after a batch of retries.
func (c *connection) unblock(ctx context.Context, claim *claim) error {
	if !claim.isRetry {
		return nil
	}
	own, others := c.planner.unblockingAfter(claim)
	if len(own.keys) == 0 {
		return nil
	}
	var unblocked []int64
	tx := c.begin()
	tx.queueUnblock(own, new([]int64))
	tx.queueUnblock(others, &unblocked)
	err := tx.commit(ctx)
	c.rescanForKeys(unblocked)
	return err
}
