package outbox

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// DB is a small connection pool whose credential files may appear late and change.
//
// New credentials replace working ones only after a test connection succeeds, so a missing, empty or wrong file
// does not interrupt the relay.
type DB struct {
	config Config
	pool   *pgxpool.Pool
	// settingsSQL starts every transaction behind a pooler in transaction mode.
	settingsSQL string
	turns       turns
	latestError atomic.Pointer[pgconn.PgError]
	// commitWaits: a commit that Flush has given up on was waiting for a synchronous standby.
	commitWaits atomic.Bool

	// rotation has the credentials in use, which any connection attempt may replace.
	rotation secret.Rotation[credentials, pgx.ConnConfig]
	// hasReplacedCredentials means that the pool may hold connections made with previous credentials.
	hasReplacedCredentials atomic.Bool
}

// Open validates the configuration. It does not connect, and reads files only to check a URL from the command line.
func Open(config Config) (*DB, error) {
	config = config.withDefaults()
	if err := config.validate(); err != nil {
		return nil, fmt.Errorf("open outbox: %w", err)
	}
	if err := config.checkURL(); err != nil {
		return nil, err
	}
	// The pool requires a parsed configuration; beforeConnect replaces this placeholder.
	parsed, err := pgxpool.ParseConfig("postgres://unused@localhost/unused")
	if err != nil {
		return nil, fmt.Errorf("open outbox: %w", errors.New("the environment's PG variables cannot be used"))
	}
	db := &DB{config: config, settingsSQL: config.settingsSQL(config.sessionSettings())}
	parsed.MaxConns = config.MaxConnections
	parsed.BeforeConnect = db.beforeConnect
	parsed.BeforeClose = func(conn *pgx.Conn) { Release(context.Background(), conn) }
	parsed.PingTimeout = config.StatementTimeout
	parsed.MaxConnLifetimeJitter = time.Minute
	closeSpareConnections(parsed)
	if db.pool, err = pgxpool.NewWithConfig(context.Background(), parsed); err != nil {
		return nil, fmt.Errorf("open outbox: %w", err)
	}
	return db, nil
}

// Close waits for running statements and closes all connections.
func (db *DB) Close() { db.pool.Close() }

// Pool returns the connection pool.
func (db *DB) Pool() *pgxpool.Pool { return db.pool }

// StatementTimeout is Config.StatementTimeout.
func (db *DB) StatementTimeout() time.Duration { return db.config.StatementTimeout }

// Pooling is Config.Pooling.
func (db *DB) Pooling() settings.Pooling { return db.config.Pooling }

// Connect opens a connection outside the pool, with the current credentials. The caller closes it.
//
// Such a session holds locks until the server's idle timeout ends it, so it sends each request as one message. The server
// stops that timeout when the first message of a request has arrived, and would wait for the others without a limit.
func (db *DB) Connect(ctx context.Context) (*pgx.Conn, error) {
	return db.ConnectToListen(ctx, nil)
}

// ConnectToListen is Connect for a session that receives notifications. A nil handler discards them.
func (db *DB) ConnectToListen(ctx context.Context, onNotification pgconn.NotificationHandler) (*pgx.Conn, error) {
	parsed := &pgx.ConnConfig{}
	if err := db.beforeConnect(ctx, parsed); err != nil {
		return nil, err
	}
	if parsed.OnNotification = onNotification; onNotification == nil {
		parsed.OnNotification = discardNotification
	}
	parsed.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol
	parsed.RuntimeParams["standard_conforming_strings"] = "on" // The driver quotes arguments only with this setting.
	conn, err := pgx.ConnectConfig(ctx, parsed)
	if err != nil {
		return nil, db.Classify(err)
	}
	return conn, nil
}

// Reconnect closes all connections as they become idle, so that new ones find the primary after a failover.
func (db *DB) Reconnect() { db.pool.Reset() }

// HandleError classifies a statement's error, and resets the pool after a failover. Call it for every such error.
func (db *DB) HandleError(err error) error {
	p := db.Classify(err)
	server, isFromServer := errors.AsType[*pgconn.PgError](err)
	if isFromServer {
		db.latestError.Store(server)
	}
	if p.Code == problem.ReadOnly || p.Code == problem.PoolingMismatch || (isFromServer && p.Code == problem.Unreachable) {
		db.Reconnect()
	}
	return p
}
