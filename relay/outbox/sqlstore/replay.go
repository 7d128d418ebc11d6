package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Selection says which rows: those that match everything that is set.
type Selection struct {
	// Before is the time before which they must have failed (been published, with
	// Republish), by the database's clock.
	Before time.Time
	// IDs are primary keys and Keys are keys of events, as text; nil: all. What
	// cannot be an id of the table names no row.
	IDs, Keys []string
	// ErrorPattern is what the recorded error is like, with SQL's % and _; empty: any.
	ErrorPattern string
	// Republish selects SENT rows in place of FAILED ones.
	Republish bool
}

// Replay is an idempotent request: each row is replayed once, however often the request runs.
type Replay struct {
	Selection
	// Request tells it from others in the audit table.
	Request []byte
	// Reason and RequestedBy go into the audit table.
	Reason, RequestedBy string
	// Discard moves the rows into the audit table instead of queueing them. It excludes Republish.
	Discard bool
}

// RowKey names a row.
type RowKey struct {
	// ID is the primary key as text. Partition is the partition key, or empty.
	ID, Partition string
}

// ErrNoFailed says that the table has no FAILED rows, so that there is nothing to replay.
var ErrNoFailed = errors.New("the table knows no FAILED status, so there is nothing to replay: map statuses.failed to a status of its own")

// Begin says whether a replay can be made, and how many rows it has done already.
// The error is ErrNoFailed, or an *outbox.Problem with AuditTableMissing,
// DiscardRefused or TooEarly, if nothing else is wrong.
func (s *Table) Begin(ctx context.Context, r Replay) (done int64, err error) {
	err = s.withReplay(ctx, r.Selection, func(ctx context.Context, conn *pgxpool.Conn, stmts replayStatements) (err error) {
		if err := s.mayBegin(ctx, conn, stmts, r); err != nil {
			return err
		}
		done, err = QueryOne(ctx, s, conn, pgx.RowTo[int64], stmts.render("replay_recorded"), pgx.NamedArgs{"replay": r.Request})
		return err
	})
	return done, s.HandleError("begin the replay", err)
}

func (s *Table) mayBegin(ctx context.Context, conn *pgxpool.Conn, stmts replayStatements, r Replay) error {
	type answer struct{ TooEarly, Exists, Usable, KeepsRows, MayDelete bool }
	audit := stmts.Layout.OwnSchemas.Table(s.config.Table, AuditTableName)
	found, err := QueryAll(ctx, s, conn, pgx.RowToStructByName[answer], stmts.render("replay_begin"), pgx.NamedArgs{"schema": audit.Schema, "before": r.Before})
	if err != nil {
		return err
	}
	switch {
	case len(found) == 0 || !found[0].Exists:
		s.forget(stmts.Statements) // The next try looks for the table in both schemas again.
		return &outbox.Problem{Code: report.AuditTableMissing, Err: fmt.Errorf(
			"there is no table %s, which records what was replayed: `relayfleet schema apply` makes it", audit.SQL())}
	case !found[0].Usable:
		return &outbox.Problem{Code: report.AuditTableMissing, Err: fmt.Errorf(
			"the role lacks SELECT or INSERT on table %s, which records what was replayed: `relayfleet schema apply --role` grants it", audit.SQL())}
	case r.Discard && !found[0].KeepsRows:
		return &outbox.Problem{Code: report.DiscardRefused, Err: fmt.Errorf(
			"table %s lacks the column discarded_row, which keeps a discarded event: `relayfleet schema apply` adds it", audit.SQL())}
	case r.Discard && !found[0].MayDelete:
		return &outbox.Problem{Code: report.DiscardRefused, Details: []string{report.DetailDelete}, Err: fmt.Errorf(
			"a discard deletes the row, and the role lacks that right: grant it DELETE on table %s", s.config.Table.SQL())}
	case found[0].TooEarly:
		return &outbox.Problem{Code: report.TooEarly, Err: errors.New("failedBefore is still to come by the database's clock")}
	}
	return nil
}

// Replay makes rows READY again that match the selection, or discards them, records them, and
// returns those. Replayed rows are due at once and have all their attempts again. Rows that
// have changed since they were found are left as they are, and so are those that
// this replay has done before. It is for one batch; the caller says how many at a
// time.
func (s *Table) Replay(ctx context.Context, r Replay, rows []RowKey) (replayed []RowKey, err error) {
	if len(rows) == 0 {
		return nil, nil
	}
	ids, partitions := make([]string, len(rows)), make([]string, len(rows))
	for i, row := range rows {
		ids[i], partitions[i] = row.ID, row.Partition
	}
	err = s.withReplay(ctx, r.Selection, func(ctx context.Context, conn *pgxpool.Conn, stmts replayStatements) error {
		stmt := stmts.render("replay")
		if r.Discard {
			stmt = stmts.render("discard")
		}
		err := RetryOnConflict(func() (err error) {
			replayed, err = QueryAll(ctx, s, conn, scanKey, stmt, pgx.NamedArgs{
				"replay": r.Request, "ids": stmts.keys.array(ids), "partitions": partitions,
				"before": r.Before, "reason": r.Reason, "requested_by": r.RequestedBy,
			})
			return err
		})
		if err == nil && len(replayed) > 0 {
			// The batch is committed. If this fails, relays find its rows by polling.
			_, _ = s.Run(ctx, conn, stmts.render("replay_wake"), nil)
		}
		return err
	})
	return replayed, s.HandleError("replay", err)
}

type replayStatements struct {
	*Statements
	replayValues Values
}

func (s replayStatements) render(name string) Query { return s.renderWith(name, s.replayValues) }

func (s *Table) withReplay(ctx context.Context, selection Selection, fn func(context.Context, *pgxpool.Conn, replayStatements) error) error {
	m := s.config.Mapping
	if !m.RecordsFailed() {
		return ErrNoFailed
	}
	return s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *Statements) error {
		return fn(ctx, conn, replayStatements{stmts, stmts.values.forReplay(selection)})
	})
}
