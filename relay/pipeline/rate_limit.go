package pipeline

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/relayfleet/relayfleet/relay/job"
)

// RateLimit is a token bucket that all relays of a fleet share. A token allows one event.
type RateLimit interface {
	// Take returns about as many tokens as wanted, or fewer if the bucket runs empty. It does not wait
	// for tokens.
	Take(ctx context.Context, wanted int) (int, error)
	// Smallest returns the size of the smallest portion in which the bucket hands out tokens. Take may
	// return that many when only one is wanted.
	Smallest() int
}

const (
	// takeEvery is the mean wait before the next Take after the bucket has run empty.
	takeEvery = 100 * time.Millisecond
	// tokensLast is how long tokens stay valid once they are taken, so that a relay cannot save them
	// up for a burst.
	tokensLast = 500 * time.Millisecond
)

// tokens are what the claimer has taken from the fleet's bucket.
type tokens struct {
	left      int
	expiresAt time.Time
	// demand estimates how many rows the next claim could find. It is 0 without a backlog. The relay
	// takes no more tokens than it can use, because the other relays would have to wait for them.
	demand int
	// nextTake is the earliest time for the next Take. It lies in the future only after the bucket has
	// run empty.
	nextTake time.Time
}

// expire drops the tokens that are no longer valid, except for a small reserve, so that the next
// event need not wait for a Take.
func (t *tokens) expire(reserve int) {
	if time.Now().After(t.expiresAt) {
		t.left = min(t.left, reserve)
	}
}

func (t *tokens) wanted() int { return max(1, t.demand-t.left) }

// needsTake is true if no token is left. Under a backlog it is also true if the tokens would not
// fill the next batch: with a slow broker, batches are rare and must be large to reach the allowed
// rate.
func (t *tokens) needsTake() bool {
	return t.left == 0 || (t.left < t.demand && time.Now().After(t.nextTake))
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

// allowedRows waits until the rate limit allows a claim, and returns how many rows it may take. It
// returns 0 after a stop or a failure. The wait comes before the claim, so it uses up no lease.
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

// markBlocked lets a ShardStore mark up to a full batch of rows that are blocked by an earlier
// event of their key. That costs no token. Claims mark such rows too, but a claim with few tokens
// reads only a few rows, and the other keys of the shard would wait behind the rest. A RowStore
// needs no such step: it writes nothing to blocked rows, and finds other keys by itself.
func (c *claimer) markBlocked(ctx context.Context) (worked bool, err error) {
	store, ok := c.config.Store.(ShardStore)
	if !ok {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), claimTimeout)
	defer cancel()
	c.claiming.begin(time.Now().Add(claimTimeout))
	defer c.claiming.end()
	worked, err = store.MarkBlocked(ctx, c.config.BatchSize)
	if err != nil {
		c.storeFailed(err)
	}
	return worked, err
}

// spendTokens deducts the tokens of a claim and updates the demand.
//
// A claim that fills half of its allowed rows already counts as a backlog. Claims are often not
// full even then, because blocked rows take up places, and unblocked keys get equal shares that are
// rounded to whole rows. An empty claim ends the backlog only if no batch is in flight, because
// such a batch may be blocking the keys that have rows.
func (c *claimer) spendTokens(claimed, allowed int) {
	t := &c.tokens
	t.left = max(0, t.left-claimed)
	switch {
	case 2*claimed >= allowed:
		t.demand = min(max(t.demand, 2*claimed), c.config.BatchSize)
	case claimed > 0 || !c.inFlight.hasAtLeast(1):
		t.demand = 0
	}
}

// waitForTokens waits until nextTake, and marks blocked rows in the meantime.
func (c *claimer) waitForTokens(ctx context.Context) error {
	wait := time.Until(c.tokens.nextTake)
	if wait > 0 {
		c.observe(RateLimited{Waited: wait})
	}
	for worked := true; worked && ctx.Err() == nil && time.Now().Before(c.tokens.nextTake); {
		var err error
		worked, err = c.markBlocked(ctx)
		if err != nil {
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
