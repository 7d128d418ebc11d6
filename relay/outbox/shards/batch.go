package shards

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// This file has the path of a healthy batch: Claim, Settle and Finish, or SettleAndClaim in place
// of all three. The steps that only a batch with a problem needs are called conditionally from
// here, and are defined in other files.

// Claim returns the next events of the relay's shards, those of each key in order. Their shards
// stay reserved until Finish. An empty batch with More set asks for another claim at once.
func (s *Store) Claim(ctx context.Context, request event.ClaimRequest) (batch event.Batch, err error) {
	if request.Rows < 1 {
		return batch, fmt.Errorf("claim: %d rows are not a positive number", request.Rows)
	}
	session, err := s.join(ctx)
	if err != nil {
		return batch, s.HandleError("take shards", err)
	}
	err = s.WithCheckedTable(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) (err error) {
		c := &connection{session, s, conn, stmts}
		if request.SuspectedPoison {
			batch, err = c.claimSuspected(ctx, request)
		} else {
			batch, err = c.claim(ctx, request)
		}
		return err
	})
	if errors.Is(err, errRescan) {
		return event.Batch{More: true}, nil
	}
	return batch, s.HandleError("claim", err)
}

func (c *connection) claim(ctx context.Context, request event.ClaimRequest) (event.Batch, error) {
	if err := cmp.Or(c.store.MayClaim(c.stmts), c.confirmPending(ctx), c.planner.checkPendingRemoval()); err != nil {
		return event.Batch{}, err
	}
	if taken := c.planner.withUnknownCrashes(); len(taken) > 0 {
		if err := c.readCrashes(ctx, taken, request.Rows); err != nil {
			return event.Batch{}, err
		}
	}
	if repeat, err := c.followJournal(ctx, request); repeat.More || err != nil {
		return repeat, err
	}
	return c.claimPlanned(ctx, c.planner.plan(request))
}

func (c *connection) claimPlanned(ctx context.Context, plan plan) (event.Batch, error) {
	claim := &claim{plan: plan, session: c.session}
	if err := c.restateRecords(ctx, claim); err != nil {
		claim.free(claim.scans)
		return event.Batch{}, err
	}
	if err := c.begin().commitClaim(ctx, claim); err != nil {
		return event.Batch{}, c.abandon(ctx, claim, err)
	}
	return c.buildBatch(ctx, claim)
}

// commitClaim adds the statements that list the rows of a claim and then read the state of the
// table, and commits.
func (tx *transaction) commitClaim(ctx context.Context, c *claim) error {
	c.stmts = tx.stmts
	tx.store.QueueOwnershipCheck(&tx.batch)
	name, args := "claim", c.listArgs()
	if c.isRetry {
		name = "claim_retries"
		maps.Copy(args, retryArgs(c.view, c.shards()))
		if tx.store.config.Order.ByKey {
			tx.queueExec("block_retries", args, &c.blocked)
		}
	} else if c.needsCrashEntry {
		name = "claim_ids"
	}
	tx.queue(name, args).Query(func(result pgx.Rows) error {
		return c.collect(result, &tx.store.config.Mapping, tx.store.ColumnTypes())
	})
	state := pgx.NamedArgs{
		"long_writers": c.view.LongWriters(), "has_dead_rows": tx.store.deadDelayedRows.exist(), "expected": tx.stmts.Version(),
	}
	tx.queue("claim_state", state).Query(func(result pgx.Rows) (err error) {
		c.table, err = pgx.CollectOneRow(result, pgx.RowToStructByName[tableState])
		c.tableReadAt = time.Now()
		c.isListed = err == nil
		if c.table.ReadOnly {
			return pgconn.ErrReadOnlyConnection
		}
		return sqlstore.VersionError(err)
	})
	tx.queueWriters(c.view, &c.writers)
	return tx.store.CommitChecked(ctx, tx.conn, &tx.batch, tx.stmts)
}

func (c *claim) listArgs() pgx.NamedArgs {
	var ids, firsts, lasts []int64
	for _, scan := range c.scans {
		first, last := c.view.Range(scan.shard)
		ids, firsts, lasts = append(ids, scan.shard), append(firsts, first), append(lasts, last)
	}
	return pgx.NamedArgs{
		"shards": ids, "firsts": firsts, "lasts": lasts, "limit": c.limit, "max_bytes": c.inlineBytes(), "pending_removal": c.skip,
	}
}

