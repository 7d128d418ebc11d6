package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// Config says which table a store serves, and how.
type Config struct {
	Table   outbox.Table
	Mapping outbox.Mapping
	// Lease is how long a claim holds.
	Lease time.Duration
	// Order says which rows a claim takes first.
	Order Order
	// Retention says which rows Purge deletes; nil: none.
	Retention *Retention
	// KeyFormat is settings.Settings.KeyFormat.
	KeyFormat string
	// ExactlyOnce makes claims by shard keep a journal. InDoubt is told of events that may be
	// published twice; it may be nil.
	ExactlyOnce bool
	InDoubt     func(cause string, eventIDs []string)
	// Interfered is told how many rows someone else has changed or deleted while their events were in
	// flight; it may be nil.
	Interfered func(changed, vanished int)
	// UsesSpares lets one relay keep all shards while it keeps up. Otherwise relays always divide
	// them.
	UsesSpares bool
	// Link returns the state of the link to the brokers, so that a relay whose own link is too slow
	// can leave its shards to the others. Outpaced is told when it does. Set both or neither.
	Link     func() event.Link
	Outpaced func()
	// QueueOwnershipCheck queues the check that this fleet still owns the table, ahead of each claim
	// and renewal. It may be nil.
	QueueOwnershipCheck func(tx *pgx.Batch)
	// Check returns an error if relays cannot use the table. It runs between a change of the table and
	// the next claim; it may be nil.
	Check func(context.Context) error
}

// FilterTerms are the filter's part of a config hash. There are none without a filter, because
// stored claim tokens hold the hash, which must keep its value.
func FilterTerms(m outbox.Mapping) []string {
	if m.Filter.Column == "" {
		return nil
	}
	return append([]string{"filter", m.Filter.Column}, slices.Sorted(slices.Values(m.Filter.Values))...)
}

// KeyTerms are the key encoding's part of a config hash, because relays with two encodings would
// send a key to two partitions. There are none for keys that are sent as they are stored.
func KeyTerms(keyFormat string) []string {
	if keyFormat == "" {
		return nil
	}
	return []string{"key encoding", keyFormat}
}

// Dialect is the SQL of one store.
type Dialect struct {
	// Templates come from ParseTemplates. They must include replay.sql, retention.sql and
	// "isReplayable".
	Templates postgres.Templates
	Values    func(Layout) Values
}

// Table runs the statements of a store. It is safe for concurrent use.
type Table struct {
	db       *postgres.DB
	config   Config
	dialect  Dialect
	onChange func()
	// uncheckedChanges counts the changes of the table since Config.Check last passed.
	uncheckedChanges atomic.Int64
	columnTypes      atomic.Pointer[event.ColumnTypes]
	sightings        sightings
	purgeLimit       RowLimit

	mu struct {
		sync.Mutex
		// statements is nil until the layout has been read, and again after the table has changed.
		statements *Statements
	}
}

// NewTable validates the mapping without connecting. onChange is called when the table's definition
// has changed.
func NewTable(db *postgres.DB, config Config, dialect Dialect, onChange func()) (*Table, error) {
	if err := config.Mapping.Validate(); err != nil {
		return nil, fmt.Errorf("mapping of the table: %w", err)
	}
	var deleted []string
	if config.Retention != nil {
		deleted = config.Retention.Statuses
	}
	needsKey := config.Order.ByKey && !config.Order.OrdersTable
	if err := config.Mapping.Supports(needsKey, config.Order.ByPriority, deleted); err != nil {
		return nil, err
	}
	return &Table{db: db, config: config, dialect: dialect, onChange: onChange}, nil
}

// DB is the table's database.
func (s *Table) DB() *postgres.DB { return s.db }

// Capabilities are what the table can record.
func (s *Table) Capabilities() event.Capabilities { return outbox.Capabilities(s.config.Mapping) }

// ColumnTypes are those of the latest layout. They are nil before the first statement.
func (s *Table) ColumnTypes() *event.ColumnTypes { return s.columnTypes.Load() }

// responseMargin lets the server's own timeout fire first, which leaves the outcome known.
const responseMargin = 5 * time.Second

// ResponseTimeout bounds the wait for one transaction.
func (s *Table) ResponseTimeout() time.Duration { return s.db.StatementTimeout() + responseMargin }

// acquireTimeout bounds getting a connection. That may mean trying several addresses twice: once to
// test new credentials, and once for the connection itself.
const acquireTimeout = 30 * time.Second

func (s *Table) acquire(ctx context.Context) (conn *pgxpool.Conn, release func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, acquireTimeout)
	defer cancel()
	return s.db.Acquire(ctx)
}

// WithConnection gives fn a connection and the statements, for a bounded time. If the table has
// changed, fn runs again with new statements.
func (s *Table) WithConnection(ctx context.Context, fn func(context.Context, *pgxpool.Conn, *Statements) error) error {
	return retryOn(errTableChanged, func() error {
		for try := 0; ; try++ {
			if err := s.tryWithConnection(ctx, try < narrowTries, fn); !errors.Is(err, errPartitionFilled) {
				return err
			}
		}
	})
}

