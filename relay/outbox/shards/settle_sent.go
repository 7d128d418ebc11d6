package shards

import (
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
	// byKeyPeriod is how long settles go by primary key after settle_sent.sql has missed rows.
	byKeyPeriod = 5 * time.Second
	// maxUnrecorded bounds the list that every claim compares its rows with.
	maxUnrecorded = 2000
)

// recordSent deletes or marks published rows. Rows that are locked count as sent: recordLater removes them.
func (c *connection) recordSent(ctx context.Context, claim *claim, some []*row) (sent int, err error) {
	if c.canSettleByAddress() {
		done, err := c.settleByAddress(ctx, claim, some, nil)
		if _, isServerError := errors.AsType[*pgconn.PgError](err); done || err != nil && !isServerError {
			return len(some), err
		}
	}
	if sent, err = c.settleByKey(ctx, some); err != nil {
		return 0, err
	}
	sent, claim.uncounted = min(sent+claim.uncounted, len(some)), 0
	return sent, nil
}

// canSettleByAddress excludes partitioned tables, where an address would be tried in every partition.
func (c *connection) canSettleByAddress() bool {
	m := &c.store.config.Mapping
	c.session.mu.Lock()
	defer c.session.mu.Unlock()
	return c.stmts.Layout.Shape[m.ID].Unpartitioned && m.PartitionKey == "" && time.Now().After(c.session.byKeyUntil)
}

// settleByAddress runs settle_sent.sql, followed by the claim next if that is not nil.
func (c *connection) settleByAddress(ctx context.Context, claim *claim, some []*row, next *claim) (done bool, err error) {
	tids, versions, numbers := make([]pgtype.TID, len(some)), make([]uint32, len(some)), make([]int64, len(some))
	for i, r := range some {
		tids[i], versions[i], numbers[i] = r.tid, r.version, r.number
	}
	var changed int
	tx := c.beginWithLockTimeout(new(shortLockTimeout))
	tx.count("settle_sent", pgx.NamedArgs{"tids": tids, "versions": versions, "numbers": numbers}, &changed)
	if next != nil {
		tx.queueClaim(next)
	}
	if err = tx.commit(ctx); err == nil && changed == len(some) {
		setRecorded(some, true)
		return true, nil
	}
	if err == nil {
		claim.uncounted += changed
	}
	c.session.mu.Lock()
	defer c.session.mu.Unlock()
	c.session.byKeyUntil = time.Now().Add(byKeyPeriod)
	return false, err
}

func (c *connection) settleByKey(ctx context.Context, some []*row) (sent int, err error) {
	if !c.store.config.keepsRows() {
		// A trigger may forbid deletes by raising an error.
		if sent, err = c.removeRows(ctx, some, "settle_delete", "settle_mark"); !sqlstore.IsCausedByRow(err) {
			return sent, err
		}
	}
	return c.removeRows(ctx, some, "settle_mark")
}

func (c *connection) removeRows(ctx context.Context, some []*row, statements ...string) (sent int, err error) {
	tx, args := c.begin(), c.rowArgs(some)
	for _, name := range statements {
		tx.count(name, args, &sent)
	}
	remaining, err := commitWith(ctx, tx, byPlace(some), "settle_remaining", args)
	if err != nil {
		return 0, err
	}
	setRecorded(some, true)
	setRecorded(remaining, false)
	return sent + len(remaining), nil
}

// recordLater tries again to remove published rows.
func (c *connection) recordLater(ctx context.Context) error {
	s := c.session
	s.maintaining.Lock()
	defer s.maintaining.Unlock()
	s.mu.Lock()
	tried := slices.Clone(s.unrecorded)
	s.mu.Unlock()
	if len(tried) == 0 {
		return nil
	}
	_, err := c.settleByKey(ctx, rowsWhere(tried, func(int) bool { return true }))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unrecorded = append(tried, s.unrecorded[len(tried):]...) // Others only append while maintaining is held.
	s.unrecorded = slices.DeleteFunc(s.unrecorded, func(r row) bool { return r.recorded })
	return err
}

func (s *session) checkUnrecorded() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.unrecorded) < maxUnrecorded {
		return nil
	}
	return fmt.Errorf("%d published rows can be neither deleted nor marked as sent: "+
		"end the transaction that locks them, or change the trigger, rule or row security policy that keeps them", len(s.unrecorded))
}

// unrecordedNumbers are those that claims skip. A number from before a TRUNCATE may belong to a new event.
func (s *session) unrecordedNumbers() []int64 {
	numbers := []int64{}
	for i := range s.unrecorded {
		if r := &s.unrecorded[i]; r.numbering == s.numbering {
			numbers = append(numbers, r.number)
		}
	}
	return numbers
}
