package pipeline

import (
	"context"
	"fmt"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// claimMode has most of what differs between claims by shard (below) and claims in rows
// (mode_rows.go). The code in waiter.go and rate_limit.go asks for a ShardStore itself.
type claimMode interface {
	// runWorker sends and settles claimed batches until there are no more.
	runWorker(workCtx context.Context, w *worker)
	// release gives the events with these indexes back to the table, without counting an attempt.
	release(ctx context.Context, b event.Batch, events []int, mode event.ReleaseMode) (event.RowCounts, error)
	// finish follows the last settle or release of a batch.
	finish(workCtx context.Context, leased *leasedBatch, unackedByHealthyBroker bool)
	// waitToClaim blocks while the workers could not use another batch.
	waitToClaim(ctx context.Context) error
	// limitRows returns how many rows the next claim may take, at most the given number.
	limitRows(rows int) int
	// maxBatches is how many batches can hold payloads at once.
	maxBatches() int
	// outageLooksLikePoison says whether a broker outage alone can turn ordinary events into suspected
	// poison events.
	outageLooksLikePoison() bool
	polling() polling
}

// polling holds what the claimer must know about the claim mode to decide how long it waits.
type polling struct {
	// batchWait is how long commits gather after a claim that has taken all rows.
	batchWait time.Duration
	// changed ends a wait: rows may have become claimable without an insert.
	changed <-chan struct{}
	// pollUntil is the time until which rows may become claimable without any signal.
	pollUntil          time.Time
	isSpare, isDrained bool
}

func newClaimMode(p *Pipeline) claimMode {
	switch store := p.config.Store.(type) {
	case ShardStore:
		return shardMode{p, store}
	case RowStore:
		return newRowMode(p, store)
	}
	panic(fmt.Sprintf("pipeline: %T is neither a ShardStore nor a RowStore", p.config.Store))
}

// shardMode lets each worker settle its own batches. Its runWorker is in batch.go.
type shardMode struct {
	*Pipeline
	store ShardStore
}

// release writes nothing: events without an outcome are claimed again after finish.
func (shardMode) release(_ context.Context, _ event.Batch, events []int, _ event.ReleaseMode) (event.RowCounts, error) {
	return event.RowCounts{Released: len(events)}, nil
}

func (m shardMode) finish(workCtx context.Context, leased *leasedBatch, unackedByHealthyBroker bool) {
	ctx, cancel := settleContext(workCtx, leased.leaseEnd())
	defer cancel()
	m.store.Finish(ctx, leased.batch, unackedByHealthyBroker)
}

// waitToClaim waits for a free worker. A claim reserves shards, and must not hold them for a batch
// that no worker is free to send.
func (m shardMode) waitToClaim(ctx context.Context) error {
	if m.deferred.offered.Load() != nil {
		// The next claim frees the worker that has deferred its settle.
		return nil
	}
	return m.inFlight.waitBelow(ctx, m.maxBatches())
}

func (shardMode) limitRows(rows int) int { return rows }

func (m shardMode) maxBatches() int { return len(m.config.Publishers) }

// outageLooksLikePoison is true, because during an outage the first batch of every shard fails
// repeatedly, just as a batch with a poison event does.
func (shardMode) outageLooksLikePoison() bool { return true }

// shardBatchWait trades latency under load for the database's CPU. A batch costs the database about
// as much for ten commits as for one. And the previous batch is usually published after this time,
// so its settle can share the round trip of the claim.
const shardBatchWait = 8 * time.Millisecond

func (m shardMode) polling() polling {
	return polling{batchWait: shardBatchWait, changed: m.store.Changed(), isSpare: !m.store.HasShards(), isDrained: m.store.IsDrained()}
}
