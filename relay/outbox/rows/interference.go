package rows

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// This file notices rows that someone else has changed or deleted while their events were in
// flight, for sqlstore.Config.Interfered. It has no effect on which rows a settle records.

// ownWrite is a transaction in which the relay has written the rows of a claim.
type ownWrite struct {
	// version is the transaction's id, and so the xmin of the rows until someone changes them. Only
	// claims and renewals return it.
	version uint32
	stmts   *sqlstore.Statements
	began   time.Time
	rows    int
}

func (w *ownWrite) scan(result pgx.Rows) error {
	tag, err := pgx.ForEachRow(result, []any{&w.version}, func() error { return nil })
	w.rows = int(tag.RowsAffected())
	return err
}

// versionFor is the argument of "andUnchanged". It is nil if the table has changed since w, because
// ALTER TABLE can give every row a new version.
func (w *ownWrite) versionFor(stmts *sqlstore.Statements) *uint32 {
	if w == nil || w.stmts != stmts {
		return nil
	}
	return &w.version
}

// execAndReportChanges runs a guarded statement, and returns the number of rows that it has
// written. A renewal and the settle of published events would hide that someone has changed a row,
// so they first write only the unchanged rows. If that misses some, they run again for all rows.
func (s *Store) execAndReportChanges(ctx context.Context, c *claim, rows []int, update guardedUpdate) (written int, err error) {
	var since *ownWrite
	switch {
	case update.isRenewal:
		since = c.lastWrite.Swap(nil)
	case update.isSent:
		since = c.lastWrite.Load()
	}
	write, err := s.exec(ctx, c, rows, update, since)
	unchanged := write.rows
	if err == nil && unchanged < len(rows) && since.versionFor(write.stmts) != nil {
		if update.isSent {
			written = unchanged // The guard refuses these rows the second time.
		}
		write, err = s.exec(ctx, c, rows, update, nil)
	}
	if err != nil {
		return 0, err
	}
	switch {
	case update.isRenewal && write.rows > 0:
		c.lastWrite.Store(&write)
	case update.isRenewal:
		c.lastWrite.Store(since)
	}
	written += write.rows
	s.ReportInterference(max(0, written-unchanged), 0)
	return written, nil
}

// reportVanished reports the missing rows among those that a statement has refused. After the lease
// it cannot, because another relay may have published them.
func (s *Store) reportVanished(c *claim, missing []int, refused int) {
	vanished := 0
	for _, row := range missing {
		if !c.mayBeGone[row] {
			vanished++
		}
	}
	c.setMayBeGone(missing)
	if last := c.lastWrite.Load(); last != nil && time.Since(last.began) < s.config.Lease {
		s.ReportInterference(0, min(vanished, refused))
	}
}

func (c *claim) setMayBeGone(rows []int) {
	for _, row := range rows {
		c.mayBeGone[row] = true
	}
}
