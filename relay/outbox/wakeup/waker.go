package wakeup

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

const (
	// lockEvery is how often a relay without the wake lock tries to take it. It also bounds one wait
	// for notifications, after which the Waker gives the borrowed session back.
	lockEvery = event.WakeLockEvery
	// sessionEvery is how often a relay without a session asks for one.
	sessionEvery = 100 * time.Millisecond
	// exchangeTimeout lets the server's statement timeout fire first.
	exchangeTimeout = 10 * time.Second
	leaveTimeout    = 500 * time.Millisecond
	// pausePrefix and a duration tell other relays that the holder has let go. Relays of all versions
	// must agree on it.
	pausePrefix = "pause "
)

// Config says which table's writers wake the relay.
type Config struct {
	Table outbox.Table
	// IdleTimeout is how long a silent relay keeps the lock. Writers keep notifying meanwhile.
	IdleTimeout time.Duration
	// HasWork is false while the relay has no rows to claim. The relay then does not hold the wake
	// lock, because the relays that rely on its notifications would not notice at once if it died. nil
	// stands for a relay that always has work.
	HasWork func() bool
	// Listening is called with nil when the relay starts to use the trigger, and with the cause when
	// it stops.
	Listening func(error)
}

// Waker signals the commits of one table.
type Waker struct {
	config   Config
	signals  chan struct{}
	notified atomic.Bool

	// The other fields belong to the goroutine that has the session.
	session session
	pause   pause
}

// session is the state that belongs to one connection. A new connection starts with a new one.
type session struct {
	conn *pgx.Conn
	// table is the OID of the table if its trigger is usable, or 0.
	table                 uint32
	holdsLock             bool
	nextTrigger, nextLock time.Time
	load                  load
}

// New returns a Waker that starts with Run.
func New(config Config) *Waker { return &Waker{config: config, signals: make(chan struct{}, 1)} }

// Signals receives a value when there may be new rows. Pending values are merged.
func (w *Waker) Signals() <-chan struct{} { return w.signals }

// Notified reports whether each commit causes a signal.
func (w *Waker) Notified() bool { return w.notified.Load() }

func (w *Waker) setNotified(notified bool) {
	if w.notified.Swap(notified) != notified {
		w.signal()
	}
}

func (w *Waker) signal() {
	select {
	case w.signals <- struct{}{}:
	default: // A signal is pending.
	}
}

// Receive takes the notifications of the session.
func (w *Waker) Receive(_ *pgconn.PgConn, n *pgconn.Notification) {
	text, isPause := strings.CutPrefix(n.Payload, pausePrefix)
	length, err := time.ParseDuration(text)
	switch now := time.Now(); {
	case !isPause || err != nil:
		w.session.load.committed(now)
		w.signal()
	case !w.session.holdsLock && now.After(w.pause.until):
		if length > 0 { // Otherwise begin would double the pause of a recent overload.
			w.pause.begin(now, length)
		}
		w.setNotified(false)
	}
}

// Run works until ctx ends, which may close the session. withSession lends a session whose
// notifications go to Receive, or reports false.
func (w *Waker) Run(ctx context.Context, withSession func(func(*pgx.Conn)) bool) {
	defer withSession(func(conn *pgx.Conn) { w.leave(ctx, conn) })
	for ctx.Err() == nil {
		var err error
		hasSession := withSession(func(conn *pgx.Conn) { err = w.step(ctx, conn) })
		if hasSession && err == nil {
			continue
		}
		w.setNotified(false)
		select {
		case <-time.After(sessionEvery):
		case <-ctx.Done():
		}
	}
}

// leave tells the other relays that no commit will be notified until one of them takes the lock.
// If that fails, they find out by themselves within lockEvery.
func (w *Waker) leave(ctx context.Context, conn *pgx.Conn) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()
	if w.session.conn == conn {
		_ = w.letGo(ctx, 0)
	}
}

// step sends the statements that are due, and waits for one notification.
func (w *Waker) step(ctx context.Context, conn *pgx.Conn) error {
	if w.session.conn != conn {
		w.session = session{conn: conn}
		w.setNotified(false)
	}
	if err := w.exchange(ctx); err != nil {
		if !conn.IsClosed() && ctx.Err() == nil { // The session's owner reports its end.
			w.config.Listening(postgres.Classify(err))
		}
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, w.longestWait())
	defer cancel()
	if err := conn.PgConn().WaitForNotification(ctx); !pgconn.Timeout(err) {
		return err
	}
	return nil
}

func (w *Waker) longestWait() time.Duration {
	s := &w.session
	wait := min(lockEvery, time.Until(s.nextTrigger))
	if next := time.Until(s.nextLock); next > 0 {
		wait = min(wait, next)
	}
	return wait
}

