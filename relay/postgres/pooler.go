package postgres

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// SharedSessionError says that a pooler in transaction mode was found where Config.Pooling is Session.
func (db *DB) SharedSessionError() error { return db.config.sharedSessionError() }

func (c Config) sharedSessionError() error {
	advice := "set database.pooling to Transaction, or bypass the pooler"
	if c.ByShard {
		advice = "claims by shard need a session, so connect directly or through a pooler in session mode, or use a preset with a status column"
	}
	return &problem.Problem{Code: problem.PoolingMismatch, Err: errors.New(
		"a connection does not keep its session from one transaction to the next, as behind a pooler in transaction mode: " + advice)}
}

var sessionPIDSQL = templates.Render("session_pid", nil)

const (
	// secondSessionTimeout bounds the wait for a second session, which a full pool in session mode never gives.
	secondSessionTimeout = 2 * time.Second
	// poolerRounds: a busy pooler may return the same session once by chance.
	poolerRounds = 3
	// The time limits grow by the round trips of a login with TLS and SCRAM, and by those of the whole probe.
	loginRoundTrips = 7
	probeRoundTrips = loginRoundTrips + 3*poolerRounds + 2
)

// poolerProbe tests the connections that are made with one configuration.
type poolerProbe struct {
	config    *pgconn.Config
	signLogin func(context.Context, *pgconn.Config) error
	distance  *distance
	errShared error
	// passed: an earlier test has found session mode, so the last session of a full pool is trusted.
	passed atomic.Bool
}

// requireOwnSession returns p.errShared if conn, which has had the server session pid, shares it with other clients.
func (p *poolerProbe) requireOwnSession(ctx context.Context, conn *pgconn.PgConn, pid string) error {
	second, err := p.connectSecond(ctx)
	switch {
	case second == nil && p.passed.Load():
		return nil
	case err != nil:
		return fmt.Errorf("the pooler has no second session free, so its mode is not known; enlarge its pool: %w", withoutConfig(err))
	}
	defer func() { _ = second.Close(ctx) }()
	for range poolerRounds {
		if err := p.compareSessions(ctx, conn, second, pid); err != nil {
			return err
		}
	}
	p.passed.Store(true)
	_ = second.Exec(ctx, clearSQL).Close() // The test has restarted the idle timeout of a session that may hold old locks.
	return nil
}

func (p *poolerProbe) connectSecond(ctx context.Context) (*pgconn.PgConn, error) {
	ctx, cancel := context.WithTimeout(ctx, secondSessionTimeout+loginRoundTrips*p.distance.roundTrip())
	defer cancel()
	config := p.config.Copy()
	config.ValidateConnect, config.AfterConnect = requireWritable, nil
	if err := p.signLogin(ctx, config); err != nil {
		return nil, err
	}
	return pgconn.ConnectConfig(ctx, config)
}

// compareSessions opens a transaction on second. A pooler in transaction mode gives it the
// session that first has just used, or gives first another one next.
func (p *poolerProbe) compareSessions(ctx context.Context, first, second *pgconn.PgConn, pid string) error {
	other, err := queryValue(ctx, second, BeginSQL+sessionPIDSQL)
	if err != nil {
		return err
	}
	defer func() { _ = second.Exec(ctx, RollbackSQL).Close() }() // It has changed nothing.
	if other == pid {
		return p.errShared
	}
	again, err := queryValue(ctx, first, sessionPIDSQL)
	if err == nil && again != pid {
		return p.errShared
	}
	return err
}
