package pipeline

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Both kinds of store renew, because a send can take longer than a lease. A RowStore moves the
// lease in the rows of the batch, and a ShardStore confirms that its session still holds the
// shards.

const (
	// renewalsPerLease leaves time to retry a failed renewal.
	renewalsPerLease = 3
	renewRetryWait   = 250 * time.Millisecond
)

// leasedBatch is a claimed batch with the current end of its lease. One goroutine at a time sends
// or settles it. The renewal runs beside that goroutine: it changes only deadline, end and
// leaseLost, and reads no payloads or headers. It may begin at once, so the fields that it reads
// are set before its timer starts.
type leasedBatch struct {
	batch event.Batch
	// deadline is when sending must have ended.
	deadline *event.Deadline
	// claimedAsPoison marks a batch of suspected poison events.
	claimedAsPoison bool
	// claimsBefore is the value of deferredSettles.claims at the time when the batch was claimed. A
	// higher value later shows that the claimer has claimed while the batch was in flight.
	claimsBefore uint64
	// leaseLost is set when a renewal finds rows that this relay no longer holds, or the relay
	// resigns.
	leaseLost atomic.Bool

	mu sync.Mutex
	// end is the end of the lease on the local clock.
	end time.Time

	cancelRenewal context.CancelFunc
	// firstRenewal starts the renewal and checkOverdue, and renewing waits for both.
	firstRenewal *time.Timer
	renewing     sync.WaitGroup
}

// leaseEnd is on the local clock, and never later than the lease's end in the database.
func leaseEnd(b event.Batch) time.Time { return b.Started.Add(b.Lease) }

// deadline returns when the sending of b must end, so that there is time to settle it within the
// lease.
func deadline(b event.Batch) time.Time {
	return b.Started.Add(b.Lease - settings.Margin(b.Lease))
}

// startRenewal renews the lease of b until stopRenewal, also during a shutdown's grace period.
func (p *Pipeline) startRenewal(ctx context.Context, b event.Batch, claimsBefore uint64, claimedAsPoison bool) *leasedBatch {
	leased := &leasedBatch{
		batch: b, claimsBefore: claimsBefore, claimedAsPoison: claimedAsPoison, deadline: event.NewDeadline(deadline(b)), end: leaseEnd(b),
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	leased.cancelRenewal = cancel
	p.inFlight.begin(b)
	// Most batches end long before their first renewal, so a timer saves them a goroutine. The first
	// third of the lease counts from the start of the claim, so a slow claim is renewed at once.
	leased.renewing.Add(1)
	leased.firstRenewal = time.AfterFunc(time.Until(b.Started.Add(b.Lease/renewalsPerLease)), func() {
		defer leased.renewing.Done()
		leased.renewing.Go(func() { p.checkOverdue(ctx, leased) })
		p.renew(ctx, leased)
	})
	return leased
}

// stopRenewal waits for a running renewal, which would contend with the settle for the same rows.
func (leased *leasedBatch) stopRenewal() {
	leased.cancelRenewal()
	if leased.firstRenewal.Stop() {
		leased.renewing.Done()
	}
	leased.renewing.Wait()
}

func (leased *leasedBatch) leaseEnd() time.Time {
	leased.mu.Lock()
	defer leased.mu.Unlock()
	return leased.end
}

// settleEnd is the latest end of a settle, for the watchdog.
func (leased *leasedBatch) settleEnd() time.Time {
	return leased.leaseEnd().Add(minSettleTime + SettleGrace)
}

// renew restarts the lease each time that a third of it has passed, until the claim would exceed
// MaxClaimDuration. If the relay has lost even one row, the sending of the whole batch ends.
func (p *Pipeline) renew(ctx context.Context, leased *leasedBatch) {
	last := leased.batch.Started.Add(p.config.MaxClaimDuration - leased.batch.Lease)
	var wait time.Duration
	for job.Sleep(ctx, wait) == nil && !leased.deadline.Passed() && !time.Now().After(last) {
		renewed, err := p.renewOnce(ctx, leased)
		switch {
		case renewed.Stale > 0:
			return
		case err != nil:
			wait = renewRetryWait
		default:
			wait = leased.batch.Lease / renewalsPerLease
		}
	}
}

func (p *Pipeline) renewOnce(ctx context.Context, leased *leasedBatch) (event.RowCounts, error) {
	bounded, cancel := context.WithDeadline(ctx, leased.leaseEnd())
	defer cancel()
	begun := time.Now()
	renewed, err := p.config.Store.Renew(bounded, leased.batch)
	switch {
	case bounded.Err() != nil: // The relay's own timeout is not a database failure.
	case err != nil:
		p.storeFailed(err)
	case renewed.Stale > 0:
		leased.abandon()
		p.observe(Renewed{Rows: renewed})
	default:
		leased.extend(begun.Add(leased.batch.Lease))
		p.observe(Renewed{Rows: renewed})
	}
	return renewed, err
}

// abandon ends the sending of a batch whose rows go to another relay.
func (leased *leasedBatch) abandon() {
	leased.leaseLost.Store(true)
	leased.deadline.Expire()
}

func (leased *leasedBatch) extend(end time.Time) {
	leased.mu.Lock()
	leased.end = end
	leased.mu.Unlock()
	leased.deadline.Extend(end.Add(-settings.Margin(leased.batch.Lease)))
}
