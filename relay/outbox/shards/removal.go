package shards

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// This file removes the published rows that the settle by ctid in batch.go cannot remove. They are
// removed by primary key instead, and those that still remain in the table wait in pendingRemoval.

// removable returns those of the published rows that may be removed now. With ordering by key, a
// row must stay while an earlier published row of its key is still in the table (invariant 7 in
// doc.go).
func (c *connection) removable(claim *claim, some []*row) []*row {
	pending := c.planner.pendingRows()
	stuck := rowsWhere(claim.rows, func(i int) bool { return claim.rows[i].isStuck && !claim.rows[i].recorded })
	stuck = without(stuck, some)
	return c.notBehind(some, append(stuck, rowsWhere(pending, func(int) bool { return true })...))
}

// settleByPrimaryKey removes the published rows that settle_sent.sql cannot: rows that have
// changed, are locked, may not be deleted, or are in a partitioned table. If a row stays that has
// later rows of its key, the transaction is rolled back, and repeated without the rows that stayed
// and those behind them.
//
// sent counts all rows that no other relay had recorded before, including those that stay.
func (c *connection) settleByPrimaryKey(ctx context.Context, some []*row) (sent int, err error) {
	for len(some) > 0 {
		began := time.Now()
		changed, remaining, err := c.remove(ctx, some)
		c.store.removalLimit.Update(len(some), began, err)
		if !errors.Is(err, errOutOfOrder) {
			c.noteRefusal(some, err)
			return sent + changed + len(remaining), err
		}
		c.noteRefusal(remaining, nil)
		rest := without(c.notBehind(some, remaining), remaining)
		sent, some = sent+len(some)-len(rest), rest
	}
	return sent, nil
}

func (c *connection) noteRefusal(tried []*row, err error) {
	_, isServerError := errors.AsType[*pgconn.PgError](err)
	isRefusal := isServerError && postgres.Classify(err).Code != problem.Unreachable
	if err != nil && !isRefusal {
		return
	}
	for _, r := range tried {
		r.isStuck = !r.recorded
	}
	if rejectsWrite(err) {
		err = nil
	}
	c.planner.removalEnded(err)
}

func (c *connection) remove(ctx context.Context, some []*row) (changed int, remaining []*row, err error) {
	if !c.store.config.keepsRows() {
		// A trigger may forbid deletes by raising an error.
		changed, remaining, err = c.deleteOrMark(ctx, some, "settle_delete", "settle_mark")
		if !rejectsWrite(err) {
			return changed, remaining, err
		}
	}
	return c.deleteOrMark(ctx, some, "settle_mark")
}

// rejectsWrite says whether a constraint or a trigger has refused a write, and would do so again.
func rejectsWrite(err error) bool {
	return sqlstore.IsCausedByRow(err) || sqlstore.IsCausedByTrigger(err)
}

// errOutOfOrder means that a settle was rolled back, because it would have removed the later rows
// of a key while an earlier row of that key stays in the table.
var errOutOfOrder = errors.New("a published row that stays has later events")

func (c *connection) deleteOrMark(ctx context.Context, some []*row, statements ...string) (changed int, remaining []*row, err error) {
	tx, args := c.begin(), c.rowArgs(some)
	var locks settleLocks
	queueOne(tx, &locks, "settle_lock", args)
	for _, name := range statements {
		tx.queueExec(name, args, &changed)
	}
	tx.queue("settle_remaining", args).Query(func(result pgx.Rows) (err error) {
		remaining, err = pgx.CollectRows(result, byOrdinal(some))
		return err
	})
	if followed := c.followed(some); len(followed) > 0 {
		tx.queue("settle_in_order", c.rowArgs(followed)).QueryRow(func(result pgx.Row) error {
			err := result.Scan(nil)
			if len(remaining) > 0 && sqlstore.IsCausedByRow(err) {
				return errOutOfOrder
			}
			return err
		})
	}
	if err := tx.commit(ctx); err != nil {
		noteFailedRemoval(some, err)
		return 0, remaining, err
	}
	c.reportRemoval(ctx, some, locks, remaining)
	if changed+len(remaining) < len(some) {
		if err := c.doubtChanged(ctx, without(slices.Clone(some), remaining)); err != nil {
			return 0, remaining, err
		}
	}
	setRecorded(some, true)
	setRecorded(remaining, false)
	return changed, remaining, nil
}

