package sqlstore

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Statements name a row by its id, event id and partition key. If one of them cannot be converted to UTF-8, every claim that
// reaches the row fails. Such a row is found by its bytes, and marked FAILED by its address without being claimed.

// rawIdentity is a row of unreadable_find.sql.
type rawIdentity struct {
	TID   pgtype.TID
	Bytes []byte
}

// FindUnreadableIDs looks for the cause of a claim's error. It returns the arguments of unreadable_fail.sql, or nil if it finds
// no such row. args are those of the store's "claimCandidates".
func (s *Table) FindUnreadableIDs(ctx context.Context, conn *pgxpool.Conn, stmts *Statements, claimErr error, args pgx.NamedArgs) pgx.NamedArgs {
	if !IsEncodingError(claimErr) {
		return nil
	}
	candidates, err := QueryAll(ctx, s, conn, pgx.RowToStructByName[rawIdentity], stmts.Get("unreadable_find"), args)
	if err != nil {
		return nil
	}
	unreadable, err := NarrowDown(candidates, IsEncodingError, func(some []rawIdentity) error {
		_, err := s.Run(ctx, conn, stmts.Get("unreadable_convert"), identityArgs(some))
		return err
	})
	if err != nil || len(unreadable) == 0 {
		return nil
	}
	return identityArgs(unreadable)
}

func identityArgs(rows []rawIdentity) pgx.NamedArgs {
	tids, identities := make([]pgtype.TID, len(rows)), make([][]byte, len(rows))
	for i, row := range rows {
		tids[i], identities[i] = row.TID, row.Bytes
	}
	return pgx.NamedArgs{"tids": tids, "identities": identities}
}
