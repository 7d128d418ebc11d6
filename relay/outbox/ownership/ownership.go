package ownership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// maxIdleTimeout limits how long a stalled or unreachable relay owns the table, unless its lease is
// shorter.
const maxIdleTimeout = 15 * time.Second

// Config identifies the table and the relay that wants to own it.
type Config struct {
	Table outbox.Table
	// Fleet and ConfigHash are equal for relays that may claim side by side.
	Fleet, ConfigHash uint32
	// Lease shortens the idle timeout of the session. It may be zero.
	Lease time.Duration
	// Absence is how long the table must have no owner before a refused relay takes over.
	Absence time.Duration
	// Claims returns the database's time, and when the last lease of a claim with another config hash
	// expires, or zero if there is none. sawOthers says whether relays of another fleet or config hash
	// were seen. A table that does not record a claim's config hash has only that to go by.
	Claims func(ctx context.Context, q postgres.Querier, sawOthers bool) (now, until time.Time, err error)
	// Admit is called before each attempt to take the table, with the tables that share its rows. If
	// it returns an error, the relay does not take the table. It may be nil.
	Admit func(ctx context.Context, related []outbox.Table) error
	// FleetName names the ownership session in pg_stat_activity, where other fleets read it. It may be
	// empty.
	FleetName string
	// OnNotification receives the session's notifications, for a caller of WithSession that has run
	// LISTEN. It may be nil.
	OnNotification pgconn.NotificationHandler
	// Log gets a line for each backend that the relay ends. It may be nil.
	Log *slog.Logger
}

func (c Config) idleTimeout() time.Duration {
	return min(cmp.Or(c.Lease, maxIdleTimeout), maxIdleTimeout)
}

// Ownership is one relay's hold on a table. It is safe for concurrent use.
type Ownership struct {
	db     *postgres.DB
	config Config
	// connMu guards all fields below but the atomic ones.
	connMu sync.Mutex
	// conn is the ownership session, or nil.
	conn    *pgx.Conn
	waiting waiting
	// isShownAsRival: the session holds the lock by which the owner sees that this fleet waits.
	isShownAsRival bool
	// hasTransactionTimeout is set if the server ends all hung transactions itself.
	hasTransactionTimeout bool
	// heldID is the session id while the locks are held, otherwise 0.
	heldID uint32
	// sessionID is QueueCheck's copy of heldID. QueueCheck clears it when it finds that the session
	// has ended.
	sessionID atomic.Uint32
	// related are the tables that share rows with the table, as of the last attempt to take it.
	related atomic.Pointer[[]outbox.Table]
}

// waiting is the state of a relay that does not own the table yet.
type waiting struct {
	// owner is the last other fleet seen to own the table, or nil.
	owner *uint32
	// unownedSince is zero while other relays own the table.
	unownedSince time.Time
	// sawOthers: relays of another fleet or config hash were seen.
	sawOthers bool
	// until is when the previous owner's leases expire by the database's clock; zero if not read yet.
	until time.Time
}

// New does not connect; Keep does.
func New(db *postgres.DB, config Config) *Ownership {
	config.Log = cmp.Or(config.Log, slog.New(slog.DiscardHandler))
	return &Ownership{db: db, config: config}
}

// KeepEvery is the interval at which Keep must be called: about a quarter of the session's idle
// timeout.
func (o *Ownership) KeepEvery() time.Duration { return o.config.idleTimeout() * 4 / 15 }

// Keep acquires or confirms ownership. Call it at the interval KeepEvery, also after errors. The
// error is an *problem.Problem: TableOwnedBy, RelaysOfBefore, one of Config.Admit, or a database
// error.
func (o *Ownership) Keep(ctx context.Context) error {
	o.connMu.Lock()
	defer o.connMu.Unlock()
	if errors.Is(ctx.Err(), context.Canceled) {
		// The relay began to stop while this call waited for WithSession. A heartbeat would fail and
		// close the session, which the relay still needs to announce that it releases the wake lock.
		return fmt.Errorf("keep table ownership: %w", o.db.Classify(ctx.Err()))
	}
	if o.db.Pooling() == settings.PoolingTransaction {
		return o.keepWithoutLocks(ctx)
	}
	if o.heldID != 0 {
		isSessionLost := o.sessionID.Load() == 0 || o.heartbeat(ctx) != nil
		if isSessionLost {
			o.end(ctx)
		} else if isOwn := o.endHungTransactions(ctx); isOwn {
			o.end(ctx)
		}
	}
	if o.heldID != 0 {
		return nil
	}
	err := o.acquire(ctx)
	p := o.db.Classify(err)
	switch {
	case err == nil:
		o.waiting = waiting{}
		return nil
	case p.Code == problem.TableOwnedBy || p.Code == problem.DestinationProtected:
		o.showAsRival(ctx)
	case p.Code != problem.RelaysOfBefore && p.Code != problem.Unchecked:
		o.end(ctx)
		o.waiting.unownedSince = time.Time{} // The table may have had an owner during the error.
	}
	return fmt.Errorf("acquire table ownership: %w", p)
}

