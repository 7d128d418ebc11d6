package shards

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/journal"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// session is all that a relay knows about its shards. It ends with the database session that holds
// their locks. Each of its fields guards its own state. In Store.withoutShards, owner and planner
// are nil.
type session struct {
	owner   *owner.Session
	cursor  *cursor.Cursor
	planner *planner
	// journal is nil unless delivery is exactly once.
	journal *journal.Journal
	load    *load
	retries retrySearch
	survey  survey
	sweep   sweep
	// readingWriters serialises the reads of pg_locks, because the cursor must get their results in
	// the order in which they were read.
	readingWriters sync.Mutex
	// nextWriters is when followTableByNeed may read pg_locks again.
	nextWriters timer
	// nextComparison is when a claim compares the sequence with all unpublished rows again.
	nextComparison timer
	// ctidPause runs after settle_sent.sql has failed or missed rows. Until it expires, settles find
	// rows by primary key instead of by ctid.
	ctidPause timer
	// firstStarted is the database's time at the start of the relay's first session.
	firstStarted time.Time
}

// viewAndSkip returns what a statement outside a claim needs to scan queued rows: a copy of the
// cursor, and the numbers of the published rows that the scan must skip.
func (s *session) viewAndSkip() (*cursor.View, []int64) {
	if s.planner == nil {
		return s.cursor.View(), []int64{}
	}
	s.planner.mu.Lock()
	defer s.planner.mu.Unlock()
	view := s.cursor.View()
	return view, s.planner.pendingNumbers(view)
}

// timer is safe for concurrent use. The zero timer has expired.
type timer struct{ end atomic.Pointer[time.Time] }

func (t *timer) reset(d time.Duration) { t.end.Store(new(time.Now().Add(d))) }

func (t *timer) hasExpired() bool {
	end := t.end.Load()
	return end == nil || !time.Now().Before(*end)
}

// resetIfExpired restarts an expired timer, and reports whether it did. Of several concurrent
// callers, only one gets true.
func (t *timer) resetIfExpired(d time.Duration) bool {
	end := t.end.Load()
	return t.hasExpired() && t.end.CompareAndSwap(end, new(time.Now().Add(d)))
}

func (s *Store) liveSession() *session {
	if session := s.session.Load(); session != nil && !session.owner.Ended() {
		return session
	}
	return nil
}

// join returns the live session, or opens one, and notes that the relay wants shards. If the relay
// was inactive or has used up a quarter of its lease, join first balances, which renews the lease
// and takes free shards.
func (s *Store) join(ctx context.Context) (*session, error) {
	session, err := s.connect(ctx)
	if err != nil {
		return nil, err
	}
	session.owner.WantShards()
	if session.owner.Role() != owner.Inactive && session.owner.HasFreshLease() {
		return session, nil
	}
	return session, session.owner.Balance(ctx)
}

// connect returns the session, or opens one.
func (s *Store) connect(ctx context.Context) (*session, error) {
	s.connecting.Lock()
	defer s.connecting.Unlock()
	if session := s.liveSession(); session != nil {
		return session, nil
	}
	conn, err := s.DB().Connect(ctx)
	if err != nil {
		s.DB().Reconnect() // The pool's idle connections may be using up a connection limit.
		return nil, err
	}
	p := &planner{cursor: cursor.New(), journal: s.newJournal()}
	if previous := s.session.Load(); previous != nil && p.journal == nil {
		// With a journal, the journal table lists the published rows that are still to be removed.
		p.pending = previous.planner.leftToNextSession()
	}
	tableLoad := &load{}
	p.owner, err = owner.Open(ctx, conn, owner.Config{
		Keys: owner.KeysOf(s.config.Table), Lease: s.config.Lease, Timeout: s.ResponseTimeout(),
		Taken: p.shardsTaken, Changed: s.signal, Hurried: s.hurryBalance,
		IsEnough: func() bool { return s.config.UsesSpares && tableLoad.isOneRelayEnough(time.Now()) },
		IsActive: func() bool { return tableLoad.isActive(time.Now()) },
		Link:     s.config.Link, Outpaced: s.config.Outpaced,
	})
	if err != nil {
		return nil, err
	}
	// The database may have failed over by the time that these positions are needed again.
	s.withoutShards.cursor.Forget()
	s.firstSession = cmp.Or(s.firstSession, p.owner.Started())
	opened := &session{owner: p.owner, cursor: p.cursor, planner: p, journal: p.journal, load: tableLoad, firstStarted: s.firstSession}
	s.prepareForDeadRows(ctx, opened)
	s.session.Store(opened)
	return opened, nil
}

