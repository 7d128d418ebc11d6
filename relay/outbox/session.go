package outbox

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// setSession overrides the defaults of role and database. The settings are sent after the login, because PgBouncer
// refuses them as startup parameters. Behind a pooler in transaction mode, Flush sets them instead.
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
	probe := &poolerProbe{config: &parsed.Config, errShared: c.sharedSessionError()}
	parsed.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		ctx, cancel := context.WithTimeout(ctx, connectTimeout)
		defer cancel()
		// Probe first, or the settings would leak into sessions that other clients use.
		if err := probe.requireOwnSession(ctx, conn); err != nil {
			return err
		}
		return conn.Exec(ctx, c.settingsSQL(parameters)).Close()
	}
}

// requireWritable refuses a standby. The driver's equivalent panics on a malformed result.
func requireWritable(ctx context.Context, conn *pgconn.PgConn) error {
	readOnly, err := queryValue(ctx, conn, templates.Render("session_read_only", nil))
	if readOnly == "on" {
		return pgconn.ErrReadOnlyConnection
	}
	return err
}

// queryValue runs statements and returns the single value of the last one.
func queryValue(ctx context.Context, conn *pgconn.PgConn, sql string) (value string, err error) {
	// The driver panics on ReadyForQuery messages inside a result. The error discards the new connection.
	defer func() {
		if recover() != nil {
			err = errors.New("unexpected message order from PostgreSQL")
		}
	}()
	results, err := conn.Exec(ctx, sql).ReadAll()
	if err != nil {
		return "", err
	}
	last := len(results) - 1
	if last < 0 || len(results[last].Rows) != 1 || len(results[last].Rows[0]) != 1 {
		return "", errors.New("unexpected result shape from PostgreSQL")
	}
	return string(results[last].Rows[0][0]), nil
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
	return map[string]any{"Settings": quoted, "Local": local}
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
		// Each statement is written for an index scan. With a cached plan from a small table, or statistics from before a
		// burst, the planner would read the whole table or backlog to claim a few rows.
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
