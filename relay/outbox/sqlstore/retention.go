package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/postgres"
)

// Retention says which published rows may be deleted.
type Retention struct {
	// Window is how long ago a row must have been published.
	Window time.Duration
	// Statuses may be deleted; empty means SENT. Statuses of unpublished rows are refused (guarantee
	// I7).
	Statuses []string
}

// purgeRows is how many rows one Purge deletes at most: few enough to be done in
// milliseconds.
const purgeRows = 1000

// Purge deletes a batch of rows and says whether there may be more; none are
// deleted while another relay does it. The error is ErrReferenced
// when a foreign key references the table: nothing is deleted then.
func (s *Table) Purge(ctx context.Context) (deleted int, more bool, err error) {
	return s.PurgeFrom(ctx, pgtype.Timestamptz{})
}

// PurgeFrom is Purge for a store that knows a time before which no published row is left.
func (s *Table) PurgeFrom(ctx context.Context, from pgtype.Timestamptz) (deleted int, more bool, err error) {
	if s.config.Retention == nil {
		return 0, false, nil
	}
	limit := s.purgeLimit.Of(purgeRows)
	err = s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *Statements) error {
		if err := s.requireUnreferenced(ctx, conn, stmts); err != nil {
			return err
		}
		stmt := stmts.Limited("retention", limit)
		return RetryOnConflict(func() error {
			args := pgx.NamedArgs{"window": s.config.Retention.Window, "sent_from": from}
			began := time.Now()
			tag, err := s.RunIn(ctx, conn, postgres.AsynchronousBatch(), stmt, args)
			deleted = int(tag.RowsAffected())
			if err != nil || deleted == limit {
				s.purgeLimit.Update(limit, began, err)
			}
			return err
		})
	})
	return deleted, deleted == limit, s.HandleError("delete published rows", err)
}

// ErrReferenced says that a delete would reach through a foreign key into another table,
// or fail there.
var ErrReferenced = errors.New("foreign keys reference the table")

func (s *Table) requireUnreferenced(ctx context.Context, conn *pgxpool.Conn, stmts *Statements) error {
	found, err := QueryAll(ctx, s, conn, pgx.RowTo[string], stmts.Get("foreign_keys"), nil)
	if err != nil || len(found) == 0 {
		return err
	}
	return fmt.Errorf("%w: %s", ErrReferenced, strings.Join(found, ", "))
}