// buildBatch turns the listed rows into a batch.
func (c *connection) buildBatch(ctx context.Context, claim *claim) (event.Batch, error) {
	isFull := len(claim.rows) == claim.limit
	if isFull { // The shards after the last row were not scanned.
		last := &claim.rows[len(claim.rows)-1]
		claim.keepForNextScan(last)
		unscanned := claim.scansAfter(last)
		c.planner.keepTurn(&claim.plan, unscanned)
		claim.free(unscanned)
	}
	if err := c.prepareRows(ctx, claim); err != nil {
		return event.Batch{}, c.abandon(ctx, claim, err)
	}
	c.planner.noteRowsLeft(&claim.plan, len(claim.rows)+claim.blocked > 0)
	if _, empty := claim.splitScans(); len(empty) > 0 {
		claim.endScans(empty, false)
		if claim.needsCrashEntry {
			_ = c.writeCrashes(ctx, claim, empty, false) // The next claim of these shards writes them again.
		}
		claim.free(empty)
	}
	c.beginEntry(claim)
	batch := claim.batch(c.store.config.Order)
	// If a full claim has neither sent, blocked nor failed any row, all its rows were locked by other
	// transactions. The next claim would list the same rows, so More must not be set, or the claimer
	// would spin.
	isStuck := isFull && len(claim.rows)+claim.blocked+len(claim.poisonFailed) == 0
	mayHaveRowsLeft := batch.More || isFull || claim.leavesShardsUnscanned
	batch.More = mayHaveRowsLeft && !isStuck
	c.load.claimed(time.Now(), len(claim.rows)+claim.blocked, c.planner.shardsWithRowsLeft(), c.cursor.View().Highest())
	return batch, nil
}

