package shards

import (
	"context"
	"errors"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/report"
)

// removable are those of some whose key has no earlier published row that is still in the table.
func (c *connection) removable(claim *claim, some []*row) []*row {
	pending := c.planner.pendingRows()
	stuck := rowsWhere(claim.rows, func(i int) bool { return claim.rows[i].isStuck && !claim.rows[i].recorded })
	stuck = without(stuck, some)
	return c.notBehind(some, append(stuck, rowsWhere(pending, func(int) bool { return true })...))
}

// settleByPrimaryKey removes published rows that settle_sent.sql cannot: changed, locked or kept ones, or those of a partition.
// It counts the rows that no other relay has recorded. Each round leaves out the keys at which the last one stopped.
func (c *connection) settleByPrimaryKey(ctx context.Context, some []*row) (sent int, err error) {
	for len(some) > 0 {
		changed, remaining, err := c.remove(ctx, some)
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
	if _, isServerError := errors.AsType[*pgconn.PgError](err); err != nil && (!isServerError || outbox.Classify(err).Code == report.Unreachable) {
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
		if changed, remaining, err = c.deleteOrMark(ctx, some, "settle_delete", "settle_mark"); !rejectsWrite(err) {
			return changed, remaining, err
		}
	}
	return c.deleteOrMark(ctx, some, "settle_mark")
}

// rejectsWrite says whether a constraint or a trigger has refused a write, and would do so again.
func rejectsWrite(err error) bool {
	return sqlstore.IsCausedByRow(err) || sqlstore.IsCausedByTrigger(err)
}

// errOutOfOrder means that the transaction was rolled back, because it would have removed later events of the remaining rows' keys.
var errOutOfOrder = errors.New("a published row that stays has later events")

func (c *connection) deleteOrMark(ctx context.Context, some []*row, statements ...string) (changed int, remaining []*row, err error) {
	tx, args := c.begin(), c.rowArgs(some)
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
		return 0, remaining, err
	}
	if changed+len(remaining) < len(some) {
		if err := c.doubtChanged(ctx, without(slices.Clone(some), remaining)); err != nil {
			return 0, remaining, err
		}
	}
	setRecorded(some, true)
	setRecorded(remaining, false)
	return changed, remaining, nil
}

// followed are the rows that have a later one of their key among some.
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
