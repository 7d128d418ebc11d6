package rows

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// failUnreadableIDs reports whether it has removed the cause of a claim's error. If it fails, the next claim leads here again.
func (s *Store) failUnreadableIDs(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, claimErr error) bool {
	if claimErr == nil || !s.config.Mapping.RecordsFailed() {
		return false
	}
	rows := s.FindUnreadableIDs(ctx, conn, stmts, claimErr, nil)
	if rows == nil {
		return false
	}
	tx := &pgx.Batch{}
	s.QueueOwnershipCheck(tx)
	tag, err := s.RunIn(ctx, conn, tx, stmts.Get("unreadable_fail"), rows)
	return err == nil && tag.RowsAffected() > 0
}
