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

// A pooler in transaction mode would pass a relay's settings and locks on to other clients. So a
// new connection is probed before it sets anything, and backend.go guards it from then on. The
// probe and the guard can only prove that backends are shared, never that they are not. Once either
// has proved it, the URI stays refused, even if a later probe would pass. The same holds for a
// pooler that leaves a transaction open, which commitWatch notices.

// pooler is what the process has learnt about the pooler behind one URI, if there is one.
type pooler struct {
	uri     string
	byShard bool
	// wasUsed is set once a connection has passed the probe and applied its session settings.
	wasUsed atomic.Bool
	// isRefused is set once a connection has shared or changed its backend, or was left in a
	// transaction. In the last case, leavesTransactionsOpen is set first.
	isRefused, leavesTransactionsOpen atomic.Bool
}

// poolerAt returns what is known about the pooler behind uri. That knowledge is kept for two URIs,
// the one in use and the newest one in the files, so a change of other credentials does not lift a
// refusal.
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

// refuse records that the pooler cannot be used, and returns a PoolingMismatch error.
func (p *pooler) refuse() error {
	p.isRefused.Store(true)
	return p.refusal()
}

// refuseOpenTransaction records that the pooler has left a transaction open, and returns a
// PoolingMismatch error.
func (p *pooler) refuseOpenTransaction() error {
	p.leavesTransactionsOpen.Store(true)
	return p.refuse()
}

// refusal returns a PoolingMismatch error once the pooler has been refused, and nil until then.
func (p *pooler) refusal() error {
	if !p.isRefused.Load() {
		return nil
	}
	const stays = "; this process sets, locks and claims nothing there until its URI changes or it restarts"
	if p.leavesTransactionsOpen.Load() {
		return &problem.Problem{
			Code: problem.PoolingMismatch, Details: []string{problem.DetailOpenTransaction},
			Err: errors.New(problem.OpenTransactionAdvice + stays),
		}
	}
	text := sharedSessionText(p.byShard) + stays
	if p.wasUsed.Load() {
		text += "; its timeouts, planner settings, advisory locks, prepared statements and LISTEN may remain in backends " +
			"that other clients now use, so make the pooler replace its backends (RECONNECT in PgBouncer)"
	}
	return &problem.Problem{Code: problem.PoolingMismatch, Err: errors.New(text)}
}

// explain turns a server error that shows a switch of backends into the PoolingMismatch error,
// which tells the user what to do. It returns other errors unchanged.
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

// SharedSessionError says that a pooler in transaction mode was found where Config.Pooling is
// Session.
func (db *DB) SharedSessionError() error {
	return &problem.Problem{Code: problem.PoolingMismatch, Err: errors.New(sharedSessionText(db.config.ByShard))}
}

func sharedSessionText(byShard bool) string {
	advice := "set database.pooling to Transaction, or bypass the pooler"
	if byShard {
		advice = "claims by shard need a session, so connect directly or through a pooler in session mode, " +
			"or use a preset with a status column"
	}
	return "a connection does not keep its session from one transaction to the next, as behind a pooler in transaction mode: " + advice
}

var sessionPIDSQL = templates.Render("session_pid", nil)

const (
	// secondSessionTimeout bounds the wait for the probe's second connection. A pooler in session mode
	// whose pool is full never gives it a session.
	secondSessionTimeout = 2 * time.Second
	// poolerRounds is how often the probe is repeated, because a busy pooler in transaction mode may
	// return the same backend by chance. With five backends, three rounds pass once in 30,000 tries.
	poolerRounds = 3
	// For a distant server, the time limits grow by this many round trips: those of a login with TLS
	// and SCRAM, and those of the whole probe.
	loginRoundTrips = 7
	probeRoundTrips = loginRoundTrips + 3*poolerRounds + 2
)

// probePooler fails unless conn, which was made with config, has its backend to itself.
func (c Config) probePooler(ctx context.Context, config *pgconn.Config, conn *pgconn.PgConn) error {
	second, err := c.connectSecond(ctx, config)
	switch {
	case err == nil:
		defer func() { _ = second.Close(ctx) }()
	case c.pooler.wasUsed.Load(): // After one full probe, a connection may do without a second.
	case errors.Is(err, pgconn.ErrReadOnlyConnection):
		return fmt.Errorf("a second connection through the pooler is read-only, as if it had reached a standby; "+
			"make the pooler send all reads to the primary (app_name_redirect_preference_list in Pgpool-II): %w", err)
	default:
		return fmt.Errorf("the pooler has no second session free, so its mode is not known; enlarge its pool: %w", err)
	}
	var other string
	for range poolerRounds {
		other, err = probeOnce(ctx, conn, second)
		if err != nil {
			return err
		}
	}
	// The second session may hold locks that an earlier client has left, and the probe has restarted
	// the idle timeout that would free them. So clear that session.
	if second != nil {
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
	conn, err := pgconn.ConnectConfig(ctx, config)
	if connect, ok := errors.AsType[*pgconn.ConnectError](err); ok { // Its fields include the password.
		return nil, errors.Join(triesOf(connect)...)
	}
	return conn, err
}

// probeOnce runs one round of the probe, and returns the backend process id of second. second may
// be nil. A pooler in transaction mode gives itself away in one of two ways: if it is idle, it
// gives second the backend that first has just used, and if it is busy, it gives first another
// backend.
func probeOnce(ctx context.Context, first, second *pgconn.PgConn) (other string, err error) {
	if second != nil {
		other, err = queryValue(ctx, second, sessionPIDSQL)
		if err != nil {
			return "", err
		}
	}
	// Check first before comparing the two process ids. If first is broken, the pooler may rightly
	// have given its backend to second.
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
