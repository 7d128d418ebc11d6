package pipeline

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/relayfleet/relayfleet/relay/job"
)

// RateLimit is a token bucket that all relays of a fleet share. A token allows one event.
type RateLimit interface {
	// Take returns about as many tokens as wanted, or fewer if the bucket runs empty. It does not wait for tokens.
	Take(ctx context.Context, wanted int) (int, error)
	// Smallest is the most tokens that Take returns if one is wanted.
	Smallest() int
}

const (
	// takeEvery is the mean wait at an empty bucket.
	takeEvery = 100 * time.Millisecond
	// tokensLast keeps relays from saving tokens for a burst.
	tokensLast = 500 * time.Millisecond
)

// tokens are what the claimer has taken from the fleet's bucket.
type tokens struct {
	left      int
	expiresAt time.Time
	// demand is how many rows a backlog would fill, or 0 without one. A relay that took more would delay the others.
	demand int
	// nextTake is in the future after the bucket has run empty.
	nextTake time.Time
}

// expire keeps a reserve, so that the next event need not wait for a Take.
func (t *tokens) expire(reserve int) {
	if time.Now().After(t.expiresAt) {
		t.left = min(t.left, reserve)
	}
}

func (t *tokens) wanted() int { return max(1, t.demand-t.left) }

// needsTake also tops up under a backlog: with a slow broker, batches are rare and must be large.
func (t *tokens) needsTake() bool {
	return t.left == 0 || t.left < t.demand && time.Now().After(t.nextTake)
}

func (t *tokens) add(taken int) {
	if taken < t.wanted() { // A random wait gives each relay the same chance of the next tokens.
		t.nextTake = time.Now().Add(takeEvery/2 + rand.N(takeEvery)) //nolint:gosec // Jitter needs no secrecy.
	}
	if now := time.Now(); t.left == 0 || now.After(t.expiresAt) {
		t.expiresAt = now.Add(tokensLast)
	}
	t.left += taken
}

// allowedRows waits until the rate limit allows a claim, and returns how many rows it may take. It returns 0 after a stop
// or a failure. No batch waits with it, so no lease runs out.
func (c *claimer) allowedRows(ctx context.Context) int {
	limit := c.config.RateLimit
	if limit == nil {
		return c.config.BatchSize
	}
	if _, err := c.markBlocked(ctx); err != nil {
		return 0
	}
	c.tokens.expire(limit.Smallest())
	for needed := c.tokens.needsTake(); needed; needed = c.tokens.left == 0 {
		if c.waitForTokens(ctx) != nil || !c.allHealthy() {
			return 0
		}
		if err := c.takeTokens(ctx); err != nil {
			c.storeFailed(err)
			return 0
		}
	}
	return min(c.tokens.left, c.config.BatchSize)
}

// markBlocked passes blocked rows a whole batch at a time. They cost no token, and a claim that has few tokens would pass as
// few of them, while the other keys of their shard wait. A RowStore writes nothing to blocked rows, and finds other keys by itself.
func (c *claimer) markBlocked(ctx context.Context) (worked bool, err error) {
	store, ok := c.config.Store.(ShardStore)
	if !ok {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), claimTimeout)
	defer cancel()
	c.claiming.begin(time.Now().Add(claimTimeout))
	defer c.claiming.end()
	if worked, err = store.MarkBlocked(ctx, c.config.BatchSize); err != nil {
		c.storeFailed(err)
	}
	return worked, err
}

// spendTokens follows each claim. An empty one says nothing about the backlog while a batch may block its key. Half a batch
// counts as a backlog, because blocked rows take places in a claim, and keys that are unblocked share it in whole numbers.
func (c *claimer) spendTokens(claimed, allowed int) {
	t := &c.tokens
	t.left = max(0, t.left-claimed)
	switch {
	case 2*claimed >= allowed:
		t.demand = min(max(t.demand, 2*claimed), c.config.BatchSize)
	case claimed > 0 || c.inFlight.endedSignal(1) == nil:
		t.demand = 0
	}
}

// waitForTokens uses the time for blocked rows.
func (c *claimer) waitForTokens(ctx context.Context) error {
	wait := time.Until(c.tokens.nextTake)
	if wait > 0 {
		c.observe(RateLimited{Waited: wait})
	}
	for worked := true; worked && ctx.Err() == nil && time.Now().Before(c.tokens.nextTake); {
		var err error
		if worked, err = c.markBlocked(ctx); err != nil {
			return err
		}
	}
	return job.Sleep(ctx, time.Until(c.tokens.nextTake))
}

func (c *claimer) takeTokens(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), claimTimeout)
	defer cancel()
	taken, err := c.config.RateLimit.Take(ctx, c.tokens.wanted())
	if err != nil {
		return err
	}
	c.tokens.add(taken)
	if store, ok := c.config.Store.(ShardStore); ok && c.tokens.left == 0 {
		return store.KeepShards(ctx)
	}
	return nil
}
