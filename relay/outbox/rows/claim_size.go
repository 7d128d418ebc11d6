package rows

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// chunkBytes bounds the payloads of one read.
const chunkBytes = 1 << 20

// splitByBytes cuts off the rows beyond the limit (0: none), and sizes the next claim by how many fit.
func (s *Store) splitByBytes(rows []claimedRow, bytes int64) (kept, surplus []claimedRow) {
	n := len(rows)
	if bytes > 0 {
		n = rowsWithin(rows, bytes)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case n < len(rows):
		s.mu.rowsFit = n
	case s.mu.rowsFit > 0:
		s.mu.rowsFit *= 2
	}
	return rows[:n], rows[n:]
}

// shrinkNextClaim follows a claim or read that failed: the same size could time out again.
func (s *Store) shrinkNextClaim(than int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.rowsFit = max(1, than/2)
}

// claimLimit is limit, or less while payloads are large or reads are slow.
func (s *Store) claimLimit(limit int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.rowsFit >= limit {
		s.mu.rowsFit = 0
	}
	if s.mu.rowsFit > 0 {
		return s.mu.rowsFit
	}
	return limit
}

// rowsWithin is how many rows, at least one, stay within the limit of bytes.
func rowsWithin(rows []claimedRow, limit int64) int {
	var bytes int64
	for i, row := range rows {
		if bytes += int64(row.bytes); bytes > limit && i > 0 {
			return i
		}
	}
	return len(rows)
}

// releaseUnread releases rows that were never returned to the pipeline.
func (s *Store) releaseUnread(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, c *claim) error {
	if len(c.ids) == 0 {
		return nil
	}
	_, err := s.Run(ctx, conn, stmts.Get("release"), c.args(allOf(c), stmts, pgx.NamedArgs{"due_now": false}))
	s.rescanFrom(c.oldest)
	return err
}