// keepWithoutLocks is Keep behind a pooler in transaction mode, where no session can hold locks. It
// fails until the relay is admitted and the leases of previous relays have expired, and always
// succeeds from then on.
func (o *Ownership) keepWithoutLocks(ctx context.Context) error {
	if o.heldID != 0 {
		return nil
	}
	related, _, err := RelatedTables(ctx, o.db.Pool(), o.config.Table)
	if err == nil {
		err = cmp.Or(o.admit(ctx, related), o.checkLeasesExpired(ctx, o.db.Pool()))
	}
	if err != nil {
		return fmt.Errorf("acquire table ownership: %w", o.db.Classify(err))
	}
	o.heldID = 1
	return nil
}

func (o *Ownership) admit(ctx context.Context, related []outbox.Table) error {
	if o.config.Admit == nil {
		return nil
	}
	return o.config.Admit(ctx, related)
}

// End closes the ownership session, which releases the locks.
func (o *Ownership) End(ctx context.Context) {
	o.connMu.Lock()
	defer o.connMu.Unlock()
	o.end(ctx)
}

// WithSession lends the session to fn while the relay owns the table, and otherwise reports false.
// Keep waits for fn.
func (o *Ownership) WithSession(fn func(*pgx.Conn)) bool {
	o.connMu.Lock()
	defer o.connMu.Unlock()
	if o.heldID == 0 || o.conn == nil || o.conn.IsClosed() {
		return false
	}
	fn(o.conn)
	return true
}

func (o *Ownership) end(ctx context.Context) {
	o.heldID, o.isShownAsRival = 0, false
	o.sessionID.Store(0)
	if o.conn == nil {
		return
	}
	postgres.CloseSession(ctx, o.conn)
	o.conn = nil
}

func (o *Ownership) heartbeat(ctx context.Context) error {
	session, err := queryRow[struct{ PID int32 }](ctx, o.conn, "ownership_heartbeat", nil)
	if err != nil {
		return err
	}
	return postgres.RequireBackend(o.conn, session.PID)
}

func (o *Ownership) connect(ctx context.Context) error {
	if o.conn != nil {
		return nil
	}
	conn, err := o.db.ConnectToListen(ctx, o.config.OnNotification)
	if isConnectionLimit(err) {
		o.db.Reconnect() // The pool's idle connections may be using up the limit.
	}
	if err != nil {
		return err
	}
	o.conn = conn
	type row struct {
		Timeout, Name         string
		HasTransactionTimeout bool
	}
	session, err := queryRow[row](ctx, postgres.Guard(conn), "ownership_session", pgx.StrictNamedArgs{
		"timeout": fmt.Sprintf("%dms", o.config.idleTimeout().Milliseconds()), "prefix": namePrefix, "fleet": o.config.FleetName,
	})
	o.hasTransactionTimeout = session.HasTransactionTimeout && !postgres.IsPooled(conn)
	return err
}

func isConnectionLimit(err error) bool {
	const tooManyConnections = "53300"
	server, ok := errors.AsType[*pgconn.PgError](err)
	return ok && server.Code == tooManyConnections
}

// acquire reads the locks of other relays and takes its own, both under the mutex.
func (o *Ownership) acquire(ctx context.Context) error {
	if err := o.connect(ctx); err != nil {
		return err
	}
	o.endHungTransactions(ctx) // A hung claim would keep this relay from the table.
	related, root, err := RelatedTables(ctx, o.conn, o.config.Table)
	if err != nil {
		return err
	}
	o.related.Store(&related)
	refusal := o.admit(ctx, related) // It waits for the pool, so it runs before the mutex is taken.
	if _, err := o.conn.Exec(ctx, postgres.BeginSQL); err != nil {
		return err
	}
	defer o.rollbackUnlessHeld(context.WithoutCancel(ctx))
	// postgres.Guard is needed only for this statement, because the rest of the transaction runs in
	// the same backend.
	mutex := pgx.StrictNamedArgs{"key": signed(key(mutexLock, root))}
	if _, err := postgres.Guard(o.conn).Exec(ctx, templates.Render("ownership_mutex", nil), mutex); err != nil {
		return err
	}
	locks, err := readLocks(ctx, o.conn, related)
	if err != nil {
		return err
	}
	// checkAvailable runs even if Admit has refused the relay, because it records who owns the table.
	// A relay that is admitted later thus still waits for Config.Absence before it takes over.
	taken := o.checkAvailable(ctx, summarizeLocks(locks, o.config.Fleet, o.config.ConfigHash))
	switch {
	case refusal != nil && (taken == nil || postgres.Classify(refusal).Code == problem.DestinationProtected):
		return refusal
	case taken != nil:
		return taken
	default:
		return o.lock(ctx)
	}
}

