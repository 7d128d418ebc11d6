package pipeline

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// attemptedBatch is a batch with its outcomes, whatever they are.
type attemptedBatch struct {
	*leasedBatch
	outcomes []event.Outcome
	// unackedByHealthyBroker is set if outcomes are unknown although the broker is healthy.
	unackedByHealthyBroker bool
}

func (p *Pipeline) send(workCtx context.Context, publisher Publisher, sending *watchdog, leased *leasedBatch) attemptedBatch {
	defer p.inFlight.dropPayloads(leased.batch)
	// Sending during a known outage would only use up the lease.
	if !p.broker.isHealthy() {
		return attemptedBatch{leasedBatch: leased, outcomes: allUnsent(leased.batch)}
	}
	sending.begin(leased.batch.Started.Add(max(p.config.MaxClaimDuration, leased.batch.Lease)))
	defer sending.end()
	return p.publishOnce(workCtx, publisher, leased)
}

func (p *Pipeline) publishOnce(workCtx context.Context, publisher Publisher, leased *leasedBatch) attemptedBatch {
	b, begin := leased.batch, time.Now()
	outcomes, err := publisher.Publish(workCtx, b, leased.deadline)
	if len(outcomes) != len(b.Events) {
		err = fmt.Errorf("publish: %d outcomes for %d events: %w", len(outcomes), len(b.Events), err)
		outcomes = make([]event.Outcome, len(b.Events))
	}
	took := time.Since(begin)
	p.observe(Published{Batch: b, Outcomes: outcomes, Took: took, Err: err})
	sent := attemptedBatch{leasedBatch: leased, outcomes: outcomes}
	switch {
	case err == nil:
		p.broker.recordSuccess()
		if hasKind(outcomes, event.Published) {
			p.outageDetector.sawPublished()
		}
	case workCtx.Err() != nil || leased.leaseLost.Load():
		// A shutdown or a lost claim ended the send; the broker did not fail.
	case hasKind(outcomes, event.Unknown) && !p.config.Diagnose(Broker, err).Outage && p.brokerIsHealthy(workCtx, leased):
		sent.unackedByHealthyBroker = true
		p.observe(PoisonSuspected{Batch: b, Took: took, Err: err})
	default:
		p.broker.trip(err)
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
