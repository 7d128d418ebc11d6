package shards

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/event"
)

// Finish frees the shards of a batch. It follows every batch, whatever could be recorded. unacked says that a healthy
// broker has left outcomes unknown, so that the batch may hold a poison event (guarantee I10).
func (s *Store) Finish(ctx context.Context, b event.Batch, unacked bool) {
	claim, err := claimOf(b)
	if err != nil || len(claim.scans) == 0 {
		return
	}
	if unacked && b.Isolated {
		if _, err := s.Settle(ctx, b, []event.Settlement{{Action: event.Retry, Delay: s.config.Lease, Reason: unacknowledged}}); err == nil {
			claim.clearCrashes()
			unacked = false
		}
	}
	claim.endScans(claim.scans, unacked)
	if len(claim.scansToWrite(claim.scans)) > 0 {
		// After an error the next claim of these shards writes the records, and findRetries unblocks the keys.
		_ = s.withConnection(ctx, claim.session, func(ctx context.Context, c *connection) error {
			return errors.Join(c.writeCrashes(ctx, claim, claim.scans, false), c.unblock(ctx, claim))
		})
	}
	if claim.free(claim.scans) {
		s.signal()
	}
}

func (c *connection) unblock(ctx context.Context, claim *claim) error {
	if !claim.isRetry {
		return nil
	}
	tx := c.begin()
	tx.queue("unblock", pgx.NamedArgs{"keys": claim.keys()})
	return tx.commit(ctx)
}

// endScans notes what has become of the rows of some scans.
func (c *claim) endScans(scans []*scan, countAsCrash bool) {
	c.session.mu.Lock()
	defer c.session.mu.Unlock()
	for i := range c.rows {
		switch r := &c.rows[i]; {
		case r.recorded || !slices.Contains(scans, c.scanOf(r.keyHash)):
		case r.published:
			c.session.pendingRemoval = append(c.session.pendingRemoval, *r)
		default:
			c.keepForNextScan(r)
		}
	}
	c.advance(scans)
	c.updateCrashes(scans, countAsCrash, true)
}

// splitScans tells the scans that have rows in the batch from the others.
func (c *claim) splitScans() (used, empty []*scan) {
	var hasRows [Count]bool
	for i := range c.rows {
		hasRows[shardOf(c.rows[i].keyHash)] = true
	}
	for _, scan := range c.scans {
		if hasRows[scan.shard.id] {
			used = append(used, scan)
		} else {
			empty = append(empty, scan)
		}
	}
	return used, empty
}

func (c *connection) finishEmptyScans(ctx context.Context, claim *claim) {
	if _, empty := claim.splitScans(); len(empty) > 0 {
		claim.endScans(empty, false)
		_ = c.writeCrashes(ctx, claim, empty, false) // The next claim of these shards writes them again.
		claim.free(empty)
	}
}

// SettleAndClaim records all events of b as published, finishes b and claims the next batch, in one round trip.
// If it reports false, b still needs Settle and Finish, which also show any error.
// Either way it may overwrite the payloads of b, and the events of the batch that preceded b.
func (s *Store) SettleAndClaim(ctx context.Context, b event.Batch) (next event.Batch, settled bool) {
	previous, err := claimOf(b)
	if err != nil || previous.needsCrashMarker || len(previous.scans) == 0 || !s.hasFreshLease(previous.session) {
		return next, false
	}
	_ = s.withConnection(ctx, previous.session, func(ctx context.Context, c *connection) error {
		if s.MayClaim(c.stmts) == nil && c.canSettleByCTID(previous) {
			next, settled = c.settleAndClaim(ctx, previous)
		}
		return nil
	})
	if settled && (len(next.Events) == 0 || next.More) {
		s.signal()
	}
	return next, settled
}

func (c *connection) settleAndClaim(ctx context.Context, previous *claim) (next event.Batch, settled bool) {
	claim := c.session.planAfter(previous)
	if claim == nil {
		return next, false
	}
	claim.reuseMemoryOf(previous)
	if done, _ := c.settleByCTID(ctx, previous, rowsWhere(previous.rows, func(int) bool { return true }), claim); !done {
		claim.free(claim.scans)
		previous.undoAdvance()
		return next, false
	}
	previous.free(previous.scans)
	next, _ = c.buildBatch(ctx, claim) // The next Claim meets the same error.
	return next, true
}

// reuseMemoryOf spares the garbage collector work under a backlog. previous is published, so its payloads are
// free. Its rows and events are needed until it is settled, so they go to the claim after c.
func (c *claim) reuseMemoryOf(previous *claim) {
	c.payloads = previous.payloads.Reuse()
	c.rows, c.events = previous.spareRows[:0], previous.spareEvents[:0]
	c.spareRows, c.spareEvents = previous.rows, previous.events
}

// planAfter plans as if previous were settled. It returns nil if there is work that only Claim does.
func (s *session) planAfter(previous *claim) *claim {
	s.mu.Lock()
	defer s.mu.Unlock()
	needsClaim := func(shard *shard) bool {
		return shard.owned && (!shard.crashesKnown || shard.retriesDue || shard.hasSuspectedPoison())
	}
	if len(s.shardsWhere(needsClaim)) > 0 {
		return nil
	}
	previous.advance(previous.scans)
	return s.plan(previous.request, previous)
}

// undoAdvance undoes planAfter.
func (c *claim) undoAdvance() {
	c.session.mu.Lock()
	defer c.session.mu.Unlock()
	for _, scan := range c.scans {
		scan.shard.scanFrom = min(scan.shard.scanFrom, scan.first)
		scan.shard.lastStop = math.MinInt64 // Finish stops at the same number again; recordScanEnd must not take that for a stall.
	}
}
