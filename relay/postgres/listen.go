package postgres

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
	// probeTimeout limits LISTEN and the round trip of a probe.
	probeTimeout = 5 * time.Second
	// probePayload marks a notification that only tests the listener and announces no rows. Relays
	// of all versions must agree on it.
	probePayload = "relayfleet: can you hear me?"
)

// errProbeLost means that LISTEN succeeded but delivers nothing, as behind a pooler in transaction
// mode.
var errProbeLost = errors.New("the listener did not receive its probe notification")

// Listener turns a channel's notifications into hints that there are new rows. Hints can be lost,
// so callers must also poll. The listener sends itself probes to verify that notifications arrive.
type Listener struct {
	db       *DB
	channel  string
	hints    chan struct{}
	working  atomic.Bool
	interval time.Duration
	onChange func(working bool, err error)
}

// Listen returns a listener that starts with Run. interval is both the idle time before a probe and
// the delay before a reconnect. onChange is called when notifications start to arrive, and on every
// failure.
func (db *DB) Listen(channel string, interval time.Duration, onChange func(working bool, err error)) *Listener {
	return &Listener{db: db, channel: channel, hints: make(chan struct{}, 1), interval: interval, onChange: onChange}
}

// Hints receives a value when there may be new rows. Pending hints are merged.
func (l *Listener) Hints() <-chan struct{} { return l.hints }

// Working reports whether notifications currently arrive.
func (l *Listener) Working() bool { return l.working.Load() }

// Run listens until ctx ends, on a connection of its own.
func (l *Listener) Run(ctx context.Context) {
	for ctx.Err() == nil {
		err := l.listen(ctx)
		if ctx.Err() != nil {
			l.working.Store(false)
			return
		}
		l.setWorking(false, err)
		select {
		case <-time.After(l.interval):
		case <-ctx.Done():
		}
	}
}

func (l *Listener) setWorking(working bool, err error) {
	if l.working.Swap(working) != working || err != nil {
		l.onChange(working, err)
	}
}

func (l *Listener) listen(ctx context.Context) error {
	sub := &subscription{}
	conn, err := l.db.ConnectToListen(ctx, func(_ *pgconn.PgConn, n *pgconn.Notification) { sub.newest = n })
	if err != nil {
		return fmt.Errorf("connect to listen: %w", err)
	}
	defer CloseSession(ctx, conn)
	sub.conn = conn.PgConn()
	if err := l.subscribe(ctx, conn); err != nil {
		return fmt.Errorf("listen: %w", Classify(err))
	}
	for ctx.Err() == nil {
		if err := l.receiveOrProbe(ctx, sub); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (l *Listener) subscribe(ctx context.Context, conn *pgx.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	_, err := Guard(conn).Exec(ctx, templates.Render("listen", map[string]any{"Channel": pgx.Identifier{l.channel}.Sanitize()}))
	return err
}

// subscription is a connection that listens. It keeps only the newest notification; the driver
// would buffer all of them.
type subscription struct {
	conn   *pgconn.PgConn
	newest *pgconn.Notification
}

func (sub *subscription) wait(ctx context.Context) (*pgconn.Notification, error) {
	err := sub.conn.WaitForNotification(ctx)
	return sub.newest, err
}

// receiveOrProbe forwards one notification, or probes if none arrives within the interval.
func (l *Listener) receiveOrProbe(ctx context.Context, sub *subscription) error {
	if l.Working() {
		waitCtx, cancel := context.WithTimeout(ctx, l.interval)
		defer cancel()
		notification, err := sub.wait(waitCtx)
		if err == nil {
			l.hint(notification)
			return nil
		}
		if ctx.Err() != nil || !pgconn.Timeout(err) {
			return fmt.Errorf("wait for notifications: %w", Classify(err))
		}
	}
	return l.probe(ctx, sub)
}

// probe sends a notification by another connection and waits for it.
func (l *Listener) probe(ctx context.Context, sub *subscription) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	args := pgx.StrictNamedArgs{"channel": l.channel, "payload": probePayload}
	conn, release, err := l.db.Acquire(ctx)
	if err == nil {
		_, err = conn.Exec(ctx, templates.Render("listen_probe", nil), args)
		release()
	}
	if err != nil {
		return fmt.Errorf("send probe notification: %w", Classify(err))
	}
	for {
		notification, err := sub.wait(ctx)
		switch {
		case err != nil && pgconn.Timeout(err):
			return errProbeLost
		case err != nil:
			return fmt.Errorf("wait for notifications: %w", Classify(err))
		}
		l.setWorking(true, nil)
		l.hint(notification)
		if notification.Payload == probePayload {
			return nil
		}
	}
}

func (l *Listener) hint(notification *pgconn.Notification) {
	if notification.Payload == probePayload {
		return
	}
	select {
	case l.hints <- struct{}{}:
	default: // A hint is already pending.
	}
}
