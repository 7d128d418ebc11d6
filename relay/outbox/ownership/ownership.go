package ownership

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/outbox"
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
	session, err := queryRow[struct{ PID int32 }](ctx, o.conn, "ownership_heartbeat", nil)
	if err != nil {
		return err
	}
	if session.PID != o.pid {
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
	type row struct {
		PID     int32
		Timeout string
	}
	session, err := queryRow[row](ctx, conn, "ownership_session", pgx.StrictNamedArgs{"timeout": fmt.Sprintf("%dms", idleLimit.Milliseconds())})
	o.pid = session.PID
	return err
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
	if _, err := o.conn.Exec(ctx, outbox.BeginSQL); err != nil {
		return err
	}
	defer o.rollbackUnlessHeld(context.WithoutCancel(ctx))
	related, root, err := relatedTables(ctx, o.conn, o.config.Table)
	if err != nil {
		return err
	}
	if _, err := o.conn.Exec(ctx, templates.Render("ownership_mutex", nil), pgx.StrictNamedArgs{"key": signed(key(ofDoor, root))}); err != nil {
		return err
	}
	locks, err := readLocks(ctx, o.conn, related)
	if err != nil {
		return err
	}
	if err := o.admit(ctx, read(locks, o.config.Fleet, o.config.Contract)); err != nil {
		return err
	}
	return o.lock(ctx)
}

func (o *Ownership) rollbackUnlessHeld(ctx context.Context) {
	if o.held != 0 {
		return
	}
	if _, err := o.conn.Exec(ctx, outbox.RollbackSQL); err != nil {
		_ = o.conn.Close(ctx) // Closing releases the mutex too.
	}
}

// admit says whether the table may be taken.
func (o *Ownership) admit(ctx context.Context, seen others) error {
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
	return o.outlive(ctx, o.conn)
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
func (o *Ownership) lock(ctx context.Context) error {
	t := o.config.Table
	proof := rand.Uint32() | 1 //nolint:gosec // It has to be rare, not secret; 0 is no number.
	type row struct {
		Fleet, Contract string // void results
		Acquired        bool
	}
	result, err := queryRow[row](ctx, o.conn, "ownership_acquire", pgx.StrictNamedArgs{
		"fleet_key": signed(key(ofFleet, t)), "fleet": signed(o.config.Fleet),
		"contract_key": signed(key(ofContract, t)), "contract": signed(o.config.Contract),
		"session_key": signed(key(ofSession, t)), "session_id": signed(proof),
	})
	if err != nil {
		return err
	}
	if !result.Acquired {
		return errors.New("the session's number is taken")
	}
	if _, err := o.conn.Exec(ctx, outbox.CommitSQL); err != nil {
		return err
	}
	o.held = proof
	o.proof.Store(proof)
	return nil
}

// Guard makes a transaction fail if the table is not ours any more. It goes in front
// of whatever makes or extends claims.
func (o *Ownership) Guard(flush *pgx.Batch) {
	if o.db.Pooling() == outbox.TransactionPooling {
		return
	}
	t, proof := o.config.Table, o.proof.Load()
	args := pgx.StrictNamedArgs{"claim_key": signed(key(ofClaim, t)), "session_key": signed(key(ofSession, t)), "session_id": signed(proof)}
	flush.Queue(guardSQL, args).QueryRow(func(row pgx.Row) error {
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
