package rows

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// read fills the batch with the rows' content. No transaction is open between
// the chunks, and none of them holds a lock. A row that is not ours any more,
// or not there any more, is left out.
func (s *Store) read(
	ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, b *event.Batch, t *pendingClaim, rows []claimedRow,
) error {
	events := make([]event.Event, 0, len(rows))
	found := make([]claimedRow, 0, len(rows))
	for rest := rows; len(rest) > 0; {
		n := rowsWithin(rest, chunkBytes)
		chunk, err := s.readChunk(ctx, conn, stmts, newClaim(s.fence(t), rest[:n]), t.now)
		if err != nil {
			return err
		}
		for i, e := range chunk {
			if e.Row == "" {
				continue
			}
			events, found = append(events, e), append(found, rest[i])
			if rest[i].reclaimed {
				b.Reclaimed++
			}
		}
		rest = rest[n:]
	}
	c := newClaim(s.fence(t), found)
	if s.config.Mapping.ClaimToken == "" {
		c.tableOID = stmts.TableOID()
	}
	b.Events, b.Claim = events, c
	return nil
}

// readChunk returns one event per row; one without a Row was not found.
func (s *Store) readChunk(
	ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, c *claim, now time.Time,
) ([]event.Event, error) {
	places := make(map[sqlstore.RowKey]int, len(c.ids))
	for i := range c.ids {
		places[c.rowKey(i)] = i
	}
	events := make([]event.Event, len(c.ids))
	tx := &pgx.Batch{}
	stmt := stmts.Get("read")
	tx.Queue(stmt.SQL, stmt.Args(c.args(allOf(c), stmts, nil))...).Query(func(found pgx.Rows) error {
		var row sqlstore.Content
		return row.Columns().ForEach(found, func() error {
			place, asked := places[row.RowKey()]
			e, fits := row.Event(&s.config.Mapping, now)
			if !asked || !fits {
				return sqlstore.ErrUnexpectedResult
			}
			events[place] = e
			events[place].Generation, events[place].Attempts = c.generations[place], int(c.attempts[place])
			return nil
		})
	})
	return events, s.CommitIfSameTable(ctx, conn, tx, stmts)
}