func (o *Ownership) rollbackUnlessHeld(ctx context.Context) {
	if o.heldID != 0 {
		return
	}
	if _, err := o.conn.Exec(ctx, postgres.RollbackSQL); err != nil {
		_ = o.conn.Close(ctx) // Closing releases the mutex too.
	}
}

// checkAvailable returns nil if this relay may own the table.
func (o *Ownership) checkAvailable(ctx context.Context, seen lockHolders) error {
	w := &o.waiting
	if seen.fleet != nil || seen.otherConfigHash || seen.orphanedClaim {
		w.unownedSince, w.until = time.Time{}, time.Time{}
		w.sawOthers = w.sawOthers || !seen.orphanedClaim
	} else if w.unownedSince.IsZero() {
		w.unownedSince = time.Now()
	}
	switch {
	case seen.fleet != nil:
		w.owner = seen.fleet
		return ownedBy(*seen.fleet)
	case seen.otherConfigHash:
		return previousRelaysActive("relays of this fleet still use the table with incompatible settings, " +
			"such as another delivery, ordering or mapping: this one starts when they have stopped")
	case seen.orphanedClaim:
		return previousRelaysActive("a relay that lost table ownership is still claiming")
	case seen.peers:
		return nil
	case w.owner != nil && time.Since(w.unownedSince) < o.config.Absence:
		return ownedBy(*w.owner)
	}
	return o.checkLeasesExpired(ctx, o.conn)
}

// checkLeasesExpired fails until the leases found by its first call have expired. Later leases are
// ignored: they come from publishers that do not respect table ownership, and waiting for those
// might never end.
func (o *Ownership) checkLeasesExpired(ctx context.Context, q postgres.Querier) error {
	now, until, err := o.config.Claims(ctx, q, o.waiting.sawOthers)
	if err != nil {
		return err
	}
	if first := o.waiting.until; !first.IsZero() && first.Before(until) {
		until = first
	}
	o.waiting.until = until
	if now.Before(until) {
		return previousRelaysActive("leases of previous relays have not expired")
	}
	return nil
}

func ownedBy(fleet uint32) error {
	return &problem.Problem{
		Code:    problem.TableOwnedBy,
		Details: []string{fmt.Sprintf("%08x", fleet)},
		Err:     errors.New("another fleet owns the table: this one takes over when those relays have stopped"),
	}
}

func previousRelaysActive(text string) error {
	return &problem.Problem{Code: problem.RelaysOfBefore, Err: errors.New(text)}
}

// lock takes the locks, which outlive the transaction.
func (o *Ownership) lock(ctx context.Context) error {
	t := o.config.Table
	sessionID := rand.Uint32() | 1 //nolint:gosec // It must be unique, not secret; 0 means no session.
	type row struct {
		Fleet, ConfigHash, Relay string // void results
		Acquired                 bool
	}
	result, err := queryRow[row](ctx, o.conn, "ownership_acquire", pgx.StrictNamedArgs{
		"fleet_key": signed(key(fleetLock, t)), "fleet": signed(o.config.Fleet),
		"config_hash_key": signed(key(configHashLock, t)), "config_hash": signed(o.config.ConfigHash),
		"session_key": signed(key(sessionLock, t)), "session_id": signed(sessionID),
		"relay_key": relayLockKey, "relay_id": o.db.RelayID(),
	})
	if err != nil {
		return err
	}
	if !result.Acquired {
		return errors.New("the ownership session id is already in use")
	}
	if _, err := o.conn.Exec(ctx, postgres.CommitSQL); err != nil {
		return err
	}
	o.heldID = sessionID
	o.sessionID.Store(sessionID)
	return nil
}

// QueueCheck queues a statement that fails the transaction if ownership is lost. It must precede
// every claim and renewal.
func (o *Ownership) QueueCheck(batch *pgx.Batch) {
	if o.db.Pooling() == settings.PoolingTransaction {
		return
	}
	t, sessionID := o.config.Table, o.sessionID.Load()
	args := pgx.StrictNamedArgs{
		"claim_key":   signed(key(claimLock, t)),
		"session_key": signed(key(sessionLock, t)),
		"session_id":  signed(sessionID),
	}
	batch.Queue(guardSQL, args).QueryRow(func(row pgx.Row) error {
		err := row.Scan(nil)
		if reason := postgres.GuardReason(err); reason != "" {
			o.sessionID.CompareAndSwap(sessionID, 0) // Keep may already have opened a new session.
			return &problem.Problem{Code: problem.TableNotOwned, Err: errors.New("table ownership lost: " + reason)}
		}
		return err
	})
}
