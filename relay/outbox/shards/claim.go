package shards

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// claimState is the result of claim_state.sql.
type claimState struct {
	Now                   time.Time
	ReadOnly              bool
	HasDelayed, HasHalted bool
	SequencePosition      *int64
	OpenWriters           []uint32
}

// Claim returns the next events of the relay's shards, those of each key in order. Their shards stay reserved until
// Finish. An empty batch with More set asks for another claim at once.
func (s *Store) Claim(ctx context.Context, request event.ClaimRequest) (batch event.Batch, err error) {
	if request.Rows < 1 {
		return batch, fmt.Errorf("claim: %d rows are not a positive number", request.Rows)
	}
	session, err := s.join(ctx)
	if err != nil {
		return batch, s.HandleError("take shards", err)
	}
	err = s.WithCheckedTable(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		batch, err = (&connection{s, session, conn, stmts}).claimPastEmptyShards(ctx, request)
		return err
	})
	if errors.Is(err, errRescan) {
		return event.Batch{More: true}, nil
	}
	return batch, s.HandleError("claim", err)
}

// join returns a session that has its share of the free shards and most of its lease.
func (s *Store) join(ctx context.Context) (*session, error) {
	session, err := s.connect(ctx)
	if err != nil {
		return nil, err
	}
	session.mu.Lock()
	session.claimedAt = time.Now()
	session.mu.Unlock()
	if session.isMember.Load() && s.hasFreshLease(session) {
		return session, nil
	}
	return session, s.balance(ctx, session)
}

func (s *Store) hasFreshLease(session *session) bool {
	return session.leaseLeft(time.Now(), s.config.Lease) > s.config.Lease*3/4
}

func (c *connection) claim(ctx context.Context, request event.ClaimRequest) (event.Batch, error) {
	if err := cmp.Or(c.store.MayClaim(c.stmts), c.session.checkPendingRemoval()); err != nil {
		return event.Batch{}, err
	}
	if err := c.readCrashes(ctx, request.Rows); err != nil {
		return event.Batch{}, err
	}
	if request.Idle {
		if empty, err := c.isStillEmpty(ctx); empty || err != nil {
			return event.Batch{}, err
		}
	}
	c.session.mu.Lock()
	claim := c.session.plan(request, nil)
	c.session.mu.Unlock()
	tx := c.begin()
	tx.addClaimStatements(claim)
	if err := tx.commit(ctx); err != nil {
		c.abandon(ctx, claim, err)
		return event.Batch{}, err
	}
	return c.buildBatch(ctx, claim)
}

func (tx *transaction) addClaimStatements(c *claim) {
	c.stmts = tx.stmts
	tx.store.QueueOwnershipCheck(&tx.batch)
	var ids, firsts, lasts []int64
	for _, scan := range c.scans {
		ids, firsts, lasts = append(ids, scan.shard.id), append(firsts, scan.first), append(lasts, scan.last)
	}
	args := pgx.NamedArgs{
		"shards": ids, "firsts": firsts, "lasts": lasts, "limit": c.limit, "max_bytes": c.inlineBytes(), "pending_removal": c.pendingRemoval,
		"long_writers": slices.Collect(maps.Keys(c.watermark.longWriters)),
	}
	name := "claim"
	if c.isRetry {
		name = "claim_retries"
		if tx.store.config.Order.ByKey {
			tx.queueExec("block_retries", args, &c.blocked)
		}
	} else if c.needsCrashMarker {
		name = "claim_ids"
	}
	tx.queue(name, args).Query(func(result pgx.Rows) error { return c.collect(result, &tx.store.config.Mapping) })
	tx.queue("claim_state", args).Query(func(result pgx.Rows) (err error) {
		c.state, err = pgx.CollectOneRow(result, pgx.RowToStructByName[claimState])
		if c.state.ReadOnly {
			return pgconn.ErrReadOnlyConnection
		}
		return err
	})
}

