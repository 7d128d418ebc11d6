package sqlstore

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
)

// BacklogCap is where counting stops: 10,000 rows are counted in milliseconds.
const BacklogCap = 10_000

// SampleBacklog appends a store's backlog.sql and backlog_capacity.sql to tx, and commits it.
func (s *Table) SampleBacklog(
	ctx context.Context, conn *pgxpool.Conn, tx *pgx.Batch, stmts *Statements, scan pgx.RowToFunc[event.Backlog], args pgx.NamedArgs,
) (b event.Backlog, err error) {
	sample := stmts.Get("backlog")
	tx.Queue(sample.SQL, sample.Args(args)...).Query(func(result pgx.Rows) (err error) {
		b, err = pgx.CollectExactlyOneRow(result, scan)
		return err
	})
	tx.Queue(stmts.Get("backlog_capacity").SQL).Query(Columns{"table_bytes": &b.TableBytes, "spare_connections": &b.SpareConnections}.ScanOne)
	err = s.CommitIfSameTable(ctx, conn, tx, stmts)
	return b, err
}
