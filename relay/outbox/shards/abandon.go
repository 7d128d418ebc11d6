package shards

import (
	"context"
	"errors"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// abandon ends a claim that has failed, and makes the next one avoid the cause. It returns the error to report.
func (c *connection) abandon(ctx context.Context, claim *claim, err error) error {
	if claim.needsCrashEntry && !claim.isListed && c.failUnreadableIDs(ctx, claim, err) {
		err = errRescan
	}
	timedOut, mayBeRow := sqlstore.IsTimeout(err), sqlstore.MayBeUnreadable(err)
	// claim.sql cannot tell which row it has failed on. Shards on probation are listed without content, and read.sql can.
	mayBeContent := !claim.needsCrashEntry && !claim.isListed && (timedOut || mayBeRow)
	for _, scan := range claim.scans {
		if timedOut && !claim.isListed { // The server may have sent some rows before it met too many dead ones.
			c.cursor.TimedOut(scan.shard)
		}
		switch {
		case mayBeContent:
			scan.crashes.Distrust(claim.request.Rows)
		case mayBeRow: // Suspected shards are claimed one by one, so the others go on.
			scan.crashes.Failed(claim.passed(scan), claim.limit)
		default:
			scan.crashes.Abandoned(claim.passed(scan))
		}
	}
	if timedOut {
		c.planner.timedOut(claim.limit, c.stmts.Layout.Sequence.HasPosition())
	}
	_ = c.clearEntries(ctx, claim) // The next claim of these shards writes them again.
	c.store.survived(claim)
	claim.free(claim.scans)
	// A response that is too large also hides the results of the guards.
	if mayBeContent && mayBeRow && (claim.isListing || errors.Is(err, outbox.ErrResponseTooLarge)) {
		return errRescan
	}
	return err
}

// failUnreadableIDs reports whether it has removed the cause of err. If it fails, the next claim leads here again.
func (c *connection) failUnreadableIDs(ctx context.Context, claim *claim, err error) bool {
	rows := c.store.FindUnreadableIDs(ctx, c.conn, c.stmts, err, claim.listArgs())
	if rows == nil {
		return false
	}
	tx, failed := c.begin(), 0
	tx.queueExec("unreadable_fail", rows, &failed)
	return tx.commit(ctx) == nil && failed > 0
}
