package shards

import (
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// recordRefused schedules retries, or marks events as FAILED.
func (c *connection) recordRefused(
	ctx context.Context, claim *claim, action event.Action, settlements []event.Settlement,
) (changed int, err error) {
	if err := c.closeEntry(ctx, claim); err != nil {
		return 0, err
	}
	var (
		some             []*row
		attempts, delays []int64
		reasons          []string
		uncounted        []bool
	)
	for i, s := range settlements {
		if s.Action == action {
			some, attempts = append(some, &claim.rows[i]), append(attempts, int64(claim.events[i].Attempts))
			delays, reasons = append(delays, max(0, s.Delay.Microseconds())), append(reasons, sqlstore.PrintableASCII(s.Reason))
			uncounted = append(uncounted, s.Uncounted)
		}
	}
	args := c.rowArgs(some)
	maps.Copy(args, pgx.NamedArgs{
		"attempts":  attempts,
		"uncounted": uncounted,
		"delays":    delays,
		"reasons":   reasons,
		"failed":    action == event.Fail,
	})
	tx := c.begin()
	tx.queueExec("settle_refused", args, &changed)
	if err := tx.commit(ctx); err != nil {
		return 0, err
	}
	// Claims set this flag too, but there may be no claim before the retries are due.
	c.retries.hasDelayed.Store(true)
	// The statement does not say which rows it has missed. If it has missed any, no row counts as
	// recorded, so that the next scan starts low enough to find them.
	setRecorded(some, changed == len(some))
	if changed < len(some) {
		c.reportVanished(ctx, some, len(some))
	}
	return changed, nil
}

// retrySearch is the state of findRetries.
type retrySearch struct {
	// hasDelayed is set if the table may have delayed rows. findRetries does nothing while it is
	// unset.
	hasDelayed atomic.Bool
	// lastKey is the key after which the search for keys to unblock continues. If it is nil, the
	// search starts at the first key.
	lastKey atomic.Pointer[int64]
	// hasTooManyKeys is set while the survey cannot list the keys of delayed rows.
	hasTooManyKeys atomic.Bool
	// scanningDue serialises the scans for due retries, so that each starts at the positions that the
	// previous one has stored.
	scanningDue sync.Mutex
}

// keysPerSearch is how many keys one call of findRetries visits, which takes about two
// milliseconds.
const keysPerSearch = 200

// findRetries tells the planner which shards have due retries. Each call also visits the next few
// keys that have delayed rows, and unblocks those that nothing blocks any more, as when the user
// has deleted the blocking event.
func (s *Store) findRetries(ctx context.Context, session *session) error {
	if !session.retries.hasDelayed.Load() {
		return nil
	}
	// While the indexes hold many dead rows, every claim sets the flag without looking for delayed
	// rows, and no claim clears it. It is cleared here, so that an idle relay does not look for
	// retries at every tick.
	if s.deadDelayedRows.exist() {
		session.retries.hasDelayed.Store(false)
	}
	return s.withConnection(ctx, session, func(ctx context.Context, c *connection) error {
		start := c.retries.lastKey.Load()
		keys, err := c.nextDelayedKeys(ctx, s.unblockLimit.Of(keysPerSearch))
		if err != nil {
			return err
		}
		defer c.owner.Hold()()
		shards, tx, unblocking := c.owner.Shards(), c.begin(), c.planner.beginUnblocking(keys)
		var unblocked []int64
		tx.queueUnblock(unblocking, &unblocked)
		began := time.Now()
		found, err := c.findDueShards(ctx, tx)
		s.unblockLimit.Update(len(keys), began, err)
		if sqlstore.IsTimeout(err) && len(keys) > 1 { // The next call begins with fewer of the same keys.
			c.retries.lastKey.Store(start)
			c.retries.hasDelayed.Store(true)
		}
		c.rescanForKeys(unblocked)
		var isDue bool
		for _, shard := range found {
			if !shards[shard.Shard].Owned {
				continue
			}
			// The previous owner may have unblocked a key because the user had queued its blocking row
			// again. That row can be below this relay's position, so a newly taken shard with due retries is
			// scanned from the beginning.
			if c.planner.isFirstLookAtRetries(shard.Shard) && shard.IsDue {
				c.cursor.Rescan(shard.Shard)
			}
			if shard.HasRetry {
				c.retries.hasDelayed.Store(true)
			}
			if shard.IsDue {
				c.planner.setRetriesDue(shard.Shard, true)
				isDue = true
			}
		}
		if retriesDue := c.planner.endUnblocking(unblocking); retriesDue || isDue {
			s.signal()
		}
		return err
	})
}

// dueShard is a row of due_shards.sql.
type dueShard struct {
	Shard           int64
	HasRetry, IsDue bool
	DueFrom         pgtype.Timestamptz
}

// findDueShards appends due_shards.sql to tx, and commits. While the indexes hold many dead rows,
// it also stores the due time at which each shard's next scan for retries may start.
func (c *connection) findDueShards(ctx context.Context, tx *transaction) ([]dueShard, error) {
	c.retries.scanningDue.Lock()
	defer c.retries.scanningDue.Unlock()
	before, skip := c.viewAndSkip()
	args := pgx.NamedArgs{"due_from": dueFrom(before), "pending_removal": skip}
	found, err := commitWith(ctx, tx, pgx.RowToStructByName[dueShard], "due_shards", args)
	for i := range found {
		shard := &found[i]
		shard.Shard = shardOf(shard.Shard)
		if c.store.deadDelayedRows.exist() {
			c.cursor.SetDueFrom(before, shard.Shard, shard.DueFrom.Time)
		}
	}
	return found, err
}

func (c *connection) nextDelayedKeys(ctx context.Context, limit int) (keys []int64, err error) {
	after := int64(math.MinInt64)
	if last := c.retries.lastKey.Load(); last != nil {
		after = *last
	}
	isListed := c.store.deadDelayedRows.exist() && !c.retries.hasTooManyKeys.Load()
	if isListed {
		keys = c.cursor.View().BlockedKeys(after, limit)
	} else {
		keys, err = commitWith(ctx, c.begin(), pgx.RowTo[int64], "delayed_keys", pgx.NamedArgs{"after": after, "limit": limit})
	}
	if len(keys) == limit {
		c.retries.lastKey.Store(new(slices.Max(keys)))
		c.retries.hasDelayed.Store(true)
	} else if err == nil {
		c.retries.lastKey.Store(nil)
		if !isListed { // All keys are visited, so the next survey may count them again.
			c.retries.hasTooManyKeys.Store(false)
		}
	}
	return keys, err
}
