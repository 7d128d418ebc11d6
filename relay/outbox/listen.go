package outbox

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

const (
	// hearWithin is how long its own notification may take.
	hearWithin = 5 * time.Second
	// probePayload is the listener's own notification: it is no hint.
	probePayload = "relayfleet: can you hear me?"
)

// errDeaf: LISTEN was accepted, and nothing comes. A pooler in transaction mode
// does that, and a standby.
var errDeaf = errors.New("the listener does not hear its own notification")

// Listener hears the notifications of a channel, as hints that there are new
// rows. Hints get lost, so nobody may rely on them alone: it finds out by itself
// whether it can hear anything, and says so.
type Listener struct {
	db      *DB
	channel string
	hints   chan struct{}
	working atomic.Bool
	every   time.Duration
	told    func(working bool, err error)
}

// Listen makes a listener that does nothing until Run. When it has heard nothing
// for so long as every says, it asks itself whether it could, and a listener that
// has failed tries again then. told is called whenever hearing begins, and
// whenever it ends, with the reason.
func (db *DB) Listen(channel string, every time.Duration, told func(working bool, err error)) *Listener {
	return &Listener{db: db, channel: channel, hints: make(chan struct{}, 1), every: every, told: told}
}

// Hints receives a value when there may be new rows; several hints may be one.
func (l *Listener) Hints() <-chan struct{} { return l.hints }

// Working says whether notifications are heard at the moment.
func (l *Listener) Working() bool { return l.working.Load() }

// Run listens until ctx ends, on a connection of its own.
func (l *Listener) Run(ctx context.Context) {
	for ctx.Err() == nil {
		err := l.listen(ctx)
		l.set(false, err)
		select {
		case <-time.After(l.every):
		case <-ctx.Done():
		}
	}
}

func (l *Listener) set(working bool, err error) {
	if l.working.Swap(working) != working || err != nil && !errors.Is(err, context.Canceled) {
		l.told(working, err)
	}
}

func (l *Listener) listen(ctx context.Context) error {
	e := &ear{}
	conn, err := l.db.connect(ctx, func(_ *pgconn.PgConn, n *pgconn.Notification) { e.newest = n })
	if err != nil {
		return fmt.Errorf("connect to listen: %w", err)
	}
	defer func() {
		// Whether it ends politely does not matter.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_ = conn.Close(ctx)
	}()
	e.conn = conn.PgConn()
	if err := l.subscribe(ctx, conn); err != nil {
		return fmt.Errorf("listen: %w", Classify(err))
	}
	for ctx.Err() == nil {
		if err := l.hearOrProbe(ctx, e); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (l *Listener) subscribe(ctx context.Context, conn *pgx.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, hearWithin)
	defer cancel()
	_, err := conn.Exec(ctx, templates.Render("listen", map[string]any{"Channel": pgx.Identifier{l.channel}.Sanitize()}))
	return err
}

// ear keeps the newest notification alone: the driver would keep each that comes while
// it waits for something else.
type ear struct {
	conn   *pgconn.PgConn
	newest *pgconn.Notification
}

func (e *ear) wait(ctx context.Context) (*pgconn.Notification, error) {
	err := e.conn.WaitForNotification(ctx)
	return e.newest, err
}

// hearOrProbe passes hints on until none has come for a while, and then makes
// sure that one would have come.
func (l *Listener) hearOrProbe(ctx context.Context, e *ear) error {
	if l.Working() {
		quiet, cancel := context.WithTimeout(ctx, l.every)
		defer cancel()
		heard, err := e.wait(quiet)
		if err == nil {
			l.hint(heard)
			return nil
		}
		if ctx.Err() != nil || !pgconn.Timeout(err) {
			return fmt.Errorf("wait for notifications: %w", Classify(err))
		}
	}
	return l.probe(ctx, e)
}

// probe sends a notification by another connection and waits for it.
func (l *Listener) probe(ctx context.Context, e *ear) error {
	ctx, cancel := context.WithTimeout(ctx, hearWithin)
	defer cancel()
	args := pgx.StrictNamedArgs{"channel": l.channel, "payload": probePayload}
	if _, err := l.db.Pool().Exec(ctx, templates.Render("listen_probe", nil), args); err != nil {
		return fmt.Errorf("notify myself: %w", Classify(err))
	}
	for {
		heard, err := e.wait(ctx)
		switch {
		case err != nil && pgconn.Timeout(err):
			return errDeaf
		case err != nil:
			return fmt.Errorf("wait for notifications: %w", Classify(err))
		}
		l.set(true, nil)
		l.hint(heard)
		if heard.Payload == probePayload {
			return nil
		}
	}
}

func (l *Listener) hint(heard *pgconn.Notification) {
	if heard.Payload == probePayload {
		return
	}
	select {
	case l.hints <- struct{}{}:
	default: // One hint is as good as many.
	}
}
