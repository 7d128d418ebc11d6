package pipeline

import (
	"context"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// A claim for suspected poison events must wait until no other batch is in flight, which holds up
// publishing. So the claimer backs off after such a claim has failed or found nothing.
const (
	minPoisonBackoff = time.Second
	maxPoisonBackoff = 8 * time.Second
)

// claimPoison claims suspected poison events and returns their number. Nothing else may be in
// flight with them, or a crash would cost unrelated events an attempt.
func (c *claimer) claimPoison(ctx context.Context) int {
	if time.Now().Before(c.nextPoisonClaim) || c.inFlight.waitEmpty(ctx) != nil || !c.allHealthy() {
		return 0
	}
	b, ok := c.claim(ctx, event.ClaimRequest{SuspectedPoison: true, MaxAttempts: c.config.Retry.MaxAttempts})
	foundWork := len(b.Events)+len(b.PoisonFailed) > 0 || b.More
	if ok && foundWork {
		c.poisonBackoff = 0
	} else {
		c.poisonBackoff = min(max(2*c.poisonBackoff, minPoisonBackoff), maxPoisonBackoff)
		c.nextPoisonClaim = time.Now().Add(c.poisonBackoff)
	}
	c.dispatch(ctx, b, true)
	_ = c.inFlight.waitEmpty(ctx) // The claim loop notices the end of ctx.
	return len(b.Events)
}

// outageDetector tells a broker outage from a poison event that is never acknowledged (guarantee
// I10). Another worker's success proves nothing: the broker may have failed right after it, or only
// for some partitions.
type outageDetector struct {
	mu sync.Mutex
	// unacknowledged has the event IDs of the last batch with unknown outcomes, until an event is
	// published.
	unacknowledged map[string]bool
	// confirmed is set once two batches without a common event have had unknown outcomes, and is
	// cleared when an event is published.
	confirmed bool
}

func (d *outageDetector) sawPublished() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.unacknowledged, d.confirmed = nil, false
}

// sawUnknown records b and reports whether the previous batch with unknown outcomes had no event in
// common with it.
func (d *outageDetector) sawUnknown(b event.Batch) (unrelated bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	unrelated = d.unacknowledged != nil
	ids := make(map[string]bool, len(b.Events))
	for i := range b.Events {
		ids[b.Events[i].ID] = true
		unrelated = unrelated && !d.unacknowledged[b.Events[i].ID]
	}
	d.unacknowledged = ids
	d.confirmed = d.confirmed || unrelated
	return unrelated
}

func (d *outageDetector) isConfirmed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.confirmed
}

// examineBroker records a batch with unknown outcomes, and finds out whether they may be blamed on
// its events instead of on an outage.
//
// If the previous batch with unknown outcomes had other events, the broker has an outage, unless
// this batch consists of suspected poison events. With a ShardStore, a confirmed outage also
// explains such a batch, because the outage may be why its events are suspected. In all other cases
// the health check decides.
func (p *Pipeline) examineBroker(workCtx context.Context, leased *leasedBatch) (isHealthy bool) {
	if unrelated := p.outageDetector.sawUnknown(leased.batch); unrelated && !leased.claimedAsPoison {
		return false
	}
	if p.mode.outageLooksLikePoison() && leased.claimedAsPoison && p.outageDetector.isConfirmed() {
		return false
	}
	ctx, cancel := context.WithDeadline(workCtx, leased.leaseEnd().Add(-settings.MinMargin))
	defer cancel()
	return runCheck(ctx, p.config.CheckBroker, probeTimeout) == nil
}
