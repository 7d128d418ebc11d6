package schema

import (
	"context"
	"fmt"
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

func (e *examination) lookAtServer(ctx context.Context) (err error) {
	if e.server, err = queryRow[Server](ctx, e, e.render("check_server", nil)); err != nil {
		return err
	}
	if e.server.ReadOnly {
		e.find(Finding{
			Code: outbox.ReadOnly, Severity: Blocking,
			Message: "the server takes no writes: it is a standby, or the role or the database is set so",
			Advice:  "let the connection URI lead to the primary, or end default_transaction_read_only",
		})
	}
	if e.server.SynchronousCommit == "off" {
		e.find(Finding{
			Code: AsynchronousCommit, Severity: Warning,
			Message:    "synchronous_commit is off: a crash of the server forgets the outcomes of its last moments, and those events are published again. Claims are durable all the same",
			Advice:     "set it on for the relay's role, as that role or as an administrator",
			Statements: []string{"ALTER ROLE " + quoted(e.server.Role) + " SET synchronous_commit = on;"},
		})
	}
	return nil
}

// lookForPooler finds a pooler whose mode has changed under an open connection. New
// connections are checked when they are made.
func (e *examination) lookForPooler(context.Context) error {
	asked := e.db.StatementTimeout()
	if e.use.Pooling == outbox.TransactionPooling || sameDuration(e.server.StatementTimeout, asked) && e.server.Isolation == "read committed" {
		return nil
	}
	return outbox.ErrSharedSession
}

// sameDuration: PostgreSQL prints a setting in the largest unit that has no rest.
func sameDuration(shown string, asked time.Duration) bool {
	for unit, length := range map[string]time.Duration{
		"ms": time.Millisecond, "s": time.Second, "min": time.Minute, "h": time.Hour, "d": 24 * time.Hour,
	} {
		if asked%length == 0 && shown == fmt.Sprintf("%d%s", asked/length, unit) {
			return true
		}
	}
	return shown == "0" && asked == 0
}
