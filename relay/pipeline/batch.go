package pipeline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// This file is the path of a batch, from top to bottom. The claimer takes the first two steps, and
// a worker the others.
//
//	1. wake     wait for a notification or a poll
//	2. claim    read due rows from PostgreSQL, under a lease
//	3. encode   turn the rows' events into records; may ask a schema registry
//	4. journal  write to PostgreSQL what is about to be sent; only with delivery exactly once
//	5. publish  send the records to Kafka
//	6. settle   write the outcomes to PostgreSQL

// claimer is the one goroutine that waits for events. With claims in rows, several claimers would
// be slower, because they contend for the same index pages.
type claimer struct {
	*Pipeline
	waiter waiter
	tokens tokens
	// release gives a batch that no worker has started back to the store.
	release func(*leasedBatch)

	nextPoisonClaim time.Time
	poisonBackoff   time.Duration
}

// run passes batches to the workers until ctx ends.
func (c *claimer) run(ctx context.Context) {
	defer close(c.claimed)
	for atOnce, foundRows := true, false; ; {
		isAnnounced, err := c.wake(ctx, atOnce, foundRows)
		if err != nil {
			return
		}
		b, ok := c.claim(ctx, event.ClaimRequest{})
		c.waiter.claimed(b, isAnnounced)
		c.dispatch(ctx, b, false)
		// After a failure, the circuit breaker decides when to try again.
		atOnce, foundRows = b.More || !ok, len(b.Events) > 0
		if b.PoisonWaiting {
			taken := c.claimPoison(ctx)
			atOnce = atOnce || taken > 0 // No notification announces the next suspected poison events.
		}
	}
}

// wake is step 1. It blocks until the table may have due rows (polling.go), the workers and the
// link can take another batch, and no circuit breaker is tripped (breaker.go). It fails only when
// ctx ends.
func (c *claimer) wake(ctx context.Context, atOnce, foundRows bool) (isAnnounced bool, err error) {
	if !atOnce {
		isAnnounced = c.waiter.wait(ctx, foundRows)
	}
	if err := cmp.Or(context.Cause(ctx), c.mode.waitToClaim(ctx), c.inFlight.waitWhile(ctx, c.isLinkFull)); err != nil {
		return false, err
	}
	return atOnce || isAnnounced, c.waitAllHealthy(ctx)
}

// claim is step 2. It takes as many rows as the batch size and the rate limit allow, and returns an
// empty batch and false if it could not claim. A shutdown does not cancel the statement, because
// the statement may already have committed. The claim may share its round trip with step 6 of an
// earlier batch (deferred_settle.go).
func (c *claimer) claim(ctx context.Context, request event.ClaimRequest) (event.Batch, bool) {
	request.Rows = c.mode.limitRows(c.allowedRows(ctx))
	request.Bytes, request.ReadBytes = c.batchBytes(), c.memoryPerBatch()
	if request.Rows == 0 {
		return event.Batch{}, false
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), claimTimeout)
	defer cancel()
	begin := time.Now()
	c.claiming.begin(begin.Add(claimTimeout))
	defer c.claiming.end()
	b, claimed := c.deferred.beginClaim()
	if !claimed {
		var err error
		b, err = c.config.Store.Claim(ctx, request)
		if err != nil {
			c.storeFailed(err)
			return event.Batch{}, false
		}
		c.observe(Claimed{Batch: b, Took: time.Since(begin)})
	}
	c.database.recordSuccess()
	c.ownership.recordSuccess()
	c.claimedOnce.Store(true)
	c.spendTokens(len(b.Events), request.Rows)
	b.More = b.More || len(b.Events) >= request.Rows
	return b, true
}

func (p *Pipeline) memoryPerBatch() int64 { return p.config.MaxBytes / int64(p.mode.maxBatches()) }

func (p *Pipeline) batchBytes() int64 { return min(p.memoryPerBatch(), p.config.Window()) }

// isLinkFull is true while the payloads in flight add up to a full window for every batch. Claims
// then wait, even if a worker is free. So batches that exceed the window, such as large events and
// repeats of journal entries, take turns on a narrow link instead of all finishing late.
func (p *Pipeline) isLinkFull() bool {
	return p.inFlight.payloadBytes()/int64(p.mode.maxBatches()) >= p.config.Window()
}

// dispatch passes b to the next free worker, or releases it if ctx ends first. The lease of b is
// renewed from here on, until b is settled (lease.go).
func (c *claimer) dispatch(ctx context.Context, b event.Batch, claimedAsPoison bool) {
	if len(b.Events) == 0 {
		return
	}
	leased := c.startRenewal(ctx, b, c.deferred.claims.Load(), claimedAsPoison)
	if ctx.Err() == nil {
		select {
		case c.claimed <- leased:
			return
		case <-ctx.Done():
		}
	}
	c.release(leased)
}