// buildBatch turns the listed rows into a batch.
func (c *connection) buildBatch(ctx context.Context, claim *claim) (event.Batch, error) {
	isFull := len(claim.rows) == claim.limit
	if isFull {
		claim.endAtLastRow()
	}
	var batch event.Batch
	for _, step := range []func() error{
		func() error { return c.checkPositions(ctx, claim) },
		func() error { return c.markBlocked(ctx, claim) },
		func() error { claim.limitBytes(); return nil },
		func() error { return c.failPoison(ctx, claim, &batch.PoisonFailed) },
		func() error { return c.writeCrashMarker(ctx, claim) },
		func() error { return c.read(ctx, claim) },
	} {
		if err := step(); err != nil {
			c.abandon(ctx, claim, err)
			return event.Batch{}, err
		}
	}
	// A full claim that sends, blocks and fails nothing has only locked rows. With More set, the claimer would spin.
	isStuck := isFull && len(claim.rows)+claim.blocked+batch.PoisonFailed == 0
	c.finishEmptyScans(ctx, claim)
	claim.fill(&batch, c.store.config.Lease)
	batch.More = (batch.More || isFull || claim.leavesShardsUnscanned) && !isStuck
	return batch, nil
}

// endAtLastRow handles a claim that has reached its limit: the shards after the last row were not scanned.
func (c *claim) endAtLastRow() {
	last := &c.rows[len(c.rows)-1]
	c.keepForNextScan(last)
	c.free(c.scans[slices.Index(c.scans, c.scanOf(last.keyHash))+1:])
}

func (c *claim) fill(b *event.Batch, lease time.Duration) {
	b.Started = time.Now()
	b.Lease = c.session.leaseLeft(b.Started, lease)
	b.Events, b.Claim, b.Isolated = c.events, c, c.isIsolated()
	c.session.mu.Lock()
	defer c.session.mu.Unlock()
	for i := range b.Events {
		e := &b.Events[i]
		e.Attempts = int(c.rows[i].attempts) + 1
		if b.Isolated {
			e.Attempts += c.scans[0].crashes.count
		}
		if !e.CreatedAt.IsZero() {
			e.Age = max(0, c.state.Now.Sub(e.CreatedAt))
		}
	}
	for _, s := range c.session.shardsWhere((*shard).isUsable) {
		b.PoisonWaiting = b.PoisonWaiting || s.hasSuspectedPoison()
		b.More = b.More || s.users == 0 && !s.hasSuspectedPoison() && (s.hasMore || s.retriesDue)
	}
}

// abandon ends a claim that has failed, and makes the next one avoid the cause.
func (c *connection) abandon(ctx context.Context, claim *claim, err error) {
	timedOut := outbox.Classify(err).Overload || errors.Is(err, context.DeadlineExceeded)
	// The server may have listed some rows before it met too many dead ones.
	scanTimedOut := timedOut && claim.state.Now.IsZero()
	isTooSlow := timedOut && len(claim.rows) == 1 && (claim.rows[0].bytes > chunkBytes || claim.isIsolated())
	isUnreadable := sqlstore.IsCausedByRow(err) && outbox.Classify(err).Code == outbox.DatabaseFailed || errors.Is(err, outbox.ErrResponseTooLarge)
	c.session.mu.Lock()
	for _, scan := range claim.scans {
		if scanTimedOut {
			scan.shard.timeouts, scan.shard.hasMore = scan.shard.timeouts+1, true
			scan.shard.turn = max(scan.shard.turn, c.session.watermark.highest) + 1 // All other shards go first.
		}
	}
	if timedOut {
		c.session.readSequenceFirst = c.session.watermark.highest == math.MinInt64 && c.stmts.Layout.Sequence.HasPosition()
		c.session.rowsFit = max(2, claim.limit/8)
	}
	claim.updateCrashes(claim.scans, isUnreadable || isTooSlow, false)
	c.session.mu.Unlock()
	_ = c.writeCrashes(ctx, claim, claim.scans, false) // The next claim of these shards writes them again.
	claim.free(claim.scans)
}
