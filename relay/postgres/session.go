package postgres

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// setSession makes each connection apply the relay's session settings, which override the defaults
// of role and database. They are sent after the login, because PgBouncer refuses them as startup
// parameters. Behind a pooler in transaction mode, Flush sets them instead.
func (c Config) setSession(parsed *pgx.ConnConfig) {
	parsed.ConnectTimeout = connectTimeout
	parsed.ValidateConnect = requireWritable
	parsed.RuntimeParams["application_name"] = c.ApplicationName
	// Statements and payloads are UTF-8, whatever the URI or the role says.
	parsed.RuntimeParams["client_encoding"] = "UTF8"
	if c.Pooling == settings.PoolingTransaction {
		parsed.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
		return
	}
	parsed.DefaultQueryExecMode = pgx.QueryExecModeCacheStatement
	parameters := c.sessionSettings()
	if path, ok := parsed.RuntimeParams["search_path"]; ok {
		parameters["search_path"] = path
		delete(parsed.RuntimeParams, "search_path")
	}
	parsed.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error { return c.startSession(ctx, conn, parameters) }
	parsed.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		own := backendOf(conn)
		if own.pid == announcedPID(conn) {
			return nil
		}
		ctx, cancel := context.WithTimeout(ctx, connectTimeout+probeRoundTrips*c.distance.roundTrip())
		defer cancel()
		// Probe first, or the settings would leak into sessions that other clients use.
		if err := c.probePooler(ctx, &parsed.Config, conn); err != nil {
			return err
		}
		own.guardSQL = c.guardSQL(own.pid)
		data := c.settingsData(parameters)
		data["Pooled"] = true
		if err := conn.Exec(ctx, own.guardSQL+clearSQL+templates.Render("session_settings", data)).Close(); err != nil {
			return c.pooler.explain(err)
		}
		c.pooler.wasUsed.Store(true)
		return nil
	}
	watchErrors(&parsed.Config)
}

// announcedPID is the process id that the server sent at login. It is that of the backend on a
// direct connection, while a pooler announces an id of its own.
func announcedPID(conn *pgconn.PgConn) string { return strconv.FormatUint(uint64(conn.PID()), 10) }

// startSession applies the settings, records the backend and refuses a standby, all in one round
// trip. A direct connection needs nothing more. Behind a pooler the backend's process id differs
// from the announced one, and the statement then skips the settings: they follow after the probe.
func (c Config) startSession(ctx context.Context, conn *pgconn.PgConn, parameters map[string]string) error {
	data := c.settingsData(parameters)
	data["PID"] = announcedPID(conn)
	sql := templates.Render("session_pin", nil) + templates.Render("session_settings", data) + sessionPIDSQL + readOnlySQL
	values, err := lastValues(ctx, conn, sql, 2)
	if err != nil {
		return err
	}
	conn.CustomData()[backendKey] = &backend{pid: values[0], pooler: c.pooler}
	return refuseReadOnly(values[1])
}

var readOnlySQL = templates.Render("session_read_only", nil)

// requireWritable refuses a standby. The driver's equivalent panics on a malformed result.
func requireWritable(ctx context.Context, conn *pgconn.PgConn) error {
	readOnly, err := queryValue(ctx, conn, readOnlySQL)
	return cmp.Or(err, refuseReadOnly(readOnly))
}

func refuseReadOnly(readOnly string) error {
	if readOnly == "on" {
		return pgconn.ErrReadOnlyConnection
	}
	return nil
}

// queryValue runs statements and returns the single value of the last one.
func queryValue(ctx context.Context, conn *pgconn.PgConn, sql string) (string, error) {
	values, err := lastValues(ctx, conn, sql, 1)
	if err != nil {
		return "", err
	}
	return values[0], nil
}

// lastValues runs statements and returns the single values of the last n.
func lastValues(ctx context.Context, conn *pgconn.PgConn, sql string, n int) (values []string, err error) {
	results, err := readAll(ctx, conn, conn.Exec(ctx, sql))
	if err != nil {
		return nil, err
	}
	for _, result := range results[max(0, len(results)-n):] {
		if len(result.Rows) == 1 && len(result.Rows[0]) == 1 {
			values = append(values, string(result.Rows[0][0]))
		}
	}
	if len(values) != n {
		return nil, errUnexpectedResult
	}
	return values, nil
}

func (c Config) settingsSQL(values map[string]string) string {
	return templates.Render("session_settings", c.settingsData(values))
}

