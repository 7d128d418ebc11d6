package relay

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// sentBatch passes from a worker to its settler.
type sentBatch struct {
	*leasedBatch
	outcomes []event.Outcome
	// suspectedPoison is set if outcomes are unknown although the broker is healthy.
	suspectedPoison bool
}

// runWorker publishes claimed batches and passes them to its settler.
func (r *Relay) runWorker(work context.Context, publisher Publisher, sending *watchdog, done chan<- sentBatch) {
	defer close(done)
	for leased := range r.claimed {
		sent := sentBatch{leasedBatch: leased, outcomes: allUnsent(leased.batch)}
		// Sending during a known outage would only use up the lease.
		if r.broker.isHealthy() {
			sending.begin(leased.batch.Started.Add(max(r.config.MaxClaim, leased.batch.Lease)))
			sent = r.publishOnce(work, publisher, leased)
			sending.end()
		}
		r.inFlight.dropPayloads(leased.batch)
		done <- sent
	}
}

func (r *Relay) publishOnce(work context.Context, publisher Publisher, leased *leasedBatch) sentBatch {
	b, begin := leased.batch, time.Now()
	outcomes, err := publisher.Publish(work, b, leased.deadline)
	if len(outcomes) != len(b.Events) {
		err = fmt.Errorf("publish: %d outcomes for %d events: %w", len(outcomes), len(b.Events), err)
		outcomes = make([]event.Outcome, len(b.Events))
	}
	took := time.Since(begin)
	r.observe(Published{Batch: b, Outcomes: outcomes, Took: took, Err: err})
	sent := sentBatch{leasedBatch: leased, outcomes: outcomes}
	switch {
	case err == nil:
		r.broker.recordSuccess()
		if hasKind(outcomes, event.Published) {
			r.outageDetector.sawPublished()
		}
	case work.Err() != nil || leased.lost.Load():
		// A shutdown or a lost claim ended the send; the broker did not fail.
	case hasKind(outcomes, event.Unknown) && r.brokerIsHealthy(work, leased):
		sent.suspectedPoison = true
		r.observe(PoisonSuspected{Batch: b, Took: took, Err: err})
	default:
		r.broker.trip(err)
	}
	return sent
}

func hasKind(outcomes []event.Outcome, kind event.OutcomeKind) bool {
	return slices.ContainsFunc(outcomes, func(o event.Outcome) bool { return o.Kind == kind })
}

func allUnsent(b event.Batch) []event.Outcome {
	outcomes := make([]event.Outcome, len(b.Events))
	for i := range outcomes {
		outcomes[i].Kind = event.Unsent
	}
	return outcomes
}
