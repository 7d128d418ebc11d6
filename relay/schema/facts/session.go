package facts

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// Session is the connection of one check. Its queries run in read-only transactions.
type Session struct {
	pool    *postgres.DB
	conn    *pgxpool.Conn
	release func()
	reader  *postgres.Reader
}

// Open takes a connection from the pool, until Close is called.
func Open(ctx context.Context, pool *postgres.DB) (*Session, error) {
	conn, release, err := pool.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	readOnly := postgres.NewRead(templates.Render("check_read_only", nil))
	return &Session{pool: pool, conn: conn, release: release, reader: pool.Reader(conn.Conn(), readOnly)}, nil
}

// Close returns the connection to the pool.
func (db *Session) Close() { db.release() }

// Pool returns the pool that the session belongs to.
func (db *Session) Pool() *postgres.DB { return db.pool }

// readAhead prefetches the results of several queries in one round trip. A later query that is not
// among them still works, but costs a round trip of its own.
func (db *Session) readAhead(ctx context.Context, reads ...postgres.Read) error {
	return db.reader.ReadAhead(ctx, reads...)
}

// Query returns the rows of a query as scan converts them.
func Query[T any](ctx context.Context, db *Session, scan pgx.RowToFunc[T], sql string, args ...any) ([]T, error) {
	result, err := db.reader.Query(ctx, sql, args...)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(result, scan)
}

// QueryRows returns the rows of a query as structs whose fields are named after the columns.
func QueryRows[T any](ctx context.Context, db *Session, sql string, args ...any) ([]T, error) {
	return Query(ctx, db, pgx.RowToStructByName[T], sql, args...)
}

// QueryRow is QueryRows for a query that has exactly one row while the table exists.
func QueryRow[T any](ctx context.Context, db *Session, sql string, args ...any) (row T, err error) {
	found, err := QueryRows[T](ctx, db, sql, args...)
	if err != nil {
		return row, err
	}
	if len(found) != 1 {
		return row, errors.New("the table was dropped or recreated during the check")
	}
	return found[0], nil
}

// QueryNames returns the rows of a query of one text column.
func (db *Session) QueryNames(ctx context.Context, sql string, args ...any) ([]string, error) {
	return Query(ctx, db, pgx.RowTo[string], sql, args...)
}

// QueryBool returns the result of a query of one boolean, or false if it has no row.
func (db *Session) QueryBool(ctx context.Context, sql string, args ...any) (bool, error) {
	found, err := Query(ctx, db, pgx.RowTo[bool], sql, args...)
	return len(found) == 1 && found[0], err
}

// Search is QueryBool for a search that may time out, which counts as nothing found.
func (db *Session) Search(ctx context.Context, sql string) (bool, error) {
	found, err := db.QueryBool(ctx, sql)
	if err != nil && postgres.Classify(err).Overload {
		return false, nil
	}
	return found, err
}

// HasRow says whether a row meets the condition, in the partitions that relays read.
func HasRow(ctx context.Context, db *Session, f Facts, condition string) (bool, error) {
	if inRead := f.Layout.Partitions.Condition(quoted(f.Mapping.PartitionKey)); inRead != "" {
		condition = And("("+condition+")", inRead)
	}
	return db.QueryBool(ctx, f.Render("check_rows_exist", Fragments{"Condition": condition}))
}

// Try runs statements in a transaction that is rolled back, and returns how many have passed.
func (db *Session) Try(ctx context.Context, reads ...postgres.Read) (passed int, err error) {
	passed, err = db.reader.Try(ctx, append([]postgres.Read{postgres.NewRead(templates.Render("check_trial_timeout", nil))}, reads...)...)
	return max(passed-1, 0), err
}

// Flush sends a batch as a relay would, and so not in a read-only transaction.
func (db *Session) Flush(ctx context.Context, batch *pgx.Batch) error {
	return db.pool.Flush(ctx, db.conn, batch)
}

// IsExpressionError tells a rejected expression from a broken connection, a timeout or a server
// fault.
func IsExpressionError(err error) bool {
	var server *pgconn.PgError
	return errors.As(err, &server) && !slices.Contains([]string{"57", "08", "53", "58", "XX"}, server.Code[:2])
}

// IsRefusal says whether the server has rejected the statement itself, so that a retry would fail
// too. Outages and contention do not count.
func IsRefusal(err error) bool {
	_, isFromServer := errors.AsType[*pgconn.PgError](err)
	outages := []problem.Code{problem.Unreachable, problem.ReadOnly, problem.PoolingMismatch}
	return isFromServer && !IsContention(err) && !slices.Contains(outages, postgres.Classify(err).Code)
}

// IsContention says whether locks or load have ended a statement.
func IsContention(err error) bool {
	const rolledBack = "40"
	server, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return false
	}
	return postgres.IsLockTimeout(err) || strings.HasPrefix(server.Code, rolledBack) || postgres.Classify(err).Overload
}

// UnlessDenied returns err, or nil if it is a permission error. It is for catalog views that a
// hardened database revokes and that relays can do without.
func UnlessDenied(err error) error {
	if err != nil && postgres.Classify(err).Code == problem.PermissionDenied {
		return nil
	}
	return err
}
