package pipeline

import (
	"cmp"
	"context"
	"time"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/problem"
)

const (
	// confirmEvery is the default of Config.CheckOwnershipEvery.
	confirmEvery = 4 * time.Second
	// handoverEvery is how often a relay checks whether the relays of the previous configuration have
	// exited. It is short, because no relay publishes between their exit and the next check.
	handoverEvery      = 500 * time.Millisecond
	ownershipRetryWait = time.Second
)

// keepOwnership holds the table for this fleet from the first claim to the last settle (guarantee
// I11).
func (p *Pipeline) keepOwnership(ctx context.Context) {
	if p.config.CheckOwnership == nil {
		p.ownership.reset()
		return
	}
	for ctx.Err() == nil {
		if !p.ownership.isHealthy() && p.database.waitHealthy(ctx) != nil {
			return
		}
		err := runCheck(ctx, p.config.CheckOwnership, probeTimeout)
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			p.ownership.reset()
			confirmed, cancel := context.WithTimeout(ctx, p.checkOwnershipEvery())
			_ = p.ownership.waitTripped(confirmed) // A timeout also calls for the next check.
			cancel()
			if !p.ownership.isHealthy() {
				_ = job.Sleep(ctx, p.ownership.probeWait()) // The loop sees that ctx has ended.
			}
		default:
			_ = job.Sleep(ctx, p.ownershipFailed(err)) // The loop sees that ctx has ended.
		}
	}
}

// checkOwnershipEvery returns the time between two checks of the ownership. A relay that waits for
// the table checks as often as the owner, because the server also ends its session if that stays
// idle.
func (p *Pipeline) checkOwnershipEvery() time.Duration {
	return cmp.Or(p.config.CheckOwnershipEvery, confirmEvery)
}

// ownershipFailed trips the table's breaker and returns the wait until the next try.
func (p *Pipeline) ownershipFailed(err error) time.Duration {
	code := p.config.Diagnose(TableOwnership, err).Code
	if code == problem.Unchecked && !p.ownership.isHealthy() {
		// The check of the destination needs the id of the Kafka cluster, which is not known yet. If the
		// broker is failing, its own circuit breaker reports that.
		return handoverEvery
	}
	p.ownership.trip(err)
	switch code {
	case problem.TableOwnedBy, problem.DestinationProtected:
		return p.checkOwnershipEvery()
	case problem.RelaysOfBefore:
		p.awaitedHandover.Store(true)
		return handoverEvery
	case problem.Unreachable:
		p.database.trip(err) // No claim runs without ownership, so no claim would notice.
		return ownershipRetryWait
	default:
		return ownershipRetryWait
	}
}

// storeFailed trips the breaker that a claim or renewal error belongs to.
func (p *Pipeline) storeFailed(err error) {
	if p.config.Diagnose(TableOwnership, err).Code != problem.TableNotOwned {
		p.database.trip(err)
		return
	}
	if p.ownership.isHealthy() { // A tripped breaker may have a more precise cause.
		p.ownership.trip(err)
	}
}
