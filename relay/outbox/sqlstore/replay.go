package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// Selection chooses the rows of a replay or a listing. A row must match every field that is set.
type Selection struct {
	// Since and Before bound the time at which a row has failed, by the database's clock. With
	// Republish they bound the time of publication instead, and with Waiting that of creation. A zero
	// Since is no bound.
	Since, Before time.Time
	// Topics are the topics that rows name; nil: all. The empty text stands for rows that name none.
	Topics []string
	// IDs are primary keys and Keys are keys of events, as text; nil selects all. An id that the
	// table's id column cannot hold matches no row.
	IDs, Keys []string
	// ErrorPattern is a LIKE pattern for the recorded error, with SQL's % and _. Empty selects all.
	ErrorPattern string
	// Republish selects SENT rows in place of FAILED ones.
	Republish bool
	// Waiting selects rows that are neither SENT nor FAILED. A replay of them marks them as FAILED.
	Waiting bool
}

// Replay is an idempotent request: each row is replayed once, however often the request runs.
type Replay struct {
	Selection
	// Request identifies the replay in the audit table.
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

// ErrNoFailed says that the table has no FAILED status, without which it has no audit table either.
var ErrNoFailed = errors.New("the table has no FAILED status, which a replay, republish, discard or mark needs: " +
	"map statuses.failed to a status of its own")

// Begin checks that the replay can run, and returns how many rows it has done already. If a
// precondition is not met, the error is ErrNoFailed, or a *problem.Problem with AuditTableMissing,
// DiscardRefused, TooEarly or HistoryUnnumbered.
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
	found, err := QueryAll(ctx, s, conn, pgx.RowToStructByName[answer], stmts.render("replay_begin"), pgx.NamedArgs{
		"schema":       audit.Schema,
		"before":       r.Before,
		"read_columns": AuditReadColumns(stmts.Layout.AuditLacksName),
	})
	if err != nil {
		return err
	}
	switch {
	case len(found) == 0 || !found[0].Exists:
		s.forget(stmts.Statements) // The next try looks for the table in both schemas again.
		return &problem.Problem{Code: problem.AuditTableMissing, Err: fmt.Errorf(
			"there is no table %s, which records what was replayed: `relayfleet schema apply` creates it", audit.SQL())}
	case !found[0].Usable:
		return &problem.Problem{Code: problem.AuditTableMissing, Err: fmt.Errorf(
			"the role lacks SELECT or INSERT on table %s, which records what was replayed: `relayfleet schema apply --role` grants it",
			audit.SQL())}
	case r.Discard && !found[0].KeepsRows:
		return &problem.Problem{Code: problem.DiscardRefused, Err: fmt.Errorf(
			"table %s lacks the column discarded_row, which keeps a discarded event: `relayfleet schema apply` adds it", audit.SQL())}
	case r.Discard && !found[0].MayDelete:
		return &problem.Problem{Code: problem.DiscardRefused, Details: []string{problem.DetailDelete}, Err: fmt.Errorf(
			"a discard deletes the row, and the role lacks that right: grant it DELETE on table %s", s.config.Table.SQL())}
	case found[0].TooEarly:
		return &problem.Problem{
			Code: problem.TooEarly,
			Err:  errors.New("the end of the selection is in the future by the database's clock"),
		}
	}
	return s.refuseSharedNumber(ctx, conn, stmts, r)
}