// worker takes one batch at a time through steps 3 to 6. A relay has several workers, because each
// waits for the broker.
type worker struct {
	*Pipeline
	// encoder is nil if events are published as they are stored.
	encoder   Encoder
	publisher Publisher
	// current is the batch that the worker is sending, or nil.
	current atomic.Pointer[leasedBatch]

	sending, settling *watchdog
}

// runWorker is the loop of a worker with claims by shard. Claims in rows take the same steps in a
// loop of their own (mode_rows.go).
func (m shardMode) runWorker(workCtx context.Context, w *worker) {
	for leased := range m.claimed {
		for leased != nil {
			attempted := w.attempt(workCtx, leased, w.send)
			w.settling.begin(attempted.settleEnd())
			var settled bool
			leased, settled = m.trySettleWithClaim(workCtx, attempted)
			if !settled {
				m.settle(workCtx, attempted)
			}
			w.settling.end()
		}
	}
}

// sendFunc returns one outcome per event of b, like Publisher.Publish.
type sendFunc func(ctx context.Context, b event.Batch, deadline *event.Deadline) ([]event.Outcome, error)

// attemptedBatch is a batch after the attempt to send it, whether that has succeeded or not.
type attemptedBatch struct {
	*leasedBatch
	outcomes []event.Outcome
	// unackedByHealthyBroker is set if outcomes are unknown although the broker is healthy.
	unackedByHealthyBroker bool
}

// attempt calls send once, and reacts to its success or failure.
func (w *worker) attempt(workCtx context.Context, leased *leasedBatch, send sendFunc) attemptedBatch {
	b := leased.batch
	defer w.inFlight.dropPayloads(b)
	w.current.Store(leased) // It comes first, so that a resignation either finds the batch or is seen below.
	defer w.current.Store(nil)
	// Sending during a known outage would only use up the lease.
	if !w.broker.isHealthy() || w.resignations.wasClaimedBefore(leased) {
		return attemptedBatch{leasedBatch: leased, outcomes: allUnsent(b)}
	}
	w.sending.begin(b.Started.Add(max(w.config.MaxClaimDuration, b.Lease)))
	defer w.sending.end()

	begin := time.Now()
	outcomes, err := send(workCtx, b, leased.deadline)
	if len(outcomes) != len(b.Events) {
		err = errors.Join(fmt.Errorf("publish: %d outcomes for %d events", len(outcomes), len(b.Events)), err)
		outcomes = make([]event.Outcome, len(b.Events))
	}
	result := Published{Batch: b, Outcomes: outcomes, Took: time.Since(begin), Err: err}
	w.observe(result)

	attempted := attemptedBatch{leasedBatch: leased, outcomes: outcomes}
	switch {
	case err == nil:
		w.broker.recordSuccess()
		if hasKind(outcomes, event.Published) {
			w.outageDetector.sawPublished()
			w.acknowledgements.received()
		}
	case workCtx.Err() != nil || leased.leaseLost.Load():
		// A shutdown or a lost claim ended the send; the broker did not fail.
	default:
		attempted.unackedByHealthyBroker = w.handleFailure(workCtx, leased, result)
	}
	return attempted
}

// handleFailure does one of three things after a failed send: it leaves the shards to other relays
// (resign.go), suspects a poison event (poison.go), or trips the broker's circuit breaker.
func (w *worker) handleFailure(workCtx context.Context, leased *leasedBatch, failed Published) (unackedByHealthyBroker bool) {
	if hasResigned := w.resignIfUnanswered(workCtx, leased, failed.Err); hasResigned {
		return false
	}
	if hasKind(failed.Outcomes, event.Unknown) && !w.config.Diagnose(Broker, failed.Err).Outage {
		if isHealthy := w.examineBroker(workCtx, leased); isHealthy {
			w.observe(PoisonSuspected{Batch: failed.Batch, Took: failed.Took, Err: failed.Err})
			return true
		}
	}
	w.broker.trip(failed.Err)
	return false
}

// send runs steps 3 to 5. The encoded events go into its own copy of b, so the store later settles
// the batch exactly as it has claimed it.
func (w *worker) send(ctx context.Context, b event.Batch, deadline *event.Deadline) (outcomes []event.Outcome, err error) {
	b, mayPublish := w.encode(ctx, b, deadline)
	if mayPublish {
		outcomes, err = w.journalAndPublish(ctx, b, deadline)
	} else {
		outcomes = allUnsent(b)
	}
	if w.encoder != nil {
		w.encoder.Release(outcomes)
	}
	return outcomes, err
}

// encode is step 3. It adds trace contexts, the wire format of a schema registry and the attributes
// of CloudEvents, as far as the settings ask for them.
func (w *worker) encode(ctx context.Context, b event.Batch, deadline *event.Deadline) (encoded event.Batch, mayPublish bool) {
	if w.encoder == nil {
		return b, true
	}
	return w.encoder.Encode(ctx, b, deadline)
}

