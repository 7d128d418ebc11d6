package ownership

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

var (
	//go:embed sql/ownership_related_tables.sql
	relativesSQL string
	//go:embed sql/ownership_locks.sql
	locksSQL string
	//go:embed sql/ownership_acquire.sql
	takeSQL string
	//go:embed sql/ownership_guard.sql
	guardSQL string
)

const (
	// idleLimit is when the server ends a session that nothing was heard of: a frozen
	// relay, or one on a lost node, keeps the table no longer. Keep is to be called
	// several times within it.
	idleLimit = 15 * time.Second
	// partingTime bounds the polite end of a session.
	partingTime = time.Second
)

// Config says whose table it is to be.
type Config struct {
	Table outbox.Table
	// Fleet and Contract are tags: numbers that are the same for relays that may work
	// together.
	Fleet, Contract uint32
	// Absence is for how long the fleet that has refused us must have been away.
	Absence time.Duration
	// Claims says until when claims are alive that relays with another contract have
	// made, and what time it is now. Zero: there are none. Where the table does not
	// say who has made a claim, known tells whether there were such relays.
	Claims func(ctx context.Context, q outbox.Querier, known bool) (now, until time.Time, err error)
}

// Ownership is one relay's. All but Guard is for one goroutine at a time.
type Ownership struct {
	db     *outbox.DB
	config Config
	// conn is the session that has the locks, or waits for them; nil: there is none.
	conn    *pgx.Conn
	pid     int32
	waiting waiting
	// held is the number of the session that has the locks; 0: it has none.
	held uint32
	// proof is the same for Guard, until a claim finds that session gone.
	proof atomic.Uint32
}

// waiting is what was seen since the table was last ours.
type waiting struct {
	// owner has refused us; nil: nobody has.
	owner *uint32
	// vacant is since when nobody else has had the table; zero: somebody has.
	vacant time.Time
	// known: there were relays with another contract, or of another fleet.
	known bool
	// until is when the claims of before end at the latest, on the database's clock;
	// zero: nobody has looked since others have gone.
	until time.Time
}

// New returns an ownership that owns nothing before Keep.
func New(db *outbox.DB, config Config) *Ownership { return &Ownership{db: db, config: config} }

// Keep makes the table ours, or makes sure that it still is. It is to be called
// every few seconds, also while it fails. The error is an *outbox.Problem:
// TableOwnedBy, RelaysOfBefore, or about the database.
func (o *Ownership) Keep(ctx context.Context) error {
	if o.db.Pooling() == outbox.TransactionPooling {
		return o.keepUnproven(ctx)
	}
	if o.held != 0 && (o.proof.Load() == 0 || o.beat(ctx) != nil) {
		o.End(ctx)
	}
	if o.held != 0 {
		return nil
	}
	err := o.take(ctx)
	problem := outbox.Classify(err)
	switch {
	case err == nil:
		o.waiting = waiting{}
		return nil
	case problem.Code != outbox.TableOwnedBy && problem.Code != outbox.RelaysOfBefore:
		o.End(ctx)
		o.waiting.vacant = time.Time{} // Nobody knows who has had it meanwhile.
	}
	return fmt.Errorf("own the table: %w", problem)
}

// keepUnproven passes the barrier once, as far as it can be seen.
func (o *Ownership) keepUnproven(ctx context.Context) error {
	if o.held != 0 {
		return nil
	}
	if err := o.outlive(ctx, o.db.Pool()); err != nil {
		return fmt.Errorf("own the table: %w", outbox.Classify(err))
	}
	o.held = 1
	return nil
}

// End gives the table up, or the wait for it.
func (o *Ownership) End(ctx context.Context) {
	o.held = 0
	o.proof.Store(0)
	if o.conn == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), partingTime)
	defer cancel()
	_ = o.conn.Close(ctx) // Impolitely, then.
	o.conn = nil
}

// beat keeps the session from being idle, and finds out whether it is the same.
func (o *Ownership) beat(ctx context.Context) error {
	var pid int32
	if err := o.conn.QueryRow(ctx, "SELECT pg_catalog.pg_backend_pid()").Scan(&pid); err != nil {
		return err
	}
	if pid != o.pid {
		return outbox.ErrSharedSession
	}
	return nil
}

func (o *Ownership) connect(ctx context.Context) error {
	if o.conn != nil {
		return nil
	}
	conn, err := o.db.Connect(ctx)
	if isFull(err) {
		o.db.Reconnect() // Our own idle connections may be what leaves no room.
	}
	if err != nil {
		return err
	}
	o.conn = conn
	return conn.QueryRow(ctx, "SELECT pg_catalog.pg_backend_pid(), pg_catalog.set_config('idle_session_timeout', $1, false)",
		fmt.Sprintf("%dms", idleLimit.Milliseconds())).Scan(&o.pid, nil)
}

// isFull: the server gives the role, or anybody, no further connection.
func isFull(err error) bool {
	const tooManyConnections = "53300"
	server, ok := errors.AsType[*pgconn.PgError](err)
	return ok && server.Code == tooManyConnections
}

