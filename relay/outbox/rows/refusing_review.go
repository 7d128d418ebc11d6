package rows

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// reviewRefusing follows a claim, and tries some refusing rows again. A constraint or trigger may refuse every row, so a row is
// FAILED only if it refuses right after other rows were claimed. If several refuse and none works, the claim fails.
func (s *Store) reviewRefusing(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, pending *pendingClaim) error {
	if pending.more { // No claim has run.
		return nil
	}
	othersWork := len(pending.taken) > 0
	due := s.refusing.due(othersWork)
	if len(due) == 0 {
		return nil
	}
	var left []refusingRow
	err := s.bisect(ctx, conn, stmts, pending, due, func(row refusingRow) bool {
		isCertain := othersWork || sqlstore.IsEncodingError(row.err) && !sqlstore.IsCausedByTrigger(row.err)
		isFailed := isCertain && s.failRefusing(ctx, conn, stmts, row)
		if reason, _ := row.reason(); isFailed || !row.isLogged || isCertain && !row.isBlamed {
			pending.unclaimable = append(pending.unclaimable, event.UnclaimableRow{Row: row.ID, Reason: reason, IsFailed: isFailed})
		}
		if row.isBlamed, row.isLogged = row.isBlamed || isCertain, true; !isFailed {
			left = append(left, row)
		}
		return true
	})
	if err != nil {
		return nil //nolint:nilerr // The claim has committed, and must go on. The rows stay passed over.
	}
	s.refusing.reviewed(due, left)
	if len(left) < len(due) { // These rows, or later ones of their keys, lie below the watermark.
		pending.more = true
		s.rescanFrom(time.Time{})
	}
	if othersWork || pending.more || len(pending.poisonFailed) > 0 {
		return nil
	}
	return s.refusing.tableError()
}

// failRefusing reports whether the row has become FAILED.
func (s *Store) failRefusing(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, row refusingRow) bool {
	if !s.config.Mapping.RecordsFailed() {
		return false
	}
	reason, message := row.reason()
	tx := &pgx.Batch{}
	s.QueueOwnershipCheck(tx)
	tag, err := s.RunIn(ctx, conn, tx, stmts.Get("refusing_fail"), withListed(pgx.NamedArgs{"reason": sqlstore.PrintableASCII(reason + message)}, row))
	return err == nil && tag.RowsAffected() > 0
}
