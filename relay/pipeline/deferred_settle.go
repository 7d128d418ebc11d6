package pipeline

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// A relay that keeps up settles a published batch in the round trip of its next claim, so that a
// commit of the application costs the database one transaction of the relay instead of two. The
// worker offers its batch to the claimer, and waits. If no claim comes in time, or the store
// declines, the worker settles the batch by itself.

// maxSettleDelay bounds how long a worker waits for the claimer, and so how long published rows
// stay in the table. Without a journal, a crash in that time publishes them again.
const maxSettleDelay = 50 * time.Millisecond

// deferredSettles passes one published batch at a time from a worker to the claimer.
type deferredSettles struct {
	offered atomic.Pointer[deferredSettle]
	// claims counts the claims that the claimer has begun.
	claims atomic.Uint64
	// claimWanted asks the claimer for a claim at once. A claim that ran while the offered batch was
	// being sent had to skip that batch's shards, and no second notification announces their new rows.
	claimWanted chan struct{}
}

// deferredSettle is the offer of one batch. The goroutine that removes the offer from
// deferredSettles owns the batch.
type deferredSettle struct {
	settleAndClaim func() (next event.Batch, settled bool)
	// settled gets the result of settleAndClaim, and so returns the batch to its worker.
	settled chan bool
}

// deferSettle offers a published batch to the claimer, and waits until the claimer has settled it
// with its next claim. If deferSettle reports false, the caller must still call settle.
func (m shardMode) deferSettle(workCtx context.Context, attempted attemptedBatch) (settled bool) {
	// After a claim of suspected poison events, the claimer waits for that batch to end, so it would
	// never take the offer.
	if attempted.claimedAsPoison || !m.store.MayDeferSettle(attempted.batch) {
		return false
	}
	offer := &deferredSettle{settled: make(chan bool, 1)}
	offer.settleAndClaim = func() (event.Batch, bool) {
		next, settled := m.settleAndClaim(workCtx, attempted)
		if settled {
			// The batch ends before the next one begins, which would otherwise find too many batches in
			// flight.
			m.inFlight.end(attempted.batch)
		}
		return next, settled
	}
	if !m.deferred.offered.CompareAndSwap(nil, offer) {
		return false
	}
	// If all workers have a batch, the claimer may already be waiting for a free worker, and would
	// miss this offer. A claimer that takes the last worker later sees the offer before it waits.
	if m.inFlight.hasAtLeast(m.maxBatches()) {
		return m.deferred.withdraw(offer)
	}
	// If the claimer has begun another claim since this batch was claimed, that claim has skipped the
	// batch's shards, so one more is needed. No claim is missed: the claimer counts a claim before it
	// looks for an offer, so each claim either takes this offer or shows in the count.
	if m.deferred.claims.Load() != attempted.claimsBefore {
		signal(m.deferred.claimWanted)
	}
	select {
	case settled := <-offer.settled:
		return settled
	case <-time.After(maxSettleDelay):
	case <-m.stopping:
	}
	return m.deferred.withdraw(offer)
}

// withdraw returns a batch to its worker. If the claimer has taken the offer meanwhile, withdraw
// waits for the result.
func (d *deferredSettles) withdraw(offer *deferredSettle) (settled bool) {
	return !d.offered.CompareAndSwap(offer, nil) && <-offer.settled
}

// beginClaim must be called before each claim of the claimer. If a worker has offered a batch,
// beginClaim tries to settle it and to claim in one round trip. If it reports true, next is the
// result of that claim, and the caller must not claim again.
func (d *deferredSettles) beginClaim() (next event.Batch, claimed bool) {
	d.claims.Add(1)
	offer := d.offered.Swap(nil)
	if offer == nil {
		return next, false
	}
	next, claimed = offer.settleAndClaim()
	offer.settled <- claimed
	return next, claimed
}

func signal(to chan<- struct{}) {
	select {
	case to <- struct{}{}:
	default: // A signal is pending.
	}
}
