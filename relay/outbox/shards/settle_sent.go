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
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

const (
	// shortLockTimeout applies to settle_sent.sql, which cannot skip a locked row.
	shortLockTimeout = "50ms"
	// byPrimaryKeyPeriod is how long settles go by primary key after settle_sent.sql has missed rows.
	byPrimaryKeyPeriod = 5 * time.Second
	// maxPendingRemoval bounds the list that every claim compares its rows with.
	maxPendingRemoval = 2000
)

// recordSent deletes or marks published rows. Rows that are locked count as sent: removePending removes them.
func (c *connection) recordSent(ctx context.Context, claim *claim, some []*row) (sent int, err error) {
	if c.canSettleByCTID(claim) {
		done, err := c.settleByCTID(ctx, claim, some, nil)
		if _, isServerError := errors.AsType[*pgconn.PgError](err); done || err != nil && !isServerError {
			return len(some), err
		}
	}
	if sent, err = c.settleByPrimaryKey(ctx, some); err != nil {
		return 0, err
	}
	sent, claim.settledBeforeFallback = min(sent+claim.settledBeforeFallback, len(some)), 0
	return sent, nil
}

// canSettleByCTID excludes partitioned tables, where an address would be tried in every partition. It also excludes a
// table that has changed since the claim: a rewrite can move a row with the same version to the address.
func (c *connection) canSettleByCTID(claim *claim) bool {
	if claim.stmts != c.stmts {
		return false
	}
	m := &c.store.config.Mapping
	c.session.mu.Lock()
	defer c.session.mu.Unlock()
	return c.stmts.Layout.Shape[m.ID].Unpartitioned && m.PartitionKey == "" && time.Now().After(c.session.byPrimaryKeyUntil)
}

// settleByCTID runs settle_sent.sql, followed by the claim next if that is not nil.
func (c *connection) settleByCTID(ctx context.Context, claim *claim, some []*row, next *claim) (done bool, err error) {
	var changed int
	tx := c.beginWithLockTimeout(new(shortLockTimeout))
	tx.queueExec("settle_sent", ctidArgs(some), &changed)
	if next != nil {
		tx.addClaimStatements(next)
	}
	if err = tx.commit(ctx); err == nil && changed == len(some) {
		setRecorded(some, true)
		return true, nil
	}
	if err == nil {
		claim.settledBeforeFallback += changed
	}
	c.session.mu.Lock()
	defer c.session.mu.Unlock()
	c.session.byPrimaryKeyUntil = time.Now().Add(byPrimaryKeyPeriod)
	return false, err
}

// ctidArgs are the arguments of "unchangedRows".
func ctidArgs(some []*row) pgx.NamedArgs {
	sorted := slices.Clone(some)
	slices.SortFunc(sorted, func(a, b *row) int {
		return cmp.Or(cmp.Compare(a.tid.BlockNumber, b.tid.BlockNumber), cmp.Compare(a.tid.OffsetNumber, b.tid.OffsetNumber))
	})
	n := len(sorted)
	tids, versions := make(pgtype.FlatArray[*pgtype.TID], n), make(pgtype.FlatArray[uint32], n)
	for i, r := range sorted {
		tids[i], versions[i] = &r.tid, r.xmin
	}
	return pgx.NamedArgs{"tids": tids, "versions": versions}
}

func (c *connection) settleByPrimaryKey(ctx context.Context, some []*row) (sent int, err error) {
	if !c.store.config.keepsRows() {
		// A trigger may forbid deletes by raising an error.
		if sent, err = c.deleteOrMark(ctx, some, "settle_delete", "settle_mark"); !rejectsWrite(err) {
			return sent, err
		}
	}
	return c.deleteOrMark(ctx, some, "settle_mark")
}

// rejectsWrite says whether a constraint or a trigger has refused a write, and would do so again.
func rejectsWrite(err error) bool {
	return sqlstore.IsCausedByRow(err) || sqlstore.IsCausedByTrigger(err)
}

func (c *connection) deleteOrMark(ctx context.Context, some []*row, statements ...string) (sent int, err error) {
	tx, args := c.begin(), c.rowArgs(some)
	for _, name := range statements {
		tx.queueExec(name, args, &sent)
	}
	remaining, err := commitWith(ctx, tx, byOrdinal(some), "settle_remaining", args)
	if err != nil {
		return 0, err
	}
	setRecorded(some, true)
	setRecorded(remaining, false)
	return sent + len(remaining), nil
}

// removePending tries again to remove published rows.
func (c *connection) removePending(ctx context.Context) error {
	s := c.session
	s.maintaining.Lock()
	defer s.maintaining.Unlock()
	s.mu.Lock()
	tried := slices.Clone(s.pendingRemoval)
	s.mu.Unlock()
	if len(tried) == 0 {
		return nil
	}
	_, err := c.settleByPrimaryKey(ctx, rowsWhere(tried, func(int) bool { return true }))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pendingRemoval = append(tried, s.pendingRemoval[len(tried):]...) // Others only append while maintaining is held.
	s.pendingRemoval = slices.DeleteFunc(s.pendingRemoval, func(r row) bool { return r.recorded })
	return err
}

func (s *session) checkPendingRemoval() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.pendingRemoval) < maxPendingRemoval {
		return nil
	}
	return fmt.Errorf("%d published rows can be neither deleted nor marked as sent: "+
		"end the transaction that locks them, or change the trigger, rule or row security policy that keeps them", len(s.pendingRemoval))
}

// pendingRemovalNumbers are those that claims skip. A number from before a TRUNCATE may belong to a new event.
func (s *session) pendingRemovalNumbers() []int64 {
	numbers := []int64{}
	for i := range s.pendingRemoval {
		if r := &s.pendingRemoval[i]; r.sequenceEpoch == s.sequenceEpoch {
			numbers = append(numbers, r.number)
		}
	}
	return numbers
}
