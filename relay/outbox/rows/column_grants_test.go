package rows_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// Grants on columns do not cover the system column xmin, by which relays notice changed rows.
func TestRoleWithSelectOnSingleColumnsRenewsAndSettles(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	columns := database.Query[string](t, d.Owner,
		"SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute WHERE attrelid = 'outbox'::regclass AND attnum > 0")
	database.Exec(t, d.Owner, "REVOKE SELECT ON outbox FROM "+d.Role+"; GRANT SELECT ("+columns+") ON outbox TO "+d.Role)
	database.Exec(t, d.Owner, "INSERT INTO outbox (event_id) VALUES (gen_random_uuid())")
	store := newStore(t, d)
	batch := claim(t, store, 10)
	require.Len(t, batch.Events, 1)

	renewed, err := store.Renew(t.Context(), batch)
	require.NoError(t, err)
	require.Zero(t, renewed.Stale)
	settled, err := store.Settle(t.Context(), batch, []event.Settlement{{Action: event.Sent}})
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Sent: 1}, settled)
}
