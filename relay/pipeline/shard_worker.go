package pipeline

import (
	"context"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// runShardWorker settles its own batches, and under a backlog claims the next one in the same round trip. It then needs
// neither the claimer nor another worker.
func (p *Pipeline) runShardWorker(workCtx context.Context, publisher Publisher, watch workerWatchdogs) {
	for leased := range p.claimed {
		for leased != nil {
			sent := p.send(workCtx, publisher, watch.sending, leased)
			watch.settling.begin(sent.leaseEnd().Add(minSettleTime + SettleGrace))
			var settled bool
			if leased, settled = p.settleAndClaim(workCtx, sent); !settled {
				p.settleOne(workCtx, sent)
			}
			watch.settling.end()
		}
	}
}

func (p *Pipeline) settleAndClaim(workCtx context.Context, sent attemptedBatch) (next *leasedBatch, settled bool) {
	isUnpublished := func(o event.Outcome) bool { return o.Kind != event.Published }
	if !sent.batch.More || p.stopping.Load() || !p.allHealthy() || slices.ContainsFunc(sent.outcomes, isUnpublished) {
		return nil, false
	}
	sent.stopRenewal()
	ctx, cancel := settleContext(workCtx, sent.leaseEnd())
	defer cancel()
	begin := time.Now()
	b, settled := p.shards.SettleAndClaim(ctx, sent.batch)
	if !settled {
		return nil, false
	}
	defer p.inFlight.end(sent.batch)
	half := time.Since(begin) / 2 // One round trip does not tell the two apart.
	p.observe(Settled{Batch: sent.batch, Rows: event.RowCounts{Sent: len(sent.outcomes)}, Took: half})
	p.observe(Claimed{Batch: b, Took: half})
	if len(b.Events) == 0 {
		return nil, true
	}
	return p.startRenewal(workCtx, b, false), true
}

// finish ends a batch, whatever has been recorded of it.
func (p *Pipeline) finish(workCtx context.Context, leased *leasedBatch, unackedByHealthyBroker bool) {
	if p.shards != nil {
		ctx, cancel := settleContext(workCtx, leased.leaseEnd())
		defer cancel()
		p.shards.Finish(ctx, leased.batch, unackedByHealthyBroker)
	}
	p.inFlight.end(leased.batch)
}

// waitForWorker keeps the claimer from reserving shards for a batch that no worker may ever come for.
func (p *Pipeline) waitForWorker(ctx context.Context) error {
	if p.shards == nil {
		return nil
	}
	return p.inFlight.waitBelow(ctx, len(p.config.Publishers))
}

func (p *Pipeline) shardsChanged() <-chan struct{} {
	if p.shards == nil {
		return nil
	}
	return p.shards.Changed()
}
