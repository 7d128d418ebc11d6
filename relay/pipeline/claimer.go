package pipeline

import (
	"context"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// claimer is the one goroutine that polls for events. With the rows store several were slower: they contend for the same
// index pages. Shard workers claim by themselves while there is a backlog.
type claimer struct {
	*Pipeline
	// releaseBatch releases a batch that no worker has started.
	releaseBatch func(*leasedBatch)

	nextPoisonClaim time.Time
	poisonBackoff   time.Duration

	tokens tokens
}

// run passes batches to the workers until ctx ends.
func (c *claimer) run(ctx context.Context) {
	defer close(c.claimed)
	waiter := &waiter{Pipeline: c.Pipeline}
	for why := expectingRows; c.mode.waitToClaim(ctx) == nil && c.waitAllHealthy(ctx) == nil; {
		b, ok := c.claim(ctx, event.ClaimRequest{Bytes: c.batchBytes(), Idle: why == idlePoll})
		if why == unnotifiedPoll {
			waiter.detectMissingNotify(b)
		}
		if why = expectingRows; !ok {
			continue
		}
		c.dispatch(ctx, b, false)
		if b.PoisonWaiting {
			if c.claimPoison(ctx) > 0 {
				b.More = true // No notification announces the next suspected events.
			}
			waiter.pollUntil = c.nextPoisonClaim.Add(longestPoll)
		}
		if b.More {
			waiter.foundBacklog()
			continue
		}
		var err error
		if why, err = waiter.wait(ctx, len(b.Events) > 0); err != nil {
			return
		}
	}
}

func (c *claimer) batchBytes() int64 { return c.config.MaxBytes / int64(c.mode.maxBatches()) }

func (c *claimer) waitAllHealthy(ctx context.Context) error {
	for {
		for _, b := range []*breaker{c.database, c.ownership, c.broker, c.registry} {
			if err := b.waitHealthy(ctx); err != nil {
				return err
			}
		}
		if c.allHealthy() {
			return nil
		}
	}
}

// claim takes as many rows as batch size and rate limit allow. A shutdown does not cancel the statement, because it may
// already have committed.
func (c *claimer) claim(ctx context.Context, request event.ClaimRequest) (event.Batch, bool) {
	if request.Rows = c.mode.limitRows(c.allowedRows(ctx)); request.Rows == 0 {
		return event.Batch{}, false
	}
	request.InTurn = c.config.RateLimit != nil
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), claimTimeout)
	defer cancel()
	begin := time.Now()
	c.claiming.begin(begin.Add(claimTimeout))
	defer c.claiming.end()
	b, err := c.config.Store.Claim(ctx, request)
	if err != nil {
		c.storeFailed(err)
		return event.Batch{}, false
	}
	c.database.recordSuccess()
	c.ownership.recordSuccess()
	c.claimedOnce.Store(true)
	c.observe(Claimed{Batch: b, Took: time.Since(begin)})
	c.spendTokens(len(b.Events), request.Rows)
	b.More = b.More || len(b.Events) >= request.Rows
	return b, true
}

// dispatch passes b to the next free worker, or releases it if ctx ends first.
func (c *claimer) dispatch(ctx context.Context, b event.Batch, claimedAsPoison bool) {
	if len(b.Events) == 0 {
		return
	}
	leased := c.startRenewal(ctx, b, claimedAsPoison)
	if ctx.Err() == nil {
		select {
		case c.claimed <- leased:
			return
		case <-ctx.Done():
		}
	}
	c.releaseBatch(leased)
}
