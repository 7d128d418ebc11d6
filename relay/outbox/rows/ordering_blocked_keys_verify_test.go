//go:build verify

//verify:check order/by_key

package rows_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// Claims must return to rows that they skipped because the key was in flight or the byte budget was
// used up.
func TestOrderedBacklogDrainsWithoutFullScans(t *testing.T) {
	t.Parallel()
	const limit = 10
	for name, c := range map[string]struct {
		keys, rows int
		bytes      int64
	}{
		"few keys":       {keys: 3, rows: 100},
		"large payloads": {keys: 100, rows: 20, bytes: 5000},
	} {
		t.Run(name, func(t *testing.T) {
			d := openOrdered(t, orders["halting"])
			database.Exec(t, d.Owner, `INSERT INTO outbox (event_id, key, payload, next_attempt_at)
				SELECT gen_random_uuid(), 'key ' || n % $1::int, convert_to(repeat('x', 1000), 'UTF8'), now() - interval '1 hour' + n * interval '10 s'
				FROM generate_series(1, $2::int) AS n`, c.keys, c.rows)
			store := d.storeWithLongTimeouts(t)
			ask := event.ClaimRequest{Rows: limit, Bytes: c.bytes}
			before, err := store.Claim(t.Context(), ask)
			require.NoError(t, err)
			store.MakeFullScansExpensive()
			published := 0
			for claims := 0; published < c.rows; claims++ {
				require.Less(t, claims, 5*c.rows/limit+5, "%d of %d", published, c.rows)
				b, err := store.Claim(t.Context(), ask)
				require.NoError(t, err)
				published += publish(t, store, before)
				before = b
			}
		})
	}
}

// A held snapshot prevents vacuum, so finding a key's first event reads the dead index entries of
// all its published events. A claim may do that a few times, but not once per event.
func TestHotKeyUnderHeldSnapshot(t *testing.T) {
	const published, waiting, limit, claims = 5000, 1000, 100, 5
	d := openOrdered(t, orders["halting"])
	insert := func(key string, n int) {
		database.Exec(t, d.Owner, `INSERT INTO outbox (event_id, key, next_attempt_at)
			SELECT gen_random_uuid(), `+key+`, now() - interval '1 minute' FROM generate_series(1, $1::int) AS n`, n)
	}
	publishAll := func() { database.Exec(t, d.Owner, "UPDATE outbox SET status = 'SENT' WHERE status = 'READY'") }
	insert("'key ' || n", published) // Makes the planner assume that every key is rare.
	publishAll()
	database.Exec(t, d.Owner, "VACUUM ANALYZE outbox")
	holder := d.Connect(t, database.Owner)
	database.Exec(t, holder, "BEGIN ISOLATION LEVEL REPEATABLE READ")
	database.Exec(t, holder, "SELECT FROM outbox LIMIT 1")
	insert("'hot'", published)
	publishAll()
	insert("'hot'", waiting)

	store := d.storeWithLongTimeouts(t)
	for range claims {
		b := claim(t, store, limit)
		require.Len(t, b.Events, limit)
		publish(t, store, b)
		require.Equal(t, 1, *look(t, store).ActiveKeys)
	}
	store.Close()
	requireKeyIndexReads(t, d, claims*published, claims*published*limit/10)
}
