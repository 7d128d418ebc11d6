package postgres

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// A server can refuse a further connection while the open ones work: the password has changed, a
// limit is reached, pg_hba.conf has been edited, or a smart shutdown has begun. Callers then take
// turns on the open ones.

// refusalPace sets the pause after a refused connection, so that a busy relay does not try again
// for each statement. An attempt can be slow, because a full pooler refuses by letting it time out.
var refusalPace = job.Pace{Factor: 10, Min: 2 * time.Second}

const (
	// maxSharingWait limits the wait for an open connection, because the caller may itself hold the
	// only one.
	maxSharingWait = 10 * time.Second
	// refusalLifetime is how long a refusal is reported. It must expire, because a relay that needs
	// no further connection cannot learn that connecting works again. It is as long as
	// CloudNativePG's smart shutdown by default.
	refusalLifetime = 3 * time.Minute
)

// refusal is the latest failure to open a further connection.
type refusal struct {
	cause   *problem.Problem
	retryAt time.Time
}

func (r *refusal) isRecent() bool { return r != nil && time.Since(r.retryAt) < refusalLifetime }

// isAboutLogin says whether the server has refused the login itself. It is false if the server is
// full or takes no connections at all.
func (r *refusal) isAboutLogin() bool {
	return !r.cause.Overload && r.cause.Code != problem.Unreachable
}

// RecentRefusal returns why the pool's last attempt to add a connection failed, without connecting.
// It returns nil if that attempt succeeded or was long ago, and also for a refused login, which
// Refresh reports.
func (db *DB) RecentRefusal() *problem.Problem {
	if last := db.refusal.Load(); last.isRecent() && !last.isAboutLogin() {
		return last.cause
	}
	return nil
}

// openOnlyKey marks the context of a caller who accepts only a connection that is already open.
// beforeConnect then fails with errNoneIdle instead of connecting.
type openOnlyKey struct{}

var errNoneIdle = errors.New("all open connections are busy")

// countConnections keeps DB.open up to date. The pool's own figures cannot be used, because they
// include connections that are being closed, which takes 15 s if the server is silent.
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

// acquireOrShare takes a connection from the pool. If the server refuses a new one, it waits for
// one of the open connections to become idle.
func (db *DB) acquireOrShare(ctx context.Context) (*pgxpool.Conn, error) {
	for giveUpAt := time.Now().Add(maxSharingWait); ; {
		began, attempt := time.Now(), ctx
		var released <-chan struct{}
		last := db.refusal.Load()
		isBackingOff := last != nil && began.Before(last.retryAt)
		waitsForOpenConnection := isBackingOff && began.Before(giveUpAt) && db.open.Load() > 0
		if waitsForOpenConnection {
			attempt, released = context.WithValue(ctx, openOnlyKey{}, true), db.turns.take(0)
		}
		conn, err := db.pool.Acquire(attempt)
		switch {
		case errors.Is(err, errNoneIdle):
			select {
			case <-released:
			case <-time.After(busyWait): // Callers that bypass DB.Acquire do not signal a release.
			}
		case err == nil, released != nil, ctx.Err() != nil: // The server has refused nothing.
			return conn, err
		case db.open.Load() == 0, !began.Before(giveUpAt): // There is no connection to wait for, or no time.
			return conn, err
		default:
			took := time.Since(began)
			if mayUseOpen := db.noteRefusal(err, took); !mayUseOpen {
				return nil, err
			}
			giveUpAt = giveUpAt.Add(took) // A lookup that times out would otherwise use up the whole wait.
		}
	}
}

// noteRefusal records and logs that the server has refused a further connection. It returns false,
// and records nothing, if the error means that the open connections are unusable too.
func (db *DB) noteRefusal(err error, took time.Duration) bool {
	cause := db.Classify(err)
	if cause.Code == problem.ReadOnly || cause.Code == problem.PoolingMismatch {
		return false
	}
	previous := db.refusal.Swap(&refusal{cause, time.Now().Add(refusalPace.After(took))})
	if previous.isRecent() && previous.cause.Code == cause.Code {
		return true
	}
	attributes := []any{"dependency", "database", "code", cause.Code, "error", cause}
	if cause.Code == problem.Unreachable {
		attributes = append(attributes,
			"remedy", "if the server is in a smart shutdown, which waits for these sessions, finish it with a fast one")
	}
	db.config.Log.Warn("cannot open another connection, continuing with the open ones", attributes...)
	return true
}

// retestRefusedLogin opens a test connection after a refused login, and fails for as long as the
// server refuses the credentials in use. The pool may need no further connection for hours, so it
// would not notice that logins work again.
func (db *DB) retestRefusedLogin(ctx context.Context) error {
	last, use := db.refusal.Load(), db.rotation.InUse()
	isLoginRefused := last != nil && use != nil && last.isAboutLogin()
	if !isLoginRefused {
		return nil
	}
	err := db.testConnection(ctx, use.config)
	if err == nil {
		db.refusal.CompareAndSwap(last, nil)
	}
	return err
}