func (s *Table) tryWithConnection(ctx context.Context, skipEmpty bool, fn func(context.Context, *pgxpool.Conn, *Statements) error) error {
	conn, release, err := s.acquire(ctx)
	if err != nil {
		return err
	}
	defer release()
	ctx, cancel := context.WithTimeout(ctx, s.ResponseTimeout())
	defer cancel()
	whole, err := s.prepared(ctx, conn)
	if err != nil {
		return err
	}
	stmts := whole
	if skipEmpty {
		stmts, err = s.narrow(ctx, conn, whole)
	}
	if err == nil {
		err = fn(ctx, conn, stmts)
	}
	switch {
	case errors.Is(err, errPartitionFilled):
		whole.widen(stmts)
	case isOutdated(ctx, conn, whole.version, err):
		s.forget(whole)
		return errTableChanged
	case isAboutLayout(err):
		s.forget(whole)
	}
	return err
}

// QueueOwnershipCheck makes tx fail unless this fleet owns the table.
func (s *Table) QueueOwnershipCheck(tx *pgx.Batch) {
	if s.config.QueueOwnershipCheck != nil {
		s.config.QueueOwnershipCheck(tx)
	}
}

// ReportInterference calls Config.Interfered, unless both counts are zero.
func (s *Table) ReportInterference(changed, vanished int) {
	if s.config.Interfered != nil && changed+vanished > 0 {
		s.config.Interfered(changed, vanished)
	}
}

// Run runs one statement in a transaction of its own.
func (s *Table) Run(ctx context.Context, conn *pgxpool.Conn, stmt Query, args pgx.NamedArgs) (pgconn.CommandTag, error) {
	return s.RunIn(ctx, conn, &pgx.Batch{}, stmt, args)
}

// RunIn appends the statement to tx and commits it.
func (s *Table) RunIn(
	ctx context.Context, conn *pgxpool.Conn, tx *pgx.Batch, stmt Query, args pgx.NamedArgs,
) (tag pgconn.CommandTag, err error) {
	tx.Queue(stmt.SQL, stmt.Args(args)...).Exec(func(t pgconn.CommandTag) error {
		tag = t
		return nil
	})
	err = s.CommitIfSameTable(ctx, conn, tx, stmt.source)
	return tag, err
}

// QueryAll runs one statement in a transaction of its own and collects its rows.
func QueryAll[T any](
	ctx context.Context, s *Table, conn *pgxpool.Conn, scan pgx.RowToFunc[T], stmt Query, args pgx.NamedArgs,
) (found []T, err error) {
	tx := &pgx.Batch{}
	tx.Queue(stmt.SQL, stmt.Args(args)...).Query(func(rows pgx.Rows) (err error) {
		found, err = pgx.CollectRows(rows, scan)
		return err
	})
	err = s.CommitIfSameTable(ctx, conn, tx, stmt.source)
	return found, err
}

// QueryOne is QueryAll for a statement that always returns one row.
func QueryOne[T any](
	ctx context.Context, s *Table, conn *pgxpool.Conn, scan pgx.RowToFunc[T], stmt Query, args pgx.NamedArgs,
) (found T, err error) {
	results, err := QueryAll(ctx, s, conn, scan, stmt, args)
	if err == nil && len(results) != 1 {
		err = ErrUnexpectedResult
	}
	if err != nil {
		return found, err
	}
	return results[0], nil
}

// Order says which rows a claim takes first.
type Order struct {
	// With ByKey, an event is never claimed before an earlier unresolved event of its key. With Halt,
	// an earlier event that has FAILED blocks it too.
	ByKey, Halt bool
	// OrdersTable makes all rows count as one key, whatever keys their records have. It requires
	// ByKey, and claims by shard.
	OrdersTable bool
	// ByPriority claims the larger priority first. OldestPercent of each claim still goes to the rows
	// that have been due longest. ByPriority cannot be combined with ByKey.
	ByPriority    bool
	OldestPercent int
}

func isInteger(column outbox.Column) bool {
	return slices.Contains([]string{"bigint", "integer", "smallint"}, column.Type)
}

// Problem says why the table cannot be ordered by key, which needs a number that rises with every
// insert.
func (o Order) Problem(m outbox.Mapping, l Layout) *problem.Problem {
	column, sequence := l.Columns[m.Order()], l.Sequence
	var why string
	switch {
	case !o.ByKey && !m.ByShard():
		return nil
	case !isInteger(column):
		why = fmt.Sprintf("is of type %s: map columns.sequence", column.Type)
	case !column.NotNull:
		why = "may be NULL: forbid it"
	case !o.ByKey:
		return nil
	case sequence.OID == 0 && column.Unpartitioned:
		why = "is not drawn from a sequence: add an identity column and map it as columns.sequence, " +
			"or name the sequence that a trigger or the application draws from by ALTER SEQUENCE ... OWNED BY"
	case sequence.OID == 0:
		why = "is not drawn from one sequence over all partitions: make it an identity of the partitioned table, " +
			"or let the table and its partitions have the same sequence for a default"
	case sequence.Cache > 1 || sequence.Increment < 0:
		why = "has a sequence that falls, or that hands out numbers in blocks to each session: give it CACHE 1 and a positive INCREMENT"
	case !sequence.Automatic && sequence.Increment > 1:
		why = "has a sequence from which the application draws numbers in blocks: add an identity column and map it as columns.sequence"
	case sequence.Cycles:
		why = "has a sequence that starts again at its end: give it NO CYCLE"
	default:
		return nil
	}
	needs := "order by key needs a number that rises with every insert"
	if !o.ByKey {
		needs = "claims by shard need an integer in every row, even without ordering"
	}
	return &problem.Problem{
		Code:    problem.ColumnsMistyped,
		Details: []string{"sequence"},
		Err:     fmt.Errorf("%s, and %q %s", needs, m.Order(), why),
	}
}
