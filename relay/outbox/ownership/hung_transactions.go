package ownership

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// relayLockKey is the first half of the lock by which the ownership session shows that its relay
// lives. It is "rflr" in ASCII.
const relayLockKey = 1919315058

// EndHungTransactions ends the hung transactions of relays that have no ownership session. Keep
// normally does that. This method is for a relay that never gets as far as Keep, because such a
// transaction holds a lock that blocks its schema check.
func (o *Ownership) EndHungTransactions(ctx context.Context) {
	o.connMu.Lock()
	defer o.connMu.Unlock()
	if o.heldID != 0 || o.db.Pooling() == settings.PoolingTransaction {
		return
	}
	if o.connect(ctx) == nil {
		o.endHungTransactions(ctx)
	}
	o.end(ctx)
}

// endHungTransactions ends transactions that hang because only a part of their request has
// reached the server. It stands in for transaction_timeout on servers that lack it, and behind a
// pooler. It reports whether one of this relay's own transactions hangs. Keep then closes the
// ownership session, which allows any relay to end that transaction.
//
// An error is ignored. The role may lack the right to end a backend, and the audit then names the
// blocking session.
func (o *Ownership) endHungTransactions(ctx context.Context) (isOwn bool) {
	if o.hasTransactionTimeout {
		return false
	}
	type row struct {
		PID            int32
		SilentFor      time.Duration
		IsOwn, IsEnded bool
	}
	hung, _ := queryRows[row](ctx, postgres.Guard(o.conn), "ownership_hung", pgx.StrictNamedArgs{
		"connection_key": postgres.ConnectionLockKey,
		"relay_key":      relayLockKey,
		"relay_id":       o.db.RelayID(),
		"silence":        o.db.StatementTimeout(),
	})
	for _, backend := range hung {
		isOwn = isOwn || backend.IsOwn
		if backend.IsEnded {
			o.config.Log.Warn("ended a backend in which a relay's request had hung",
				"pid", backend.PID, "silentFor", backend.SilentFor.Round(time.Millisecond).String(), "own", backend.IsOwn)
		}
	}
	return isOwn
}