func (c Config) settingsData(values map[string]string) map[string]any {
	type setting struct{ Name, Value string }
	var quoted []setting
	local := c.Pooling == settings.PoolingTransaction
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !local || name != "default_transaction_isolation" { // BeginSQL sets the level of a single transaction.
			quoted = append(quoted, setting{Literal(name), Literal(values[name])})
		}
	}
	return map[string]any{
		"Settings": quoted, "Local": local, "PID": "", "Pooled": false,
		"TransactionTimeout": c.transactionTimeout(), "ConnectionLock": c.connectionLock(),
	}
}

// sessionSettings apply to every statement of the relay.
func (c Config) sessionSettings() map[string]string {
	return map[string]string{
		"statement_timeout":                   milliseconds(c.StatementTimeout),
		"lock_timeout":                        milliseconds(c.LockTimeout),
		"idle_in_transaction_session_timeout": milliseconds(c.StatementTimeout),
		"default_transaction_isolation":       "read committed",
		// The session that listens is idle by design.
		"idle_session_timeout": "0",
		// Keys and header columns travel as text, which must not depend on the role.
		"TimeZone": "UTC", "DateStyle": "ISO",
		// Each statement is written for an index scan. With a cached plan from a small table, or
		// statistics from before a burst, the planner would read the whole table or backlog to claim a
		// few rows.
		"enable_seqscan":    "off",
		"enable_bitmapscan": "off",
		"enable_sort":       "off",
		"enable_hashjoin":   "off",
		"enable_mergejoin":  "off",
		// JIT compilation takes longer than these statements run.
		"jit": "off",
		// A relay that stalls while reading a result must not hold locks or a snapshot forever.
		"tcp_user_timeout": milliseconds(c.StatementTimeout),
	}
}

func milliseconds(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }

// A transaction is one request of several messages. If only its first messages arrive, because the
// relay has frozen or lost its node, the server has taken locks and waits for the rest. Neither
// statement_timeout nor an idle timeout applies to that wait.
//
// From PostgreSQL 17 on, transaction_timeout ends such a hung transaction. On older servers each
// connection holds an advisory lock with the id of its relay, by which package ownership finds the
// transaction and ends it. Neither of the two ends a commit that waits for a standby.
//
// Behind a pooler, the session of a killed relay can pass to the application, whose transactions a
// transaction_timeout on that session could end. So there session_guard.sql sets the timeout for
// one transaction at a time, and the advisory lock covers the requests that have no guard.

// ConnectionLockKey is the first half of the advisory lock that marks a relay's connection. It is
// "rflc" in ASCII.
const ConnectionLockKey = 1919315043

// RelayID returns the second half of the advisory lock that marks a relay's connection. It is the
// same for all connections of db.
func (db *DB) RelayID() int32 { return db.config.relayID }

// transactionTimeout is the value for transaction_timeout, or empty without a lease. It always
// exceeds the statement timeout, because PostgreSQL ignores a statement_timeout that is not the
// shorter of the two.
func (c Config) transactionTimeout() string {
	if c.Lease == 0 {
		return ""
	}
	return milliseconds(max(c.Lease, c.StatementTimeout+time.Second))
}

// connectionLock returns the arguments of the advisory lock that marks a relay's connection, or
// empty if the connection takes none. A command takes none: it has no ownership session, so other
// relays would treat its connections as those of a dead relay.
func (c Config) connectionLock() string {
	if !c.HasOwnershipSession || c.Lease == 0 || c.Pooling == settings.PoolingTransaction {
		return ""
	}
	return fmt.Sprintf("%d, %d", ConnectionLockKey, c.relayID)
}

// A server session outlives its connection to a pooler, and not every pooler resets it. Its locks
// would then stay for as long as other clients keep it busy. So a relay clears such a session when
// it gets it, and again before it gives it back.
var (
	clearSQL = templates.Render("session_clear", nil)
	resetSQL = templates.Render("session_reset", nil)
)

// ReleaseTimeout bounds Release, and the closing of a connection.
const ReleaseTimeout = time.Second

// Release frees the locks, subscriptions and settings of a pooler's session. The caller must close
// conn next. If Release has failed, the idle timeout of the session, or the next relay that gets
// it, frees the locks. If the pooler has moved conn to another backend, Release changes nothing
// there, because that backend's state belongs to the application.
func Release(ctx context.Context, conn *pgx.Conn) {
	if !IsPooled(conn) || conn.IsClosed() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ReleaseTimeout)
	defer cancel()
	_ = conn.PgConn().Exec(ctx, backendOf(conn.PgConn()).guardSQL+clearSQL+resetSQL).Close()
}

// CloseSession releases and closes a connection from outside the pool, even if ctx has ended.
func CloseSession(ctx context.Context, conn *pgx.Conn) {
	Release(ctx, conn)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ReleaseTimeout)
	defer cancel()
	_ = conn.Close(ctx) // The socket is closed even on an error.
}