// Replay processes one batch of rows, whose size the caller chooses. It makes them READY again, or
// discards them, or marks waiting ones as FAILED. It records the changed rows in the audit table
// and returns them. Replayed rows are due at once and have all their attempts again. Replay skips
// the rows that no longer qualify because they have changed since they were found, and those that
// this replay has already done.
func (s *Table) Replay(ctx context.Context, r Replay, rows []RowKey) (replayed []RowKey, err error) {
	if len(rows) == 0 {
		return nil, nil
	}
	ids, partitions := make([]string, len(rows)), make([]string, len(rows))
	for i, row := range rows {
		ids[i], partitions[i] = row.ID, row.Partition
	}
	err = s.withReplay(ctx, r.Selection, func(ctx context.Context, conn *pgxpool.Conn, stmts replayStatements) error {
		stmt := stmts.render(r.statement())
		err := RetryOnConflict(func() (err error) {
			replayed, err = QueryAll(ctx, s, conn, scanKey, stmt, pgx.NamedArgs{
				"replay": r.Request, "ids": stmts.keys.array(ids), "partitions": partitions,
				"before": r.Before, "topics": r.Topics, "reason": r.Reason, "requested_by": r.RequestedBy,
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

func (r Replay) statement() string {
	switch {
	case r.Waiting:
		return "mark_failed"
	case r.Discard:
		return "discard"
	}
	return "replay"
}

// Outcome is what has become of the rows that a replay has requeued.
type Outcome struct{ Failed, Pending int64 }

// Outcome counts the rows of a replay that are FAILED again, and those that are not published yet.
func (s *Table) Outcome(ctx context.Context, r Replay) (outcome Outcome, err error) {
	ctx = postgres.OnlyReads(ctx)
	err = s.withReplay(ctx, r.Selection, func(ctx context.Context, conn *pgxpool.Conn, stmts replayStatements) (err error) {
		args := pgx.NamedArgs{"replay": r.Request}
		outcome, err = QueryOne(ctx, s, conn, pgx.RowToStructByName[Outcome], stmts.render("replay_outcome"), args)
		return err
	})
	return outcome, s.HandleError("count the events that have failed again", err)
}

type replayStatements struct {
	*Statements
	replayValues Values
}

func (s replayStatements) render(name string) Query { return s.renderWith(name, s.replayValues) }

func (s *Table) withReplay(
	ctx context.Context, selection Selection, fn func(context.Context, *pgxpool.Conn, replayStatements) error,
) error {
	m := s.config.Mapping
	if !m.RecordsFailed() {
		return ErrNoFailed
	}
	return s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *Statements) error {
		return fn(ctx, conn, replayStatements{stmts, stmts.values.forReplay(selection)})
	})
}

// Remaining counts the rows that a replay has still to do, at most limit.
func (s *Table) Remaining(ctx context.Context, r Replay, limit int64) (count int64, err error) {
	err = s.withReplay(ctx, r.Selection, func(ctx context.Context, conn *pgxpool.Conn, stmts replayStatements) error {
		counted, err := scan(ctx, s, conn, stmts, pgx.RowTo[int64], "replay_count", r, pgx.NamedArgs{"limit": limit})
		if err == nil && len(counted) != 1 {
			err = ErrUnexpectedResult
		}
		if err == nil {
			count = counted[0]
		}
		return err
	})
	return count, s.HandleError("count the rows to replay", err)
}

// Find returns the rows that a replay has still to do, the oldest first, at most limit. With
// ordering mode Table, a republish goes by number, because the rows of different keys may have been
// published in another order.
func (s *Table) Find(ctx context.Context, r Replay, limit int64) (found []RowKey, err error) {
	err = s.withReplay(ctx, r.Selection, func(ctx context.Context, conn *pgxpool.Conn, stmts replayStatements) (err error) {
		found, err = scan(ctx, s, conn, stmts, scanKey, "replay_find", r, pgx.NamedArgs{"limit": limit})
		return err
	})
	return found, s.HandleError("find the rows to replay", err)
}

// scan runs one of the statements that search for the rows of a selection. It allows a table scan
// for SENT rows and for the waiting rows of a topic, because no index leads to them.
func scan[T any](
	ctx context.Context, s *Table, conn *pgxpool.Conn, stmts replayStatements,
	row pgx.RowToFunc[T], file string, r Replay, more pgx.NamedArgs,
) (found []T, err error) {
	tx, stmt := &pgx.Batch{}, stmts.render(file)
	if r.Republish || r.Waiting {
		tx.Queue(stmts.render("replay_scan").SQL)
	}
	pattern := pgtype.Text{String: r.ErrorPattern, Valid: r.ErrorPattern != ""}
	since := pgtype.Timestamptz{Time: r.Since, Valid: !r.Since.IsZero()}
	args := pgx.NamedArgs{
		"replay": r.Request, "ids": stmts.keys.array(stmts.validIDs(r.IDs)), "keys": r.Keys,
		"since": since, "before": r.Before, "topics": r.Topics, "error_pattern": pattern,
	}
	maps.Copy(args, more)
	tx.Queue(stmt.SQL, stmt.Args(args)...).Query(func(rows pgx.Rows) (err error) {
		found, err = pgx.CollectRows(rows, row)
		return err
	})
	err = s.CommitIfSameTable(postgres.OnlyReads(ctx), conn, tx, stmt.source)
	return found, err
}

// validIDs drops the ids that the column's type cannot hold.
func (s replayStatements) validIDs(ids []string) []string {
	fits := func(string) bool { return true }
	switch s.keys {
	case numericIDs:
		most := int64(math.MaxInt64)
		if s.values["IDType"] == "int4" {
			most = math.MaxInt32
		}
		fits = func(id string) bool {
			n, err := strconv.ParseInt(id, 10, 64)
			return err == nil && n <= most && n >= -most
		}
	case uuidIDs:
		fits = func(id string) bool { return new(pgtype.UUID).Scan(id) == nil }
	case textIDs:
	}
	kept := make([]string, 0, len(ids))
	for _, id := range ids {
		if fits(id) {
			kept = append(kept, id)
		}
	}
	return kept
}

func scanKey(row pgx.CollectableRow) (RowKey, error) {
	var (
		id        TextID
		partition pgtype.Text
	)
	err := ScanTargets{"id": &id, "partition": &partition}.Scan(row)
	return RowKey{id.String(), partition.String}, err
}

// FailedRow is a FAILED row as a person sees it. What is not recorded, or cannot be read, is empty
// or nil. An id that cannot be read has its bytes escaped.
type FailedRow struct {
	RowKey
	Event, Topic, EventKey *string
	Attempts               int64
	CreatedAt, FailedAt    *time.Time
	Error                  *string
	// Blocked counts the later events of its key that wait for it, up to BacklogCap.
	Blocked *int64
	// Size is that of the payload, in bytes. Headers and Payload are read only when they are asked
	// for.
	Size    *int64
	Headers *string
	Payload []byte

	tableOID uint32
	tid      pgtype.TID
}

// These are the values that replay_list.sql can omit.
var (
	listedValues  = []string{"id", "partition", "event_id", "topic", "key", "error", "size", "blocked"}
	contentValues = []string{"headers", "payload"}
	allValues     = slices.Concat(listedValues, contentValues)
)

// List returns rows of a selection, the oldest first, at most limit.
func (s *Table) List(ctx context.Context, selection Selection, limit int64, payloads bool) ([]FailedRow, error) {
	ctx = postgres.OnlyReads(ctx)
	l, values := listing{s, selection}, listedValues
	if payloads {
		values = allValues
	}
	found, err := l.read(ctx, values, pgx.NamedArgs{"limit": limit})
	if mayBeValue(err) {
		found, err = l.readOneByOne(ctx, values, limit)
	}
	return found, s.HandleError("read FAILED rows", err)
}

func mayBeValue(err error) bool { return MayBeUnreadable(err) || IsTimeout(err) }

type listing struct {
	table     *Table
	selection Selection
}

func (l listing) readOneByOne(ctx context.Context, values []string, limit int64) (found []FailedRow, err error) {
	outlines, err := l.read(ctx, nil, pgx.NamedArgs{"limit": limit})
	if err != nil {
		return nil, err
	}
	for i := range outlines {
		row, err := l.readWhatIsReadable(ctx, values, pgx.NamedArgs{"tableoid": outlines[i].tableOID, "tid": outlines[i].tid})
		if err != nil {
			return nil, err
		}
		found = append(found, row...)
	}
	return found, nil
}

// readWhatIsReadable reads the row at address, and omits those of the values that cannot be read.
// It returns no row if the row has changed since it was listed.
func (l listing) readWhatIsReadable(ctx context.Context, values []string, address pgx.NamedArgs) (row []FailedRow, err error) {
	unreadable, err := NarrowDown(values, mayBeValue, func(some []string) (err error) {
		row, err = l.read(ctx, some, address)
		return err
	})
	if err != nil || len(unreadable) == 0 {
		return row, err
	}
	return l.read(ctx, without(values, unreadable), address)
}

// read runs replay_list.sql, and omits all but the given values. args has either a limit or the
// address of one row. Each call takes a connection anew, because a response that is too large
// closes its connection.
func (l listing) read(ctx context.Context, values []string, args pgx.NamedArgs) (found []FailedRow, err error) {
	args["omitted"] = without(allValues, values)
	err = l.table.withReplay(ctx, l.selection, func(ctx context.Context, conn *pgxpool.Conn, stmts replayStatements) (err error) {
		stmts.replayValues["ByAddress"] = args["tid"] != nil
		found, err = scan(ctx, l.table, conn, stmts, scanFailedRow, "replay_list", Replay{Selection: l.selection}, args)
		return err
	})
	return found, err
}

func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(some, name) })
}

func scanFailedRow(row pgx.CollectableRow) (FailedRow, error) {
	var (
		id, partition pgtype.Text
		g             FailedRow
	)
	err := ScanTargets{
		"tableoid":   &g.tableOID,
		"tid":        &g.tid,
		"id":         &id,
		"partition":  &partition,
		"event_id":   &g.Event,
		"topic":      &g.Topic,
		"key":        &g.EventKey,
		"attempts":   &g.Attempts,
		"created_at": &g.CreatedAt,
		"failed_at":  &g.FailedAt,
		"error":      &g.Error,
		"headers":    &g.Headers,
		"size":       &g.Size,
		"payload":    &g.Payload,
		"blocked":    &g.Blocked,
	}.Scan(row)
	g.RowKey = RowKey{id.String, partition.String}
	return g, err
}