// take looks and takes, alone behind the door.
func (o *Ownership) take(ctx context.Context) error {
	if err := o.connect(ctx); err != nil {
		return err
	}
	tx, err := o.conn.Begin(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback(context.WithoutCancel(ctx)) }() // Nothing is left to be undone after a commit.
	related, root, err := relatives(ctx, tx, o.config.Table)
	if err != nil {
		return err
	}
	if _, err := tx.Exec(ctx, "SELECT pg_catalog.pg_advisory_xact_lock($1::pg_catalog.int4, 0)", signed(key(ofDoor, root))); err != nil {
		return err
	}
	locks, err := locksOf(ctx, tx, related)
	if err != nil {
		return err
	}
	if err := o.admit(ctx, tx, read(locks, o.config.Fleet, o.config.Contract)); err != nil {
		return err
	}
	return o.lock(ctx, tx)
}

// admit says whether the table may be taken.
func (o *Ownership) admit(ctx context.Context, tx pgx.Tx, seen others) error {
	w := &o.waiting
	if seen.fleet != nil || seen.before || seen.remains {
		w.vacant, w.until = time.Time{}, time.Time{}
		w.known = w.known || !seen.remains
	} else if w.vacant.IsZero() {
		w.vacant = time.Now()
	}
	switch {
	case seen.fleet != nil:
		w.owner = seen.fleet
		return ownedBy(*seen.fleet)
	case seen.before:
		return relaysOfBefore("relays of this fleet work on the table with settings that these cannot work beside")
	case seen.remains:
		return relaysOfBefore("a relay that has lost the table is still claiming")
	case seen.peers:
		return nil
	case w.owner != nil && time.Since(w.vacant) < o.config.Absence:
		return ownedBy(*w.owner)
	}
	return o.outlive(ctx, tx)
}

// outlive waits for the end of what was claimed by the time of the first look. Claims
// that come later are not of our kind, and nobody has to wait for those.
func (o *Ownership) outlive(ctx context.Context, q outbox.Querier) error {
	now, until, err := o.config.Claims(ctx, q, o.waiting.known)
	if err != nil {
		return err
	}
	if first := o.waiting.until; !first.IsZero() && first.Before(until) {
		until = first
	}
	o.waiting.until = until
	if now.Before(until) {
		return relaysOfBefore("claims of relays of before have not run out")
	}
	return nil
}

func ownedBy(fleet uint32) error {
	return &outbox.Problem{
		Code: outbox.TableOwnedBy, Slots: []string{fmt.Sprintf("%08x", fleet)}, Err: errors.New("another fleet works on the table"),
	}
}

func relaysOfBefore(text string) error {
	return &outbox.Problem{Code: outbox.RelaysOfBefore, Err: errors.New(text)}
}

// lock takes the locks, which outlive the transaction.
func (o *Ownership) lock(ctx context.Context, tx pgx.Tx) error {
	t := o.config.Table
	proof := rand.Uint32() | 1 //nolint:gosec // It has to be rare, not secret; 0 is no number.
	var alone bool
	err := tx.QueryRow(ctx, takeSQL, signed(key(ofFleet, t)), signed(o.config.Fleet), signed(key(ofContract, t)), signed(o.config.Contract),
		signed(key(ofSession, t)), signed(proof)).Scan(nil, nil, &alone)
	if err != nil {
		return err
	}
	if !alone {
		return errors.New("the session's number is taken")
	}
	if err := tx.Commit(ctx); err != nil {
		return err
	}
	o.held = proof
	o.proof.Store(proof)
	return nil
}

// relatives are the tables that share rows with t, itself included, and their root.
func relatives(ctx context.Context, q outbox.Querier, t outbox.Table) (all []outbox.Table, root outbox.Table, err error) {
	found, err := q.Query(ctx, relativesSQL, t.Schema, t.Name)
	if err != nil {
		return nil, root, err
	}
	var one outbox.Table
	var isRoot bool
	_, err = pgx.ForEachRow(found, []any{&one.Schema, &one.Name, &isRoot}, func() error {
		all = append(all, one)
		if isRoot {
			root = one
		}
		return nil
	})
	if err == nil && len(all) == 0 {
		err = &outbox.Problem{Code: outbox.TableMissing, Err: errors.New("there is no such table")}
	}
	return all, root, err
}

// locksOf are the locks that others hold on any of the tables.
func locksOf(ctx context.Context, q outbox.Querier, tables []outbox.Table) ([]lock, error) {
	subjects := map[uint32]subject{}
	var keys []uint32
	for _, t := range tables {
		for _, s := range []subject{ofFleet, ofContract, ofSession, ofClaim} {
			subjects[key(s, t)] = s
			keys = append(keys, key(s, t))
		}
	}
	found, err := q.Query(ctx, locksSQL, keys)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(found, func(row pgx.CollectableRow) (l lock, err error) {
		var key uint32
		err = row.Scan(&l.pid, &key, &l.value)
		l.subject = subjects[key]
		return l, err
	})
}

// Guard makes a transaction fail if the table is not ours any more. It goes in front
// of whatever makes or extends claims.
func (o *Ownership) Guard(flush *pgx.Batch) {
	if o.db.Pooling() == outbox.TransactionPooling {
		return
	}
	t, proof := o.config.Table, o.proof.Load()
	flush.Queue(guardSQL, signed(key(ofClaim, t)), signed(key(ofSession, t)), signed(proof)).QueryRow(func(row pgx.Row) error {
		err := row.Scan(nil)
		if server, ok := errors.AsType[*pgconn.PgError](err); ok && server.Code == invalidText {
			o.proof.CompareAndSwap(proof, 0) // Unless there is another session by now.
			return &outbox.Problem{Code: outbox.TableNotOwned, Err: fmt.Errorf("the table is not ours any more: %w", err)}
		}
		return err
	})
}

// invalidText is how guard.sql fails.
const invalidText = "22P02"
