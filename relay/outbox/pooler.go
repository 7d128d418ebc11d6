package outbox

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// ErrSharedSession says that a pooler in transaction mode was found where Config.Pooling is SessionPooling.
var ErrSharedSession = &Problem{Code: PoolingMismatch, Err: errors.New(
	"a connection does not keep its session from one transaction to the next, as behind a pooler in transaction mode: " +
		"set database.pooling to Transaction, or connect past the pooler")}

const (
	backendPID = "SELECT pg_catalog.pg_backend_pid()"
	// pinSession makes proxies that share a session only while it has no state, such as RDS Proxy, keep it.
	pinSession = "SET relayfleet.session = 'pinned'"
	// secondSessionTimeout bounds the wait for a second session, which a full pool in session mode never gives.
	secondSessionTimeout = 2 * time.Second
	// poolerRounds: a busy pooler may return the same session once by chance.
	poolerRounds = 3
)

// requireOwnSession returns ErrSharedSession if conn shares its server session with other clients.
func requireOwnSession(ctx context.Context, conn *pgconn.PgConn, config *pgconn.Config) error {
	pid, err := queryValue(ctx, conn, pinSession+"; "+backendPID)
	if err != nil || pid == strconv.FormatUint(uint64(conn.PID()), 10) {
		return err // A pooler announces a process id of its own at login.
	}
	second, ok := connectSecond(ctx, config)
	if !ok {
		return nil // A pooler in transaction mode would have had our idle session to give.
	}
	defer func() { _ = second.Close(ctx) }()
	for range poolerRounds {
		if err := compareSessions(ctx, conn, second, pid); err != nil {
			return err
		}
	}
	return nil
}

func connectSecond(ctx context.Context, config *pgconn.Config) (_ *pgconn.PgConn, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, secondSessionTimeout)
	defer cancel()
	config = config.Copy()
	config.AfterConnect = nil
	conn, err := pgconn.ConnectConfig(ctx, config)
	return conn, err == nil
}

// compareSessions opens a transaction on second. A pooler in transaction mode gives it the
// session that first has just used, or gives first another one next.
func compareSessions(ctx context.Context, first, second *pgconn.PgConn, pid string) error {
	other, err := queryValue(ctx, second, "BEGIN; "+backendPID)
	if err != nil {
		return err
	}
	defer func() { _ = second.Exec(ctx, "ROLLBACK").Close() }() // It has changed nothing.
	if other == pid {
		return ErrSharedSession
	}
	again, err := queryValue(ctx, first, backendPID)
	if err == nil && again != pid {
		return ErrSharedSession
	}
	return err
}
