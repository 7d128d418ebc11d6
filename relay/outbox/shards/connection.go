package shards

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// errSessionEnded means that the relay's shards may have other owners. The transaction has changed nothing.
var errSessionEnded = &outbox.Problem{Code: outbox.Unreachable, Err: errors.New("the session that held the relay's shards has ended")}

// connection is a pooled connection that works for one session.
type connection struct {
	store   *Store
	session *session
	conn    *pgxpool.Conn
	stmts   *sqlstore.Statements
}

func (s *Store) withConnection(ctx context.Context, session *session, fn func(context.Context, *connection) error) error {
	if session.ended.Load() {
		return errSessionEnded
	}
	return s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) error {
		return fn(ctx, &connection{s, session, conn, stmts})
	})
}

// transaction collects statements that are sent in one round trip.
type transaction struct {
	*connection
	batch pgx.Batch
}

// begin starts a transaction with the guard (guarantee I2).
func (c *connection) begin() *transaction { return c.beginWithLockTimeout(nil) }

func (c *connection) beginWithLockTimeout(timeout *string) *transaction {
	tx := &transaction{connection: c}
	args := pgx.NamedArgs{"session_key": c.session.keys.session, "session_id": c.session.id, "lock_timeout": timeout}
	tx.queue("guard", args).QueryRow(func(row pgx.Row) error {
		const invalidText = "22P02"
		err := row.Scan(nil, nil, nil, nil)
		if server, ok := errors.AsType[*pgconn.PgError](err); ok && server.Code == invalidText {
			c.session.end()
			c.store.DB().Reconnect() // The pool may still lead to a previous primary.
			return errSessionEnded
		}
		return err
	})
	return tx
}

func (tx *transaction) queue(name string, args pgx.NamedArgs) *pgx.QueuedQuery {
	stmt := tx.stmts.Get(name)
	return tx.batch.Queue(stmt.SQL, stmt.Args(args)...)
}

// queueExec queues a statement and adds the number of changed rows to changed.
func (tx *transaction) queueExec(name string, args pgx.NamedArgs, changed *int) {
	tx.queue(name, args).Exec(func(tag pgconn.CommandTag) error {
		*changed += int(tag.RowsAffected())
		return nil
	})
}

func (tx *transaction) commit(ctx context.Context) error {
	return tx.store.CommitIfSameTable(ctx, tx.conn, &tx.batch, tx.stmts)
}

// commitWith appends a query to tx, commits, and returns the query's rows.
func commitWith[T any](ctx context.Context, tx *transaction, scan pgx.RowToFunc[T], name string, args pgx.NamedArgs) (found []T, err error) {
	tx.queue(name, args).Query(func(result pgx.Rows) (err error) {
		found, err = pgx.CollectRows(result, scan)
		return err
	})
	if err := tx.commit(ctx); err != nil {
		return nil, err
	}
	return found, nil
}
