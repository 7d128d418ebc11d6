package rows

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
)

// Config says which table a Store keeps claims in, and how.
type Config struct {
	Table   outbox.Table
	Mapping outbox.Mapping
	// Lease is how long a claim holds.
	Lease time.Duration
	// Order says which rows a claim takes first.
	Order Order
	// Retention says which rows Purge deletes; nil: none.
	Retention *Retention
	// QueueOwnershipCheck queues the check that this fleet still owns the table, ahead of each claim and renewal. It may be nil.
	QueueOwnershipCheck func(tx *pgx.Batch)
	// Check says why the table cannot serve. It runs between a change of the table and the next claim; it may be nil.
	Check func(context.Context) error
}

// Store keeps claims in the rows of one table. It may be used by several
// goroutines, but a batch by one at a time.
type Store struct {
	db         *outbox.DB
	config     Config
	configHash uint32
	// unchecked: the table has changed since Config.Check last passed.
	unchecked atomic.Bool

	mu struct {
		sync.Mutex
		// statements are made when the types of the columns are known; nil until
		// then, and again after the table has changed.
		statements *statements
		watermark  watermark
		outages    outages
		sequence   sequenceWatch
		lost       []lostClaim
		nextKey    *string // see pendingClaim
		rowsFit    int     // how many rows fit last time; 0: it did not matter
	}
}

// New makes the store of a table. It connects to nothing. The error is about the
// mapping.
func New(db *outbox.DB, config Config) (*Store, error) {
	if err := config.Mapping.Validate(); err != nil {
		return nil, fmt.Errorf("mapping of the table: %w", err)
	}
	var deleted []string
	if config.Retention != nil {
		deleted = config.Retention.Statuses
	}
	if err := config.Mapping.Supports(config.Order.ByKey, config.Order.ByPriority, deleted); err != nil {
		return nil, err
	}
	return &Store{db: db, config: config, configHash: config.ConfigHash()}, nil
}

// Capabilities are what the table can record.
func (s *Store) Capabilities() event.Capabilities { return outbox.Capabilities(s.config.Mapping) }

// responseMargin lets the server's own timeout fire first, which leaves the outcome known.
const responseMargin = 5 * time.Second

func (s *Store) responseTimeout() time.Duration { return s.db.StatementTimeout() + responseMargin }

// acquireTimeout bounds getting a connection, which may mean connecting to
// several addresses, twice.
const acquireTimeout = 30 * time.Second

func (s *Store) acquire(ctx context.Context) (*pgxpool.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, acquireTimeout)
	defer cancel()
	return s.db.Pool().Acquire(ctx)
}

// recordError names the operation in an error, and records an outage.
func (s *Store) recordError(ctx context.Context, operation string, err error) error {
	if err == nil {
		return nil
	}
	problem := s.db.Failed(err)
	code := outbox.Classify(problem).Code
	s.mu.Lock()
	defer s.mu.Unlock()
	// The caller's own timeout is no outage: a slow row may be its cause.
	if (isOutage(code) || operation == claiming && isTableLocked(err)) && ctx.Err() == nil {
		s.mu.outages.ongoing = true
	}
	return fmt.Errorf("%s: %w", operation, problem)
}

const maxTries = 5

// exec runs a guarded statement and returns the number of changed rows. It retries after a deadlock with another session.
func (s *Store) exec(ctx context.Context, update guardedUpdate, args func(*statements) pgx.NamedArgs) (changed int, err error) {
	err = retryOnConflict(func() error {
		return s.withConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *statements) error {
			tx := &pgx.Batch{}
			if update.extends {
				s.queueOwnershipCheck(tx)
			}
			tag, err := s.runIn(ctx, conn, tx, stmts.get(update.statement), args(stmts))
			changed = int(tag.RowsAffected())
			return err
		})
	})
	return changed, err
}

// withConnection gives fn a connection and the statements, for a bounded time. If the table has
// changed, fn runs again with new statements.
func (s *Store) withConnection(ctx context.Context, fn func(context.Context, *pgxpool.Conn, *statements) error) error {
	return retryOn(errTableChanged, func() error { return s.tryWithConnection(ctx, fn) })
}

func (s *Store) tryWithConnection(ctx context.Context, fn func(context.Context, *pgxpool.Conn, *statements) error) error {
	conn, err := s.acquire(ctx)
	if err != nil {
		return err
	}
	defer conn.Release()
	ctx, cancel := context.WithTimeout(ctx, s.responseTimeout())
	defer cancel()
	stmts, err := s.prepared(ctx, conn)
	if err != nil {
		return err
	}
	err = fn(ctx, conn, stmts)
	if isOutdated(ctx, conn, stmts.version, err) {
		s.forget(stmts)
		return errTableChanged
	}
	if isAboutLayout(err) {
		s.forget(stmts)
	}
	return err
}

func (s *Store) queueOwnershipCheck(tx *pgx.Batch) {
	if s.config.QueueOwnershipCheck != nil {
		s.config.QueueOwnershipCheck(tx)
	}
}

// run runs one statement in a transaction of its own.
func (s *Store) run(ctx context.Context, conn *pgxpool.Conn, stmt statement, args pgx.NamedArgs) (pgconn.CommandTag, error) {
	return s.runIn(ctx, conn, &pgx.Batch{}, stmt, args)
}

// runIn appends the statement to tx and commits it.
func (s *Store) runIn(ctx context.Context, conn *pgxpool.Conn, tx *pgx.Batch, stmt statement, args pgx.NamedArgs) (tag pgconn.CommandTag, err error) {
	tx.Queue(stmt.sql, stmt.args(args)...).Exec(func(t pgconn.CommandTag) error {
		tag = t
		return nil
	})
	return tag, s.commitIfUnchanged(ctx, conn, tx, stmt.version)
}

// query runs one statement in a transaction of its own and collects its rows.
func query[T any](ctx context.Context, s *Store, conn *pgxpool.Conn, scan pgx.RowToFunc[T], stmt statement, args pgx.NamedArgs) (found []T, err error) {
	tx := &pgx.Batch{}
	tx.Queue(stmt.sql, stmt.args(args)...).Query(func(rows pgx.Rows) (err error) {
		found, err = pgx.CollectRows(rows, scan)
		return err
	})
	return found, s.commitIfUnchanged(ctx, conn, tx, stmt.version)
}

// queryOne is query for a statement that always returns one row.
func queryOne[T any](ctx context.Context, s *Store, conn *pgxpool.Conn, scan pgx.RowToFunc[T], stmt statement, args pgx.NamedArgs) (found T, err error) {
	results, err := query(ctx, s, conn, scan, stmt, args)
	if err == nil && len(results) != 1 {
		err = errUnexpectedResult
	}
	if err != nil {
		return found, err
	}
	return results[0], nil
}

var errUnexpectedResult = errors.New("unexpected result shape from PostgreSQL")

func retryOnConflict(fn func() error) error {
	var err error
	for range maxTries {
		if err = fn(); !isConflict(err) {
			return err
		}
	}
	return err
}

func isConflict(err error) bool {
	var server *pgconn.PgError
	const serializationFailure, deadlockDetected, uniqueViolation = "40001", "40P01", "23505"
	if !errors.As(err, &server) {
		return false
	}
	// Another run of the same replay has just done one of the rows.
	isRecorded := server.Code == uniqueViolation && server.TableName == auditName
	return server.Code == serializationFailure || server.Code == deadlockDetected || isRecorded
}
