package shards

import (
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// recordRefused schedules retries, or marks events as FAILED.
func (c *connection) recordRefused(ctx context.Context, claim *claim, action event.Action, settlements []event.Settlement) (changed int, err error) {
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
	maps.Copy(args, pgx.NamedArgs{"attempts": attempts, "uncounted": uncounted, "delays": delays, "reasons": reasons, "failed": action == event.Fail})
	tx := c.begin()
	tx.queueExec("settle_refused", args, &changed)
	if err := tx.commit(ctx); err != nil {
		return 0, err
	}
	c.retries.hasDelayed.Store(true) // No claim may follow before the retries are due.
	// If the statement has missed a row, none counts as recorded: the next scan starts low enough to find it.
	setRecorded(some, changed == len(some))
	return changed, nil
}

// retrySearch is the state of findRetries.
type retrySearch struct {
	// hasDelayed is from the last claim or settle.
	hasDelayed atomic.Bool
	// lastKey is where the search for unblocked keys goes on; nil: at the first key.
	lastKey atomic.Pointer[int64]
	// hasTooManyKeys is set while the survey cannot list the keys of delayed rows.
	hasTooManyKeys atomic.Bool
	// scanningDue lets a scan of retries start where the previous one has ended.
	scanningDue sync.Mutex
}

// keysPerSearch takes about two milliseconds.
const keysPerSearch = 200

// findRetries tells the planner which shards have due rows. It also visits some keys with delayed rows, in turn: the user may
// have deleted the event that blocked them.
func (s *Store) findRetries(ctx context.Context, session *session) error {
	if !session.retries.hasDelayed.Load() {
		return nil
	}
	// Among dead rows every claim sets the flag without looking, and none clears it. It is cleared here,
	// so that an idle relay does not look for retries at every tick.
	if s.deadDelayedRows.exist() {
		session.retries.hasDelayed.Store(false)
	}
	return s.withConnection(ctx, session, func(ctx context.Context, c *connection) error {
		keys, err := c.nextDelayedKeys(ctx)
		if err != nil {
			return err
		}
		defer c.owner.Hold()()
		shards, tx, unblocking := c.owner.Shards(), c.begin(), c.planner.beginUnblocking(keys)
		var unblocked []int64
		tx.queueUnblock(unblocking, &unblocked)
		found, err := c.findDueShards(ctx, tx)
		c.rescanForKeys(unblocked)
		var isDue bool
		for _, shard := range found {
			if !shards[shard.Shard].Owned {
				continue
			}
			// The previous owner may have unblocked a key whose blocking row the user has queued again.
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
		if c.planner.endUnblocking(unblocking) || isDue {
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

// findDueShards ends tx. Among dead rows it also moves the positions of retries.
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

func (c *connection) nextDelayedKeys(ctx context.Context) (keys []int64, err error) {
	after := int64(math.MinInt64)
	if last := c.retries.lastKey.Load(); last != nil {
		after = *last
	}
	isListed := c.store.deadDelayedRows.exist() && !c.retries.hasTooManyKeys.Load()
	if isListed {
		keys = c.cursor.View().BlockedKeys(after, keysPerSearch)
	} else {
		keys, err = commitWith(ctx, c.begin(), pgx.RowTo[int64], "delayed_keys", pgx.NamedArgs{"after": after, "limit": keysPerSearch})
	}
	if len(keys) == keysPerSearch {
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