// journalAndPublish is steps 4 and 5. They are one call, because they alternate.
//
// Step 4, the journal, exists only with delivery exactly once, where the claim has set b.Journal.
// The journal holds Kafka's sequence numbers for the records, so that another relay can repeat a
// request after a crash and the broker recognises the repeat. The publisher decides these numbers,
// and may need several rounds of requests for a batch. So the publisher calls b.Journal.Write
// before each round that has new numbers, and that call commits to PostgreSQL. After an error of it
// the publisher sends nothing more, and the store's next claim reports the error. Package journal
// has the protocol.
//
// Step 5 sends the records and waits for the acknowledgements. No transaction is open meanwhile
// (guarantee I4).
func (w *worker) journalAndPublish(ctx context.Context, b event.Batch, deadline *event.Deadline) ([]event.Outcome, error) {
	sentAt := time.Now()
	outcomes, err := w.publisher.Publish(ctx, b, deadline)
	if w.config.QueueSpans != nil {
		w.config.QueueSpans(ctx, b.Events, outcomes, sentAt)
	}
	return outcomes, err
}

// settle is step 6. The retry policy turns each outcome into SENT, a retry, FAILED or a release
// (retry.go), and the store records that (settle.go). With delivery exactly once, the store also
// closes the batch's entry in the journal: in the transaction that removes the rows, or in one
// before it. An event whose outcome is not recorded within the lease stays in the table, and is
// claimed again.
//
// settle returns what it has asked the store to record, and the indexes of the events for which
// that has failed.
func (p *Pipeline) settle(workCtx context.Context, attempted attemptedBatch) (asked []event.Settlement, failed []int) {
	defer p.endBatch(workCtx, attempted.leasedBatch, attempted.unackedByHealthyBroker)
	attempted.stopRenewal()
	todo := p.config.Retry.plan(p.config.Capabilities, attempted.batch, attempted.outcomes, attempted.unackedByHealthyBroker, rand.Float64)
	failed = p.writeSettlements(workCtx, attempted.leasedBatch, todo.settlements)
	p.releaseEvents(workCtx, attempted.leasedBatch, todo.unsent, p.unsentMode())
	p.releaseEvents(workCtx, attempted.leasedBatch, todo.unknown, event.RefundOnly)
	return todo.settlements, failed
}

// trySettleWithClaim saves a round trip if all events of a batch are published: it settles the
// batch (step 6) together with the next claim (step 2). Under a backlog the worker makes that claim
// at once, which skips step 1, and gets its next batch. Otherwise the worker leaves both to the
// claimer, and next is nil. If settled is false, the caller must still call settle.
func (m shardMode) trySettleWithClaim(workCtx context.Context, attempted attemptedBatch) (next *leasedBatch, settled bool) {
	if m.config.RateLimit != nil { // A combined claim reuses this batch's size, ignoring tokens.
		return nil, false
	}
	isUnpublished := func(o event.Outcome) bool { return o.Kind != event.Published }
	mayClaim := !m.isStopping() && m.allHealthy() && !m.isLinkFull()
	if !mayClaim || slices.ContainsFunc(attempted.outcomes, isUnpublished) {
		return nil, false
	}
	if !attempted.batch.More {
		return nil, m.deferSettle(workCtx, attempted)
	}
	claimsBefore := m.deferred.claims.Load()
	b, settled := m.settleAndClaim(workCtx, attempted)
	if len(b.Events) > 0 {
		next = m.startRenewal(workCtx, b, claimsBefore, false)
	}
	if settled {
		m.inFlight.end(attempted.batch)
	}
	return next, settled
}

// settleAndClaim settles a published batch and claims the next one in a single round trip.
func (m shardMode) settleAndClaim(workCtx context.Context, attempted attemptedBatch) (next event.Batch, settled bool) {
	attempted.stopRenewal()
	ctx, cancel := settleContext(workCtx, attempted.leaseEnd())
	defer cancel()
	begin := time.Now()
	next, settled = m.store.SettleAndClaim(ctx, attempted.batch, m.batchBytes())
	if settled {
		half := time.Since(begin) / 2 // Settle and claim cannot be timed separately.
		m.observe(Settled{Batch: attempted.batch, Rows: event.RowCounts{Sent: len(attempted.outcomes)}, Took: half})
		m.observe(Claimed{Batch: next, Took: half})
	}
	return next, settled
}

// endBatch frees what a batch has reserved. Every batch needs that, whether or not its outcomes
// could be recorded.
func (p *Pipeline) endBatch(workCtx context.Context, leased *leasedBatch, unackedByHealthyBroker bool) {
	p.mode.finish(workCtx, leased, unackedByHealthyBroker)
	p.inFlight.end(leased.batch)
}

func hasKind(outcomes []event.Outcome, kind event.OutcomeKind) bool {
	return slices.ContainsFunc(outcomes, func(o event.Outcome) bool { return o.Kind == kind })
}

func allUnsent(b event.Batch) []event.Outcome {
	return slices.Repeat([]event.Outcome{{Kind: event.Unsent}}, len(b.Events))
}
