package shards

import (
	"context"
	"math"
	"slices"

	"github.com/jackc/pgx/v5"
)

// markBlocked marks the rows that must wait for an earlier event of their key, and drops them from the batch (guarantee I6).
func (c *connection) markBlocked(ctx context.Context, claim *claim) error {
	mayBlock := c.store.config.Order.ByKey && (claim.state.HasDelayed || claim.state.HasHalted)
	if !mayBlock || claim.isRetry || len(claim.rows) == 0 {
		return nil
	}
	isBlocked, err := c.findBlocked(ctx, claim)
	if err != nil {
		return err
	}
	blocked := rowsWhere(claim.rows, func(i int) bool { return isBlocked(&claim.rows[i]) })
	if len(blocked) == 0 {
		return nil
	}
	moved, err := commitWith(ctx, c.begin(), byOrdinal(blocked), "block", c.rowArgs(blocked))
	for _, r := range moved {
		r.recorded = true
	}
	claim.blocked += len(moved)
	claim.remove(isBlocked)
	if rejectsWrite(err) { // Rows that reject the update stay queued, like locked ones.
		return nil
	}
	return err
}

func (c *connection) findBlocked(ctx context.Context, claim *claim) (isBlocked func(*row) bool, err error) {
	type blocker struct{ KeyHash, Number int64 }
	args := pgx.NamedArgs{"keys": claim.keys()}
	found, err := commitWith(ctx, c.begin(), pgx.RowToStructByName[blocker], "blocked_keys", args)
	first := make(map[int64]int64, len(found))
	for _, b := range found {
		first[b.KeyHash] = b.Number
	}
	return func(r *row) bool {
		number, has := first[r.keyHash]
		return has && number <= r.number
	}, err
}

func (c *claim) keys() []int64 {
	keys := make([]int64, len(c.rows))
	for i := range c.rows {
		keys[i] = c.rows[i].keyHash
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// keysPerSearch takes about two milliseconds.
const keysPerSearch = 200

// findRetries marks the shards that have due rows. It also visits some keys with delayed rows, in turn: the user may
// have deleted the event that blocked them.
func (c *connection) findRetries(ctx context.Context) error {
	s := c.session
	s.mu.Lock()
	hasDelayed, after := s.hasDelayed, s.nextKey
	s.mu.Unlock()
	if !hasDelayed {
		return nil
	}
	keys, err := commitWith(ctx, c.begin(), pgx.RowTo[int64], "delayed_keys", pgx.NamedArgs{"after": after, "limit": keysPerSearch})
	if err != nil {
		return err
	}
	s.maintaining.Lock()
	defer s.maintaining.Unlock()
	tx := c.begin()
	var unblocked int
	tx.queueExec("unblock", pgx.NamedArgs{"keys": s.visitKeys(keys)}, &unblocked)
	due, err := commitWith(ctx, tx, pgx.RowTo[int64], "due_shards", nil)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range due {
		if shard := &s.shards[shardOf(id)]; shard.owned {
			if unblocked > 0 { // The user may have queued the blocking row again by clearing its columns.
				shard.rewind(math.MinInt64)
			}
			shard.retriesDue = true
			c.store.signal()
		}
	}
	return err
}

// visitKeys moves the search past keys and returns those of the relay's own shards.
func (s *session) visitKeys(keys []int64) []int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nextKey = math.MinInt64
	if len(keys) == keysPerSearch {
		s.nextKey = slices.Max(keys)
	}
	return slices.DeleteFunc(keys, func(key int64) bool { return !s.shards[shardOf(key)].owned })
}

func (s *session) needsMaintenance() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.isMember.Load() && (s.hasDelayed || len(s.pendingRemoval) > 0 || s.watermark.highest > s.watermark.value)
}