// followed returns the rows of some that are not the last of their key in some. It returns none
// without ordering by key.
func (c *connection) followed(some []*row) []*row {
	if !c.store.config.Order.ByKey {
		return nil
	}
	last := map[int64]int64{}
	for _, r := range some {
		if number, has := last[r.keyHash]; !has || r.number > number {
			last[r.keyHash] = r.number
		}
	}
	return slices.DeleteFunc(slices.Clone(some), func(r *row) bool { return r.number == last[r.keyHash] })
}

// pendingRemoval has the rows that are published, but could be neither deleted nor marked.
// planner.mu guards it.
//
// Claims skip these rows, and the relay does not give up their shards, so it publishes each of them
// only once. With ordering by key, the later published rows of their keys stay in the table too. If
// another relay takes the shard, it then publishes the key's events again up to the newest, rather
// than an old event alone.
type pendingRemoval struct {
	// rows are in the order of publication. The number of a row from an earlier epoch of the cursor
	// may belong to a new event, so claims skip it only after confirmPending has checked the row.
	rows []row
	// refusal is the error with which the database refused the last removal. It is nil if that removal
	// worked, or if a constraint or trigger rejected it, which may concern only some rows.
	refusal error
}

const (
	// maxPendingRemoval bounds the list that every claim compares its rows with.
	maxPendingRemoval = 2000
	// earlierSession is the epoch of rows that a previous session has left.
	earlierSession = -1
)

// checkPendingRemoval returns an error, which stops claims, if the database has refused to remove
// the pending rows, or if there are maxPendingRemoval of them. Publishing more events would then
// only add to the rows that cannot be removed.
func (p *planner) checkPendingRemoval() error {
	const problem = "%d published rows can be neither deleted nor marked as sent: "
	count := len(p.pendingRows())
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case count > 0 && p.pending.refusal != nil:
		return fmt.Errorf(problem+"%w", count, p.pending.refusal)
	case count >= maxPendingRemoval:
		return fmt.Errorf(problem+"end the transaction that locks them, "+
			"or change the trigger, rule or row security policy that keeps them", count)
	}
	return nil
}

func (p *planner) removalEnded(refusal error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pending.refusal = refusal
}

func (p *planner) removeLater(r row) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pending.rows = append(p.pending.rows, r)
	p.owner.Keep(shardOf(r.keyHash), true)
}

// pendingRows returns copies of the rows in pendingRemoval whose shards the relay owns.
func (p *planner) pendingRows() (owned []row) {
	p.mu.Lock()
	defer p.mu.Unlock()
	shards := p.owner.Shards()
	for i := range p.pending.rows {
		if r := &p.pending.rows[i]; shards[shardOf(r.keyHash)].Owned {
			owned = append(owned, *r)
		}
	}
	return owned
}

