package schema

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func (r *checkRun) checkServer(ctx context.Context) (err error) {
	if r.server, err = queryRow[Server](ctx, r, r.render("check_server", nil)); err != nil {
		return err
	}
	if r.server.ReadOnly {
		r.addFinding(Finding{
			Code: report.ReadOnly, Severity: Blocking,
			Message: "the server accepts no writes: it is a standby, or the role or the database is set to read-only",
			Advice:  "point the connection URI at the primary, or turn off default_transaction_read_only",
		})
	}
	if r.server.SynchronousCommit == "off" {
		r.addFinding(r.mode.asynchronousCommit(r.server.Role))
	}
	return nil
}

// checkConnectionLimit is for the user, whose check needs one connection. A relay meets the limit by itself.
func (r *checkRun) checkConnectionLimit(ctx context.Context) error {
	if r.purpose != forReport || r.use.Pooling == settings.PoolingTransaction {
		return nil
	}
	limits, err := query(ctx, r, pgx.RowTo[int], r.render("check_connection_limit", nil))
	if needed := r.mode.fewestConnections(); len(limits) > 0 && limits[0] < needed {
		r.addFinding(Finding{
			Code: report.DatabaseFailed, Severity: Blocking,
			Message: fmt.Sprintf("the role or the database has CONNECTION LIMIT %d, and a relay cannot work with fewer than %d connections", limits[0], needed),
			Advice:  "raise the limit: each relay uses up to eight connections under load",
		})
	}
	return err
}

// checkPooling finds a pooler whose mode has changed under an open connection. New
// connections are checked when they are made.
func (r *checkRun) checkPooling(context.Context) error {
	configured := r.db.StatementTimeout()
	if r.use.Pooling == settings.PoolingTransaction || sameDuration(r.server.StatementTimeout, configured) && r.server.Isolation == "read committed" {
		return nil
	}
	return r.db.SharedSessionError()
}

// sameDuration tries each unit, because PostgreSQL prints a setting in the largest unit that divides it.
func sameDuration(shown string, configured time.Duration) bool {
	for unit, length := range map[string]time.Duration{
		"ms": time.Millisecond, "s": time.Second, "min": time.Minute, "h": time.Hour, "d": 24 * time.Hour,
	} {
		if configured%length == 0 && shown == fmt.Sprintf("%d%s", configured/length, unit) {
			return true
		}
	}
	return shown == "0" && configured == 0
}
