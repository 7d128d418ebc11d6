package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// A pooler in transaction mode would pass a relay's settings and locks on to other clients. A new
// connection is probed before it sets anything, and backend.go guards it from then on. Either can
// only prove that backends are shared, never that they are not, so one such proof is final.

// pooler is what the process has learnt about the pooler behind one URI, if there is one.
type pooler struct {
	uri     string
	byShard bool
	// wasUsed is set once a connection has passed the probe and has made its settings.
	wasUsed atomic.Bool
	// isRefused is set once a connection has shared or changed its backend.
	isRefused atomic.Bool
}

// poolerAt remembers the URI in use and the one in the files, whatever other credentials change.
func (db *DB) poolerAt(uri string) *pooler {
	db.newestPooler.Lock()
	defer db.newestPooler.Unlock()
	use, newest := db.rotation.InUse(), db.newestPooler.pooler
	switch {
	case use != nil && use.pooler.uri == uri:
		newest = use.pooler
	case newest == nil || newest.uri != uri:
		newest = &pooler{uri: uri, byShard: db.config.ByShard}
	}
	db.newestPooler.pooler = newest
	return newest
}

// refuse records that backends are shared, and returns the refusal.
func (p *pooler) refuse() error {
	p.isRefused.Store(true)
	return p.refusal()
}

// refusal is nil until backends have been seen to be shared.
func (p *pooler) refusal() error {
	if !p.isRefused.Load() {
		return nil
	}
	text := sharedSessionText(p.byShard) + "; this process sets, locks and claims nothing there until its URI changes or it restarts"
	if p.wasUsed.Load() {
		text += "; its timeouts, planner settings, advisory locks, prepared statements and LISTEN may remain in backends " +
			"that other clients now use, so make the pooler replace its backends (RECONNECT in PgBouncer)"
	}
	return &problem.Problem{Code: problem.PoolingMismatch, Err: errors.New(text)}
}

// explain replaces the server's error for a changed backend with the refusal, which says what to do.
func (p *pooler) explain(err error) error {
	if server, ok := errors.AsType[*pgconn.PgError](err); ok && showsAnotherBackend(server) {
		return cmp.Or(p.refusal(), err)
	}
	return err
}

func (db *DB) explainChangedBackend(err error) error {
	if use := db.rotation.InUse(); use != nil {
		return use.pooler.explain(err)
	}
	return err
}

// SharedSessionError says that a pooler in transaction mode was found where Config.Pooling is Session.
func (db *DB) SharedSessionError() error {
	return &problem.Problem{Code: problem.PoolingMismatch, Err: errors.New(sharedSessionText(db.config.ByShard))}
}

func sharedSessionText(byShard bool) string {
	advice := "set database.pooling to Transaction, or bypass the pooler"
	if byShard {
		advice = "claims by shard need a session, so connect directly or through a pooler in session mode, or use a preset with a status column"
	}
	return "a connection does not keep its session from one transaction to the next, as behind a pooler in transaction mode: " + advice
}

var sessionPIDSQL = templates.Render("session_pid", nil)

const (
	// secondSessionTimeout bounds the wait for a second session, which a full pool in session mode never gives.
	secondSessionTimeout = 2 * time.Second
	// poolerRounds: a busy pooler may return the same session by chance. With five backends, three
	// rounds pass once in 30,000 tries.
	poolerRounds = 3
	// The time limits grow by the round trips of a login with TLS and SCRAM, and by those of the whole probe.
	loginRoundTrips = 7
	probeRoundTrips = loginRoundTrips + 3*poolerRounds + 2
)

// probePooler fails unless conn, which was made with config, has its backend to itself.
func (c Config) probePooler(ctx context.Context, config *pgconn.Config, conn *pgconn.PgConn) error {
	second, err := c.connectSecond(ctx, config)
	switch {
	case err == nil:
		defer func() { _ = second.Close(ctx) }()
	case !c.pooler.wasUsed.Load(): // Once the mode is known, the last session of a full pool will do.
		return fmt.Errorf("the pooler has no second session free, so its mode is not known; enlarge its pool: %w", withoutConfig(err))
	}
	var other string
	for range poolerRounds {
		other, err = probeOnce(ctx, conn, second)
		if err != nil {
			return err
		}
	}
	if second != nil { // The probe has restarted the idle timeout of a session that may hold old locks.
		_ = second.Exec(ctx, c.guardSQL(other)+clearSQL).Close()
	}
	return c.pooler.refusal()
}

func (c Config) connectSecond(ctx context.Context, config *pgconn.Config) (*pgconn.PgConn, error) {
	ctx, cancel := context.WithTimeout(ctx, secondSessionTimeout+loginRoundTrips*c.distance.roundTrip())
	defer cancel()
	config = config.Copy()
	config.ValidateConnect, config.AfterConnect = requireWritable, nil
	if err := c.prepareAttempt(ctx, config); err != nil {
		return nil, err
	}
	return pgconn.ConnectConfig(ctx, config)
}

// probeOnce returns the process id of second, which may be nil. An idle pooler in transaction mode
// gives second the backend that first has just used, and a busy one gives first another backend.
func probeOnce(ctx context.Context, first, second *pgconn.PgConn) (other string, err error) {
	if second != nil {
		other, err = queryValue(ctx, second, sessionPIDSQL)
		if err != nil {
			return "", err
		}
	}
	// These come before the comparison: if first is broken, second may rightly have got its backend.
	for range 2 { // Two in a row also notice a pooler that hands out two backends in turn.
		if err := requireSameBackend(ctx, first); err != nil {
			return "", err
		}
	}
	if own := backendOf(first); other == own.pid {
		return "", own.pooler.refuse()
	}
	return other, nil
}

func requireSameBackend(ctx context.Context, conn *pgconn.PgConn) error {
	pid, err := queryValue(ctx, conn, sessionPIDSQL)
	if err != nil {
		return err
	}
	return backendOf(conn).require(pid)
}
