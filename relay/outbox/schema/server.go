package schema

import (
	"context"
	"fmt"
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func (r *checkRun) checkServer(ctx context.Context) (err error) {
	if r.server, err = queryRow[Server](ctx, r, r.render("check_server", nil)); err != nil {
		return err
	}
	if r.server.ReadOnly {
		r.addFinding(Finding{
			Code: outbox.ReadOnly, Severity: Blocking,
			Message: "the server accepts no writes: it is a standby, or the role or the database is set to read-only",
			Advice:  "point the connection URI at the primary, or turn off default_transaction_read_only",
		})
	}
	switch {
	case r.server.SynchronousCommit != "off":
	case r.mapping.ByShard(): // Relays choose the setting of their own commits.
		r.addFinding(Finding{
			Code: AsynchronousCommit, Severity: Warning,
			Message: "synchronous_commit is off: if the application commits so too, relays can publish an event whose transaction a server crash loses",
			Advice:  "set it on for the server, or for the roles of the application and the relays",
		})
	default:
		r.addFinding(Finding{
			Code: AsynchronousCommit, Severity: Warning,
			Message:    "synchronous_commit is off: a server crash loses the latest outcomes, and those events are published again. Claims stay durable",
			Advice:     "set it on for the relay's role, as that role or as an administrator",
			Statements: []string{"ALTER ROLE " + quoted(r.server.Role) + " SET synchronous_commit = on;"},
		})
	}
	return nil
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