// updatePending writes back the copies that pendingRows has returned, after the caller has changed
// them. It drops the rows that are recorded, and lets the relay give up the shards that have no
// pending row left.
func (p *planner) updatePending(changed []row) {
	type identity struct{ id, partition, eventID string }
	identify := func(r *row) identity { return identity{r.key.ID, r.key.Partition, r.eventID} }
	byIdentity := make(map[identity]*row, len(changed))
	for i := range changed {
		byIdentity[identify(&changed[i])] = &changed[i]
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	var hasRows [Count]bool
	for i := range p.pending.rows {
		r := &p.pending.rows[i]
		if newer := byIdentity[identify(r)]; newer != nil {
			*r = *newer
		}
		hasRows[shardOf(r.keyHash)] = hasRows[shardOf(r.keyHash)] || !r.recorded
	}
	p.pending.rows = slices.DeleteFunc(p.pending.rows, func(r row) bool { return r.recorded })
	for shard, keep := range hasRows {
		p.owner.Keep(int64(shard), keep)
	}
}

// leftToNextSession returns the pending rows that the next session inherits: those that the
// database has refused to remove, and the later rows of their keys. Rows whose settle only lost its
// connection are not inherited. They are published again, because another relay may already have
// begun to publish their keys again.
func (p *planner) leftToNextSession() (left pendingRemoval) {
	p.mu.Lock()
	defer p.mu.Unlock()
	isStuck := map[int64]bool{}
	for _, r := range p.pending.rows {
		isStuck[r.keyHash] = isStuck[r.keyHash] || r.isStuck
		if isStuck[r.keyHash] {
			r.epoch = earlierSession
			left.rows = append(left.rows, r)
		}
	}
	return left
}

// pendingNumbers returns the numbers of the pending rows, which claims must skip. It leaves out the
// rows of earlier epochs, because a number from before a TRUNCATE may belong to a new event.
func (p *planner) pendingNumbers(view *cursor.View) []int64 {
	numbers := []int64{}
	for i := range p.pending.rows {
		if r := &p.pending.rows[i]; r.epoch == view.Epoch() {
			numbers = append(numbers, r.number)
		}
	}
	return numbers
}

// confirmPending checks the pending rows of earlier epochs against the table. An unchanged row
// stays pending. A changed row may have been replayed, so it is dropped from the list and published
// again. With ordering by key, so are the later rows of its key.
func (c *connection) confirmPending(ctx context.Context) error {
	epoch := c.cursor.View().Epoch()
	isOld := func(r row) bool { return r.epoch != epoch }
	if !slices.ContainsFunc(c.planner.pendingRows(), isOld) {
		return nil
	}
	defer c.owner.Hold()()
	pending := c.planner.pendingRows()
	old := rowsWhere(pending, func(i int) bool { return isOld(pending[i]) })
	unchanged, err := commitWith(ctx, c.begin(), byOrdinal(old), "settle_unchanged", c.rowArgs(old))
	if err != nil {
		return err
	}
	for _, r := range unchanged {
		r.epoch = epoch
	}
	isTouched := map[int64]bool{}
	for _, r := range old {
		r.recorded = isOld(*r) || isTouched[r.keyHash]
		isTouched[r.keyHash] = r.recorded && c.store.config.Order.ByKey
		if r.recorded {
			c.journal.Changed(shardOf(r.keyHash), r.eventID)
		}
	}
	c.planner.updatePending(pending)
	return nil
}

func (s *Store) removePending(ctx context.Context, session *session) error {
	if len(session.planner.pendingRows()) == 0 {
		return nil
	}
	return s.withConnection(ctx, session, func(ctx context.Context, c *connection) error { return c.removePending(ctx) })
}

// removePending tries again to remove the pending rows. It begins with the first row of each key,
// and goes on to the later rows only for the keys whose first row could be removed. It commits in
// parts, and leaves to the next call those for which it has no time.
func (c *connection) removePending(ctx context.Context) error {
	if err := c.confirmPending(ctx); err != nil {
		return err
	}
	defer c.owner.Hold()()
	pending := slices.DeleteFunc(c.planner.pendingRows(), func(r row) bool { return r.epoch == earlierSession })
	defer c.planner.updatePending(pending)
	all := rowsWhere(pending, func(int) bool { return true })
	firsts := c.notBehind(all, all)
	later := without(all, firsts)
	slices.SortStableFunc(later, func(a, b *row) int { return cmp.Compare(a.number, b.number) })
	// The size is fixed for this call. Otherwise locked rows, which are quick to skip, could raise it
	// before each attempt on the slow rows behind them.
	size := c.store.removalLimit.Of(maxPendingRemoval)
	var stuck []*row
	for _, some := range [][]*row{firsts, later} {
		for part := range slices.Chunk(some, size) {
			part = c.notBehind(part, stuck)
			if _, err := c.settleByPrimaryKey(ctx, part); err != nil || !c.hasTimeForStatement(ctx) {
				return err
			}
			stuck = append(stuck, slices.DeleteFunc(part, func(r *row) bool { return r.recorded })...)
		}
	}
	return nil
}

func without(some, others []*row) []*row {
	return slices.DeleteFunc(some, func(r *row) bool { return slices.Contains(others, r) })
}

// notBehind leaves out the rows that follow one of stuck in the order of their key.
func (c *connection) notBehind(some, stuck []*row) []*row {
	if len(stuck) == 0 || !c.store.config.Order.ByKey {
		return slices.Clone(some)
	}
	first := map[int64]int64{}
	for _, r := range stuck {
		if number, has := first[r.keyHash]; !has || r.number < number {
			first[r.keyHash] = r.number
		}
	}
	return slices.DeleteFunc(slices.Clone(some), func(r *row) bool {
		number, has := first[r.keyHash]
		return has && number < r.number
	})
}

// PendingRemoval returns the numbers of the rows that the relay has published and could not remove
// yet.
func (s *Store) PendingRemoval() (numbers []int64) {
	if session := s.liveSession(); session != nil {
		_, numbers = session.viewAndSkip()
	}
	return numbers
}
