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
)

// setSession sets what every session of the relay runs with, whatever the defaults of role
// and database are. The settings follow the login, because PgBouncer refuses them as
// startup parameters. With TransactionPooling, Flush sets them for each transaction.
func (c Config) setSession(parsed *pgx.ConnConfig) {
	parsed.ConnectTimeout = c.ConnectTimeout
	parsed.ValidateConnect = takesWrites
	parsed.RuntimeParams["application_name"] = c.ApplicationName
	// Statements and payloads are UTF-8, whatever the URI or the role says.
	parsed.RuntimeParams["client_encoding"] = "UTF8"
	if c.Pooling == TransactionPooling {
		parsed.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
		return
	}
	parsed.DefaultQueryExecMode = pgx.QueryExecModeCacheStatement
	settings := c.sessionSettings()
	if path, ok := parsed.RuntimeParams["search_path"]; ok {
		settings["search_path"] = path
		delete(parsed.RuntimeParams, "search_path")
	}
	probe := &poolerProbe{config: &parsed.Config}
	parsed.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		ctx, cancel := context.WithTimeout(ctx, c.ConnectTimeout)
		defer cancel()
		// First, or the settings would stay behind in sessions that other clients use.
		if err := probe.requireOwnSession(ctx, conn); err != nil {
			return err
		}
		return conn.Exec(ctx, c.settingsSQL(settings)).Close()
	}
}

// takesWrites refuses a standby. The driver's own function does the same, and panics on a
// result of another shape.
func takesWrites(ctx context.Context, conn *pgconn.PgConn) error {
	readOnly, err := queryValue(ctx, conn, templates.Render("session_read_only", nil))
	if readOnly == "on" {
		return pgconn.ErrReadOnlyConnection
	}
	return err
}

// queryValue runs statements and returns the single value of the last one.
func queryValue(ctx context.Context, conn *pgconn.PgConn, sql string) (string, error) {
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
	local := c.Pooling == TransactionPooling
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !local || name != "default_transaction_isolation" { // BeginSQL sets the level of a single transaction.
			quoted = append(quoted, setting{Literal(name), Literal(values[name])})
		}
	}
	return map[string]any{"Settings": quoted, "Local": local}
}

// sessionSettings are what every statement of the relay runs with.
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
		// The statements are written for one plan each: keys looked up one by
		// one, and the queue read in its index's order. The planner does not
		// always know: it keeps the plan of a day on which the table was small,
		// or believes in statistics from before a burst, and then reads all of
		// the table, or all that is due, for a claim of a few rows.
		"enable_seqscan":    "off",
		"enable_bitmapscan": "off",
		"enable_sort":       "off",
		"enable_hashjoin":   "off",
		"enable_mergejoin":  "off",
		// Compiling a statement that takes milliseconds takes longer than it.
		"jit": "off",
		// Results are read by a relay that may be stopped in the middle: a
		// server that cannot get rid of one must not hold locks or a snapshot
		// for ever.
		"tcp_user_timeout": milliseconds(c.StatementTimeout),
	}
}

func milliseconds(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }
