package rows_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

func TestIndexesAcceptTheLongestTextID(t *testing.T) {
	t.Parallel()
	const longest, insert = 2692, "INSERT INTO outbox (event_id, next_attempt_at, payload, attempts) VALUES ($1, now(), '', 2)"
	d := open(t, "Token", plainTable)
	database.Exec(t, d.Owner, tablesql.RetentionIndex(d.Table, d.Mapping, sqlstore.Retention{}).Create)
	_, err := d.Owner.Exec(t.Context(), insert, longKey()[:longest+1])
	require.ErrorContains(t, err, "outbox_pkey")
	for range 2 {
		database.Exec(t, d.Owner, insert, longKey()[:longest])
	}
	store := newStore(t, d.Database)
	settled, err := store.Settle(t.Context(), claim(t, store, 2), []event.Settlement{{Action: event.Sent}, {Action: event.Fail}})
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Sent: 1, Failed: 1}, settled)
}

// The indexes are on the key itself, as a stored table may have them.
func TestIndexesThatEndInATextIDStillServe(t *testing.T) {
	t.Parallel()
	d := open(t, "Token", plainTable)
	database.Exec(t, d.Owner, `DROP INDEX outbox_queue, outbox_suspects, outbox_failed;
		CREATE INDEX outbox_queue ON outbox ((CASE WHEN claim_token IS NOT NULL THEN lease_until ELSE next_attempt_at END), event_id)
			WHERE status = ANY ('{"PENDING"}') AND (claim_token IS NULL OR attempts < 2);
		CREATE INDEX outbox_suspects ON outbox (attempts DESC, lease_until, event_id)
			WHERE status = 'PENDING' AND claim_token IS NOT NULL AND attempts >= 2;
		CREATE INDEX outbox_failed ON outbox (next_attempt_at, event_id) WHERE status = 'FAILED'`)
	report, err := schema.New(d.Open(t), d.Table, d.Mapping, schema.Use{}).CheckAll(t.Context())
	require.NoError(t, err)
	require.Empty(t, report.Findings)
}
