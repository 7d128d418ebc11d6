package postgres

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// A server can refuse a further connection while the open ones work: the password has changed, a
// limit is reached, or pg_hba.conf has been edited. Callers then take turns on the open ones.

const (
	// refusalPause keeps a busy relay from trying a refused login for each statement.
	refusalPause = 2 * time.Second
	// maxSharingWait ends the wait of a caller who holds the only open connection itself.
	maxSharingWait = 10 * time.Second
)

// refusal is the latest failure to open a further connection.
type refusal struct {
	cause   *problem.Problem
	retryAt time.Time
}

// openOnlyKey marks the context of a caller who wants no new connection.
type openOnlyKey struct{}

var errNoneIdle = errors.New("all open connections are busy")

// countConnections exists because the pool's own figures include connections that are being
// closed, which takes 15 s if the server is silent.
func (db *DB) countConnections(c *pgxpool.Config) {
	c.AfterConnect = func(context.Context, *pgx.Conn) error {
		db.open.Add(1)
		db.refusal.Store(nil)
		return nil
	}
	c.BeforeClose = func(conn *pgx.Conn) {
		db.open.Add(-1)
		Release(context.Background(), conn)
	}
}

// acquireOrShare waits for an open connection if it gets no new one.
func (db *DB) acquireOrShare(ctx context.Context) (*pgxpool.Conn, error) {
	for giveUpAt := time.Now().Add(maxSharingWait); ; {
		began, attempt := time.Now(), ctx
		var released <-chan struct{}
		last := db.refusal.Load()
		if last != nil && began.Before(last.retryAt) && began.Before(giveUpAt) && db.open.Load() > 0 {
			attempt, released = context.WithValue(ctx, openOnlyKey{}, true), db.turns.take(0)
		}
		conn, err := db.pool.Acquire(attempt)
		switch {
		case errors.Is(err, errNoneIdle):
			select {
			case <-released:
			case <-time.After(busyWait): // Not every user of the pool takes a turn.
			}
		case err == nil, released != nil, ctx.Err() != nil, db.open.Load() == 0, !began.Before(giveUpAt):
			return conn, err
		case !db.noteRefusal(err, time.Since(began)):
			return nil, err
		}
	}
}

// noteRefusal is false for an error that discredits the open connections too.
func (db *DB) noteRefusal(err error, took time.Duration) bool {
	cause := db.Classify(err)
	if cause.Code == problem.ReadOnly || cause.Code == problem.PoolingMismatch {
		return false
	}
	// A full pooler refuses by a timeout, which must not take more than a tenth of the time.
	previous := db.refusal.Swap(&refusal{cause, time.Now().Add(refusalPause + 10*took)})
	if previous == nil || previous.cause.Code != cause.Code {
		db.config.Log.Warn("no further connection, work continues on the open ones", "dependency", "database", "code", cause.Code, "error", cause)
	}
	return true
}

// retestRefusedLogin fails for as long as the server refuses the credentials in use. The pool may
// need no further connection for hours, and would not notice the end.
func (db *DB) retestRefusedLogin(ctx context.Context) error {
	last, use := db.refusal.Load(), db.rotation.InUse()
	if last == nil || use == nil || last.cause.Overload || last.cause.Code == problem.Unreachable {
		return nil
	}
	err := db.testConnection(ctx, use.config)
	if err == nil {
		db.refusal.CompareAndSwap(last, nil)
	}
	return err
}