// prepareRows drops the listed rows that must not be sent yet, and reads the content that the
// remaining rows still lack.
func (c *connection) prepareRows(ctx context.Context, claim *claim) error {
	if err := c.checkPositions(ctx, claim); err != nil {
		return err
	}
	if c.store.config.Order.ByKey && (claim.table.HasDelayed || claim.table.HasHalted) {
		if err := c.markBlocked(ctx, claim); err != nil {
			return err
		}
	}
	if claim.onlyBlocks {
		claim.remove(func(*row) bool { return true })
		return nil
	}
	claim.limitBytes()
	if claim.needsCrashEntry {
		if err := c.enterInCrashTable(ctx, claim); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(claim.rows, func(r row) bool { return !r.hasContent }) {
		return c.read(ctx, claim)
	}
	return nil
}

// errRescan means that a claim must be discarded and tried again, because its scans may have
// started above some rows, or because it could not read all of its rows.
var errRescan = errors.New("rows may have appeared below the scan position")

// checkPositions returns an error if the claim's scans may have missed a row that must be published
// before the listed ones. That is possible after a long-running writer has ended, or after the
// sequence has been set back.
func (c *connection) checkPositions(ctx context.Context, claim *claim) error {
	if c.cursor.RewindForEndedWriters(claim.view, claim.table.OpenWriters, claim.writers) {
		return errRescan
	}
	highest := cursor.Start
	for i := range claim.rows {
		r := &claim.rows[i]
		highest = max(highest, r.number)
		if claim.isRetry && claim.view.Hides(r.keyHash, r.number) {
			// It was republished, or inserted by hand.
			c.cursor.ForgetDelayed()
		}
	}
	if position := claim.table.SequencePosition; position != nil {
		var err error
		if *position < claim.view.Highest() { // The sequence has been set back.
			err = errRescan
		} else if claim.view.IsFresh() || highest > *position || c.nextComparison.resetIfExpired(maxComparisonWait) {
			err = c.compareSequence(ctx)
		}
		if err != nil {
			c.cursor.Forget()
			return err
		}
		claim.sawLastDrawn = highest == *position
		if !claim.isRetry && len(claim.rows) < claim.limit && highest <= *position {
			c.cursor.NoteListed(claim.view, claim.shards(), claim.numbers)
		}
		highest = *position
	}
	c.retries.hasDelayed.Store(claim.table.HasDelayed)
	if !c.cursor.Accept(claim.view, highest) {
		return errRescan
	}
	return nil
}

// Settle records one settlement per event. It runs one transaction for each action that occurs:
// Sent first, then Retry, then Fail. After an error the counts cover the finished actions, and the
// call is safe to repeat.
func (s *Store) Settle(ctx context.Context, b event.Batch, settlements []event.Settlement) (counts event.RowCounts, err error) {
	claim, err := claimOf(b)
	if err != nil || len(settlements) != len(b.Events) {
		return counts, fmt.Errorf("settle: %w", errForeignBatch)
	}
	if claim.entry.IsRepeat() {
		return countRepeated(settlements), nil
	}
	settlements = claim.withoutOpenEvents(settlements)
	for _, action := range []event.Action{event.Sent, event.Retry, event.Fail} {
		some := rowsWhere(claim.rows, func(i int) bool { return settlements[i].Action == action })
		if len(some) == 0 {
			continue
		}
		for _, r := range some {
			r.published = action == event.Sent
		}
		var changed int
		err := s.withConnection(ctx, claim.session, func(ctx context.Context, c *connection) (err error) {
			if action == event.Sent {
				changed, err = c.recordSent(ctx, claim, some)
			} else {
				changed, err = c.recordRefused(ctx, claim, action, settlements)
			}
			return err
		})
		switch {
		case isStale(err):
			counts.Stale += len(some)
		case err != nil:
			return counts, s.HandleError("settle", err)
		default:
			counts = counts.Add(countsOf(action, changed, len(some)))
		}
	}
	return counts, nil
}

func countsOf(action event.Action, changed, all int) event.RowCounts {
	counts := event.RowCounts{AlreadyRecorded: all - changed}
	switch action {
	case event.Retry:
		counts.Retried = changed
	case event.Fail:
		counts.Failed = changed
	default:
		counts.Sent = changed
	}
	return counts
}

// recordSent deletes or marks published rows. Rows that are locked count as sent: removePending
// removes them.
func (c *connection) recordSent(ctx context.Context, claim *claim, some []*row) (sent int, err error) {
	removable := c.removable(claim, some)
	if c.canSettleByCTID(claim) {
		done, err := c.settleByCTID(ctx, claim, removable, nil)
		if _, isServerError := errors.AsType[*pgconn.PgError](err); done || (err != nil && !isServerError) {
			return len(some), err
		}
		if sqlstore.IsTimeout(err) { // The same rows would time out again, so the caller must split them.
			return 0, cmp.Or(c.closeEntry(ctx, claim), err)
		}
	}
	if err := c.closeEntry(ctx, claim); err != nil {
		return 0, err
	}
	c.stmts = c.stmts.ForRowsOf(claim.stmts)
	sent, err = c.settleByPrimaryKey(ctx, removable)
	if err != nil {
		return 0, err
	}
	sent = min(sent+len(some)-len(removable)+claim.settledBeforeFallback, len(some))
	claim.settledBeforeFallback = 0
	return sent, nil
}

// canSettleByCTID says whether the claimed rows may be found by their physical address, the ctid.
// That is not so on a partitioned table, where each address would be tried in every partition. Nor
// is it if the table has changed since the claim, because a rewrite can move another row with the
// same xmin to a claimed address.
func (c *connection) canSettleByCTID(claim *claim) bool {
	return claim.stmts == c.stmts && c.allowsCTID(&c.store.config.Mapping, c.stmts)
}

func (s *session) allowsCTID(m *outbox.Mapping, stmts *sqlstore.Statements) bool {
	return stmts.Layout.Columns[m.ID].Unpartitioned && m.PartitionKey == "" && s.ctidPause.hasExpired()
}

const (
	// shortLockTimeout applies to settle_sent.sql, which cannot skip a locked row.
	shortLockTimeout = "50ms"
	// byPrimaryKeyPeriod is how long settles go by primary key after settle_sent.sql has missed rows.
	byPrimaryKeyPeriod = 5 * time.Second
)

// settleByCTID runs settle_sent.sql, followed by the claim next if that is not nil.
func (c *connection) settleByCTID(ctx context.Context, claim *claim, some []*row, next *claim) (done bool, err error) {
	var changed int
	tx := c.beginWithLockTimeout(new(shortLockTimeout))
	markClosed := tx.queueClose(claim)
	tx.queueExec("settle_sent", ctidArgs(some), &changed)
	if next != nil {
		err = tx.commitClaim(ctx, next)
	} else {
		err = c.store.CommitIfSameFile(ctx, c.conn, &tx.batch, c.stmts)
	}
	c.reportSettleByCTID(ctx, some, changed, err)
	if err == nil {
		markClosed()
		if changed == len(some) {
			setRecorded(some, true)
			return true, nil
		}
		claim.settledBeforeFallback += changed
	}
	c.ctidPause.reset(byPrimaryKeyPeriod)
	return false, err
}

// Finish frees the shards of a batch. It must be called even if Settle has failed. Published rows
// that are still in the table go to pendingRemoval. Other events without a recorded outcome are
// claimed again, and have used no attempt. unacked says that a healthy broker has left some events
// unacknowledged, so the batch may hold a poison event (guarantee I10). If such an event was sent
// alone and is in no open journal entry, Finish schedules a retry, which counts as an attempt.
func (s *Store) Finish(ctx context.Context, b event.Batch, unacked bool) {
	claim, err := claimOf(b)
	if err != nil || len(claim.scans) == 0 {
		return
	}
	defer s.signalJournal(claim.session)
	if slices.ContainsFunc(claim.rows, func(r row) bool { return !r.recorded }) {
		claim.session.load.interrupted()
	}
	s.finishEntry(ctx, claim)
	if claim.entry.IsRepeat() {
		claim.free(claim.scans)
		return
	}
	if unacked && b.Isolated && len(claim.entry.OpenEvents()) == 0 {
		unacked = !s.delayUnacknowledged(ctx, b, claim)
	}
	claim.endScans(claim.scans, unacked)
	if claim.needsCrashEntry {
		s.leaveCrashTable(ctx, claim)
	}
	if claim.free(claim.scans) {
		s.signal()
	}
}

// MayDeferSettle says whether a published batch can wait for SettleAndClaim. A batch that has left
// rows in its shards cannot, because no notification announces those rows.
func (s *Store) MayDeferSettle(b event.Batch) bool {
	claim, err := claimOf(b)
	if err != nil || !claim.maySettleWithNextClaim() || !claim.session.allowsCTID(&s.config.Mapping, claim.stmts) {
		return false
	}
	hasRowsLeft := func(s *scan) bool { return s.resumeAt != cursor.End }
	return !slices.ContainsFunc(claim.scans, hasRowsLeft) && claim.session.planner.mayPlanAfter()
}

func (c *claim) maySettleWithNextClaim() bool {
	isOrdinaryBatch := len(c.scans) > 0 && !c.needsCrashEntry && !c.entry.IsRepeat()
	return isOrdinaryBatch && c.session.owner.HasFreshLease() && len(c.session.planner.pendingRows()) == 0
}

// SettleAndClaim records all events of b as published, finishes b and claims the next batch, in one
// round trip. If it reports false, b still needs Settle and Finish, which also show any error.
// Either way it may overwrite the payloads of b, and the events of the batch that preceded b. The
// claim repeats the request of b, with bytes as its Bytes.
func (s *Store) SettleAndClaim(ctx context.Context, b event.Batch, bytes int64) (next event.Batch, settled bool) {
	previous, err := claimOf(b)
	if err != nil || !previous.maySettleWithNextClaim() {
		return next, false
	}
	_ = s.withConnection(ctx, previous.session, func(ctx context.Context, c *connection) error {
		if s.MayClaim(c.stmts) == nil && c.canSettleByCTID(previous) {
			next, settled = c.settleAndClaim(ctx, previous, bytes)
		}
		return nil
	})
	// Under a backlog the caller is a worker, and the claimer does not see the result. Wake the
	// claimer if this worker has run out of events, or if there is enough work for other workers too.
	needsClaimer := len(next.Events) == 0 || next.More
	if settled && b.More && needsClaimer {
		s.signal()
	}
	return next, settled
}

func (c *connection) settleAndClaim(ctx context.Context, previous *claim, bytes int64) (next event.Batch, settled bool) {
	plan, ok := c.planner.planAfter(previous, bytes)
	if !ok {
		return next, false
	}
	claim := &claim{plan: plan, session: c.session}
	claim.reuseMemoryOf(previous)
	if done, _ := c.settleByCTID(ctx, previous, rowsWhere(previous.rows, func(int) bool { return true }), claim); !done {
		c.planner.keepTurn(&claim.plan, claim.scans)
		claim.free(claim.scans)
		// Planning has cleared schedule.skipped, so Finish would not wake the claimer for the rows
		// that this discarded claim should have taken.
		c.store.signal()
		return next, false
	}
	previous.endScans(previous.scans, false)
	previous.free(previous.scans)
	next, err := c.buildBatch(ctx, claim)
	if err != nil { // The next Claim follows at once, and meets the same error.
		return event.Batch{More: true}, true
	}
	return next, true
}
