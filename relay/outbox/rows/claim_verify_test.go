//go:build verify

//verify:check publishing/packages

package rows_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// The server converts jsonb to text, which is slow.
func TestSlowJSONShrinksClaims(t *testing.T) {
	d := database.NewPreset(t, "Debezium", outbox.Table{Schema: "public", Name: "outbox"})
	database.Exec(t, d.Owner, `ALTER TABLE outbox ALTER payload SET STORAGE EXTERNAL;
		INSERT INTO outbox (id, aggregatetype, aggregateid, type, payload)
		SELECT gen_random_uuid(), 'order', n, 'placed', (SELECT jsonb_agg(i) FROM generate_series(1, 100000) AS i) FROM generate_series(1, 128) AS n`)
	config := d.Config()
	config.StatementTimeout = 500 * time.Millisecond
	store := openStore(t, d, config)
	require.Eventually(t, func() bool {
		b, err := store.Claim(t.Context(), event.ClaimRequest{Rows: 128})
		return err == nil && len(b.Events) > 0
	}, patience, often)
}

// Rows released or inserted during a broker outage must be found without a full scan.
func TestRowsFromOutageAreClaimedDespiteFullScanTimeout(t *testing.T) {
	t.Parallel()
	for name, order := range effort.Only(map[string]sqlstore.Order{"any order": {}, "by key": orders["halting"], "by priority": orders["priority"]}, "any order") {
		t.Run(name, func(t *testing.T) {
			d := openOrdered(t, order)
			held := d.put(t, "a", -60_000)
			t.Parallel()
			store := d.store(t)
			b := claim(t, store, 10)
			require.Len(t, b.Events, 1)
			slowDownFullScans(t, d)
			store.ForceFullScan()
			_, err := store.Claim(t.Context(), event.ClaimRequest{Rows: 10})
			require.True(t, postgres.Classify(err).Overload, err)
			inserted := d.put(t, "b", -30_000)
			_, err = store.Release(t.Context(), b, []int{0}, event.KeepDueTime)
			require.NoError(t, err)
			require.ElementsMatch(t, texts(held, inserted), taken(t, store, event.ClaimRequest{Rows: 10}))
		})
	}
}