// Changed signals that a claim may find events that the last one could not take.
func (s *Store) Changed() <-chan struct{} { return s.changed }

func (s *Store) signal() {
	select {
	case s.changed <- struct{}{}:
	default: // A signal is pending.
	}
}

// errSessionEnded means that the relay's shards may have other owners. The transaction has changed
// nothing.
var errSessionEnded = &problem.Problem{Code: problem.Unreachable, Err: errors.New("the session that held the relay's shards has ended")}

// connection is a pooled connection that works for one session.
type connection struct {
	*session
	store *Store
	conn  *pgxpool.Conn
	stmts *sqlstore.Statements
}

func (s *Store) withConnection(ctx context.Context, session *session, fn func(context.Context, *connection) error) error {
	if session.owner != nil && session.owner.Ended() {
		return errSessionEnded
	}
	return s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) error {
		return fn(ctx, &connection{session, s, conn, stmts})
	})
}

// hasTimeForStatement says whether the server's timeout would end another statement before ctx
// does, which keeps the connection usable and the outcome known.
func (c *connection) hasTimeForStatement(ctx context.Context) bool {
	end, _ := ctx.Deadline()
	return time.Until(end) > c.store.DB().StatementTimeout()
}

// transaction collects statements that are sent in one round trip.
type transaction struct {
	*connection
	batch pgx.Batch
}

// begin starts a transaction that fails if the session has ended (guarantee I2).
func (c *connection) begin() *transaction { return c.beginWithLockTimeout(nil) }

func (c *connection) beginWithLockTimeout(timeout *string) *transaction {
	tx := &transaction{connection: c}
	if c.owner == nil {
		return tx
	}
	key, id := c.owner.Lock()
	tx.queue("guard", pgx.NamedArgs{"session_key": key, "session_id": id, "lock_timeout": timeout}).QueryRow(func(row pgx.Row) error {
		err := row.Scan(nil, nil, nil, nil)
		if postgres.GuardReason(err) != "" {
			c.owner.End()
			c.store.signal()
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

// queueAll queues a query, whose rows are in found after the commit.
func queueAll[T any](tx *transaction, found *[]T, scan pgx.RowToFunc[T], name string, args pgx.NamedArgs) {
	tx.queue(name, args).Query(func(result pgx.Rows) (err error) {
		*found, err = pgx.CollectRows(result, scan)
		return err
	})
}

// queueOne is queueAll for a query that returns one row, whose columns are named like the fields of
// T.
func queueOne[T any](tx *transaction, found *T, name string, args pgx.NamedArgs) {
	tx.queue(name, args).Query(func(result pgx.Rows) (err error) {
		*found, err = pgx.CollectExactlyOneRow(result, pgx.RowToStructByName[T])
		return err
	})
}

// commitWith appends a query to tx, commits, and returns the query's rows.
func commitWith[T any](
	ctx context.Context, tx *transaction, scan pgx.RowToFunc[T], name string, args pgx.NamedArgs,
) (found []T, err error) {
	queueAll(tx, &found, scan, name, args)
	if err := tx.commit(ctx); err != nil {
		return nil, err
	}
	return found, nil
}
