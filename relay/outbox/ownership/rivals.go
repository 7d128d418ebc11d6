package ownership

import (
	"context"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/postgres"
)

// namePrefix starts the application_name of an ownership session. The fleet's name follows it.
const namePrefix = "relayfleet "

// showAsRival takes the rival lock, by which the owner sees that this fleet waits for the table.
// The lock ends with the session. It need not be released when this relay takes over, because
// relays ignore the rival locks of their own fleet. After an error, the next Keep tries again.
func (o *Ownership) showAsRival(ctx context.Context) {
	if o.isShownAsRival || o.conn == nil {
		return
	}
	_, err := postgres.Guard(o.conn).Exec(ctx, templates.Render("ownership_rival", nil), pgx.StrictNamedArgs{
		"key": signed(key(rivalLock, o.config.Table)), "fleet": signed(o.config.Fleet),
	})
	o.isShownAsRival = err == nil
}

// OtherFleet names another fleet: one that waits for the table if this relay owns it, and otherwise
// the one that owns it. The name is cut at 52 bytes, and is empty for a fleet that has none.
// OtherFleet uses the pool, because a caller of WithSession can keep the ownership session for
// seconds.
func (o *Ownership) OtherFleet(ctx context.Context) (name string, exists bool, err error) {
	kind, related := fleetLock, o.related.Load()
	if o.sessionID.Load() != 0 {
		kind = rivalLock
	}
	if related == nil { // Behind a pooler in transaction mode there are no locks.
		return "", false, nil
	}
	var keys []uint32
	for _, t := range *related {
		keys = append(keys, key(kind, t))
	}
	found, err := postgres.QueryRows[struct{ Name string }](ctx, o.db, templates.Render("ownership_other_fleet", nil),
		pgx.StrictNamedArgs{"keys": keys, "fleet": o.config.Fleet})
	if len(found) == 0 {
		return "", false, err
	}
	if name, isNamed := strings.CutPrefix(found[0].Name, namePrefix); isNamed {
		return name, true, nil
	}
	return "", true, nil
}
