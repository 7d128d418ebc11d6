package sqlstore

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
)

// BacklogCap is where counting stops: 10,000 rows are counted in milliseconds.
const BacklogCap = 10_000

// AddCapacity sets the table's size and the spare connections of a backlog.
func (s *Table) AddCapacity(ctx context.Context, conn *pgxpool.Conn, stmts *Statements, b *event.Backlog) error {
	type capacity struct{ TableBytes, SpareConnections int64 }
	found, err := QueryOne(ctx, s, conn, pgx.RowToStructByName[capacity], stmts.Get("backlog_capacity"), nil)
	b.TableBytes, b.SpareConnections = found.TableBytes, found.SpareConnections
	return err
}
