package relay

import (
	"context"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

const (
	// An empty claim costs the database about 0.2 ms, so polling starts fast and backs off while the table is idle.
	minIdleWait = 3 * time.Millisecond
	maxIdleWait = 150 * time.Millisecond
	// notifiedIdleWait replaces maxIdleWait while notifications arrive. Polling continues because they can get lost.
	notifiedIdleWait = time.Second
	// A claim for suspected poison events drains the pipeline first, so one that fails or finds nothing backs off.
	minPoisonBackoff = time.Second
	maxPoisonBackoff = 8 * time.Second
)

// claimer is the only goroutine that claims. Several were slower: they contend for the same index pages.
type claimer struct {
	*Relay
	// releaseBatch releases a batch that no worker has started.
	releaseBatch func(*leasedBatch)
	idle         time.Duration
	// waitTimedOut is set if the last wait was long and ended without a notification. missedNotifies counts
	// consecutive claims that found new rows after such a wait; at maxMissedNotifies, notifyMissing is set.
	waitTimedOut    bool
	missedNotifies  int
	notifyMissing   bool
	nextPoisonClaim time.Time
	poisonBackoff   time.Duration
}

// run passes batches to the workers until ctx ends.
func (c *claimer) run(ctx context.Context) {
	defer close(c.claimed)
	for c.waitAllHealthy(ctx) == nil {
		b, ok := c.claim(ctx, event.Ask{Rows: c.config.BatchSize, Bytes: c.batchBytes()})
		if !ok {
			continue
		}
		c.detectMissingNotify(b)
		taken := len(b.Events)
		c.dispatch(ctx, b, false)
		if b.SuspectsWait {
			taken += c.claimPoison(ctx)
		}
		full := len(b.Events) >= c.config.BatchSize
		if !full && c.waitForRows(ctx, taken > 0) != nil {
			return
		}
	}
}

// claimPoison claims suspected poison events and returns their number. Nothing else may be in flight with them, or
// a crash would cost unrelated events an attempt.
func (c *claimer) claimPoison(ctx context.Context) int {
	if time.Now().Before(c.nextPoisonClaim) || c.inFlight.waitEmpty(ctx) != nil || !c.allHealthy() {
		return 0
	}
	b, ok := c.claim(ctx, event.Ask{
		Rows: c.config.BatchSize, Bytes: c.batchBytes(), Suspects: true, MaxAttempts: c.config.Retry.MaxAttempts,
	})
	if ok && len(b.Events)+b.Abandoned > 0 {
		c.poisonBackoff = 0
	} else {
		c.poisonBackoff = min(max(2*c.poisonBackoff, minPoisonBackoff), maxPoisonBackoff)
		c.nextPoisonClaim = time.Now().Add(c.poisonBackoff)
	}
	c.dispatch(ctx, b, true)
	_ = c.inFlight.waitEmpty(ctx) // The claim loop notices the end of ctx.
	return len(b.Events)
}

// batchBytes divides MaxBytes between one batch per worker and one that waits in the claimer.
func (c *claimer) batchBytes() int64 {
	return c.config.MaxBytes / int64(len(c.config.Publishers)+1)
}

// waitForRows sleeps until the next poll or notification, but at least minIdleWait, so that commits are batched.
func (c *claimer) waitForRows(ctx context.Context, active bool) error {
	c.waitTimedOut = false
	c.idle = min(max(2*c.idle, minIdleWait), c.maxIdle())
	if active {
		c.idle = minIdleWait
	}
	if err := Sleep(ctx, minIdleWait); err != nil || c.idle == minIdleWait {
		return err
	}
	timer := time.NewTimer(Jittered(c.idle - minIdleWait))
	defer timer.Stop()
	select {
	case <-timer.C:
		c.waitTimedOut = c.idle >= maxIdleWait
	case <-c.config.Notifications: // nil without LISTEN
		c.idle = 0
		c.notified()
	case <-ctx.Done():
	}
	return ctx.Err()
}

func (c *claimer) maxIdle() time.Duration {
	if c.isListening() && !c.notifyMissing {
		return notifiedIdleWait
	}
	return maxIdleWait
}

func (c *claimer) isListening() bool { return c.config.Listening != nil && c.config.Listening() }

// maxMissedNotifies is above 1 because a claim can outrun the notification, and rows can be scheduled for later.
const maxMissedNotifies = 3

// detectMissingNotify notices a missing trigger. The listener cannot: its own heartbeat still arrives.
func (c *claimer) detectMissingNotify(b event.Batch) {
	isNew := func(e event.Event) bool { return e.Attempts <= 1 }
	if !c.waitTimedOut || !c.isListening() || len(c.config.Notifications) > 0 || b.Reclaimed > 0 || !slices.ContainsFunc(b.Events, isNew) {
		return
	}
	if c.missedNotifies++; c.missedNotifies == maxMissedNotifies {
		c.notifyMissing = true
		c.events.Announced(false)
	}
}

func (c *claimer) notified() {
	c.missedNotifies = 0
	c.events.Hinted()
	if c.notifyMissing {
		c.notifyMissing = false
		c.events.Announced(true)
	}
}

func (c *claimer) waitAllHealthy(ctx context.Context) error {
	for {
		for _, b := range []*breaker{c.database, c.table, c.broker} {
			if err := b.waitHealthy(ctx); err != nil {
				return err
			}
		}
		if c.allHealthy() {
			return nil
		}
	}
}

func (c *claimer) allHealthy() bool {
	return c.database.isHealthy() && c.table.isHealthy() && c.broker.isHealthy()
}

// claim is not cancelled by a shutdown, because it may already have committed.
func (c *claimer) claim(ctx context.Context, request event.Ask) (event.Batch, bool) {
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
	c.table.recordSuccess()
	c.claimedOnce.Store(true)
	c.events.Claimed(b, time.Since(begin))
	return b, true
}

// dispatch passes b to the next free worker, or releases it if ctx ends first.
func (c *claimer) dispatch(ctx context.Context, b event.Batch, poison bool) {
	if len(b.Events) == 0 {
		return
	}
	leased := c.startRenewal(ctx, b, poison)
	if ctx.Err() == nil {
		select {
		case c.claimed <- leased:
			return
		case <-ctx.Done():
		}
	}
	c.releaseBatch(leased)
}