func (w *Waker) exchange(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	s, now := &w.session, time.Now()
	if !now.Before(s.nextTrigger) { // This query also keeps the session from timing out.
		s.nextTrigger = now.Add(w.config.IdleTimeout * 2 / 5)
		if err := w.findTrigger(ctx); err != nil {
			return err
		}
	}
	switch {
	case w.config.HasWork != nil && !w.config.HasWork():
		return w.letGo(ctx, 0)
	case s.holdsLock:
		return w.protectWriters(ctx)
	case s.table == 0 || now.Before(s.nextLock) || now.Before(w.pause.until):
		return nil
	}
	s.nextLock = now.Add(lockEvery)
	return w.tryLock(ctx)
}

var errNoTrigger = errors.New("the trigger relayfleet_wake is gone or disabled, synchronous_standby_names is set, " +
	"or the server's queue of notifications is filling up: schema check says which")

// findTrigger checks that the table has a usable trigger, and listens on the table's channel. If
// another table has taken the name, the session also keeps listening on the previous table's
// channel, which is silent.
func (w *Waker) findTrigger(ctx context.Context) error {
	s := &w.session
	var table uint32
	err := s.conn.QueryRow(ctx, triggerSQL, pgx.StrictNamedArgs{"table": w.config.Table.SQL()}).Scan(&table)
	if err != nil || table == s.table {
		return err
	}
	if err := w.letGo(ctx, 0); err != nil {
		return err
	}
	s.table = 0
	if table == 0 {
		w.config.Listening(errNoTrigger)
		return nil
	}
	if _, err := postgres.Guard(s.conn).Exec(ctx, listenSQL(table)); err != nil {
		return err
	}
	s.table = table
	w.config.Listening(nil)
	return nil
}

func (w *Waker) tryLock(ctx context.Context) error {
	s := &w.session
	var holder string
	args := pgx.StrictNamedArgs{"table_oid": s.table, "timeout": fmt.Sprintf("%dms", w.config.IdleTimeout.Milliseconds())}
	if err := postgres.Guard(s.conn).QueryRow(ctx, lockSQL, args).Scan(&holder, nil); err != nil {
		return err
	}
	s.holdsLock = holder == "this relay"
	s.load = load{}
	w.setNotified(holder != "writers")
	return nil
}

// protectWriters lets go of the lock before notifications slow writers.
func (w *Waker) protectWriters(ctx context.Context) error {
	load := &w.session.load
	if !load.isTooHigh() && load.needsProbe() {
		switch waited, err := w.probe(ctx); {
		case postgres.IsLockTimeout(err):
			w.pause.begin(time.Now(), queuedPause)
			return w.letGo(ctx, w.pause.length)
		case err != nil:
			return w.endSession(ctx, err)
		default:
			load.probed(waited)
		}
	}
	if !load.isTooHigh() {
		w.setNotified(true)
		return nil
	}
	w.pause.begin(time.Now(), minPause)
	return w.letGo(ctx, w.pause.length)
}

func (w *Waker) probe(ctx context.Context) (waited time.Duration, err error) {
	results, err := w.session.conn.PgConn().Exec(ctx, probeSQL).ReadAll()
	if err != nil {
		return 0, err
	}
	last := len(results) - 1
	if last < 0 || len(results[last].Rows) != 1 || len(results[last].Rows[0]) != 1 {
		return 0, errors.New("unexpected result shape from PostgreSQL")
	}
	microseconds, err := strconv.ParseInt(string(results[last].Rows[0][0]), 10, 64)
	return time.Duration(microseconds) * time.Microsecond, err
}

// letGo releases the wake lock, and tells the other relays for how long to leave it alone. Only an
// overload calls for a pause.
func (w *Waker) letGo(ctx context.Context, pauseFor time.Duration) error {
	s := &w.session
	w.setNotified(false)
	if !s.holdsLock {
		return nil
	}
	s.holdsLock = false
	// The lock is released before the commit, which may time out behind the writers' commits.
	args := pgx.StrictNamedArgs{"table_oid": s.table, "payload": pausePrefix + pauseFor.String()}
	_, err := postgres.Guard(s.conn).Exec(ctx, unlockSQL, args)
	if err != nil && !postgres.IsLockTimeout(err) {
		return w.endSession(ctx, err)
	}
	return nil
}

// endSession frees the lock after an error that leaves it, or a transaction, in an unknown state.
func (w *Waker) endSession(ctx context.Context, cause error) error {
	postgres.CloseSession(ctx, w.session.conn)
	return cause
}
