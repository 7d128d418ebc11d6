package shards

import (
	"context"
	"errors"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// This file notices rows that someone else has changed or deleted while their events were in
// flight, for sqlstore.Config.Interfered. It has no effect on what a settle does.

// settleLocks is the row of settle_lock.sql. It has ordinals, like byOrdinal.
type settleLocks struct{ Locked, Changed []int }

// reportRemoval follows the commit of a settle by primary key.
func (c *connection) reportRemoval(ctx context.Context, some []*row, locks settleLocks, remaining []*row) {
	epoch, changed := c.cursor.View().Epoch(), 0
	var missed []*row
	for i, r := range some {
		stays := slices.Contains(remaining, r)
		switch {
		case stays:
		case slices.Contains(locks.Changed, i+1) && r.epoch == epoch: // ALTER TABLE can give every row a new version.
			changed++
		case len(locks.Locked) < len(some) && !r.mayBeRemoved && !slices.Contains(locks.Locked, i+1):
			missed = append(missed, r)
		}
		r.mayBeRemoved = !stays
	}
	c.store.ReportInterference(changed, 0)
	c.reportVanished(ctx, missed, len(missed))
}

// reportSettleByCTID follows settle_sent.sql, which does not say which of the rows it has removed.
func (c *connection) reportSettleByCTID(ctx context.Context, some []*row, removed int, err error) {
	if err != nil {
		noteFailedRemoval(some, err)
		return
	}
	if removed == 0 { // The settle by primary key follows, with the same rows.
		return
	}
	expected := -removed
	for _, r := range some {
		if !r.mayBeRemoved {
			expected++
		}
		r.mayBeRemoved = true
	}
	c.reportVanished(ctx, some, expected)
}

// noteFailedRemoval keeps rows from counting as vanished if the failed settle may have committed.
func noteFailedRemoval(some []*row, err error) {
	if sqlstore.IsRolledBack(err) || errors.Is(err, errOutOfOrder) {
		return
	}
	for _, r := range some {
		r.mayBeRemoved = true
	}
}

// reportVanished reports how many fewer of the rows are unsent in the table than expected. It
// ignores errors, because the settle has succeeded.
func (c *connection) reportVanished(ctx context.Context, some []*row, expected int) {
	if expected <= 0 {
		return
	}
	if unsent, _ := commitWith(ctx, c.begin(), pgx.RowTo[int], "settle_unsent", c.rowArgs(some)); len(unsent) == 1 {
		c.store.ReportInterference(0, max(0, expected-unsent[0]))
	}
}
