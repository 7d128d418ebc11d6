package shards

import (
	"context"
	"math"
	"time"
)

// idleClaimEvery is how often an idle relay runs a whole claim, which also checks the table and its ownership.
const idleClaimEvery = 2 * time.Second

// isStillEmpty says whether a claim can be left out: all shards are empty up to the sequence's position. That takes one
// statement instead of five, and no lookup per shard.
func (c *connection) isStillEmpty(ctx context.Context) (bool, error) {
	position, isEmpty := c.session.emptyUpTo()
	if !isEmpty || !c.stmts.Layout.Sequence.HasPosition() {
		return false, nil
	}
	var now int64
	err := c.conn.QueryRow(ctx, c.stmts.Get("sequence_position").SQL).Scan(&now)
	return now == position, err
}

func (s *session) emptyUpTo() (position int64, isEmpty bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	position = s.watermark.highest
	needsClaim := func(shard *shard) bool {
		isDrained := shard.scanFrom >= position && shard.lastStop == math.MaxInt64 && time.Since(shard.queuedRowCrashes.triedAt) < idleClaimEvery
		return shard.owned && (!isDrained || shard.retriesDue)
	}
	ownsAny := len(s.shardsWhere((*shard).isUsable)) > 0
	return position, ownsAny && len(s.watermark.longWriters) == 0 && len(s.shardsWhere(needsClaim)) == 0
}
