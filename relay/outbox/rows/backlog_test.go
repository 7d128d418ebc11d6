package rows_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func look(t *testing.T, store *rows.Store) event.Backlog {
	t.Helper()
	b, err := store.Backlog(t.Context())
	require.NoError(t, err)
	return b
}

// A relay that has just started has seen no row wait, so the due times are all that it has.
func TestUnsentAgeWithoutACreationTime(t *testing.T) {
	t.Parallel()
	d := openOrdered(t, orders["halting"])
	d.Mapping.CreatedAt = ""
	first := d.put(t, "key", -3_600_000)
	d.put(t, "key", -3_600_000)
	b := look(t, d.store(t))
	require.InDelta(t, 1, b.OldestEligible.Hours(), 0.1)
	require.GreaterOrEqual(t, b.OldestUnsent, b.OldestEligible)

	database.Exec(t, d.Owner, "UPDATE outbox SET status = 'FAILED', failed_at = now() WHERE id = $1", first)
	b = look(t, d.store(t))
	require.Zero(t, b.OldestEligible)
	require.InDelta(t, 1, b.OldestUnsent.Hours(), 0.1, "a blocked row counts too")

	database.Exec(t, d.Owner, `UPDATE outbox SET status = 'INPROGRESS', failed_at = NULL, attempts = 2,
		lease_until = now() - interval '2 hours' WHERE id = $1`, first)
	b = look(t, d.store(t))
	require.InDelta(t, 2, b.OldestEligible.Hours(), 0.1)
	require.GreaterOrEqual(t, b.OldestUnsent, b.OldestEligible, "a suspected poison event counts too")
}

func TestBacklogExcludesBlockedRows(t *testing.T) {
	t.Parallel()
	for kind, open := range effort.Only(orderedLayouts, "whole") {
		t.Run(kind, func(t *testing.T) {
			d := open(t, orders["halting"])
			store := d.store(t)
			require.Equal(t, 0, *look(t, store).ActiveKeys)

			for _, key := range []string{"failed", "retried"} {
				first := d.put(t, key, -3_600_000)
				d.put(t, key, -3_600_000)
				if key == "failed" {
					database.Exec(t, d.Owner, "UPDATE outbox SET status = 'FAILED', failed_at = now() WHERE id = $1", first)
				} else {
					database.Exec(t, d.Owner, "UPDATE outbox SET next_attempt_at = now() + interval '1 hour' WHERE id = $1", first)
				}
			}
			b := look(t, store)
			require.Equal(t, 2, b.Blocked)
			require.Zero(t, b.Eligible)
			require.Zero(t, b.OldestEligible, "the age of a blocked row would grow without limit")
			require.Zero(t, *b.ActiveKeys)

			d.put(t, "hot", -60_000)
			for range 5 {
				d.put(t, "hot", -1000)
			}
			d.put(t, "other", -1000)
			b = look(t, store)
			require.Equal(t, 7, b.Eligible)
			require.InDelta(t, 60, b.OldestEligible.Seconds(), 30)
			require.Equal(t, 2, *b.ActiveKeys)

			require.Len(t, claim(t, store, 10).Events, 7)
			d.put(t, "hot", -1000)
			require.Equal(t, 2, *look(t, store).ActiveKeys, "a relay works on them")
			d.put(t, nil, -1000)
			d.put(t, nil, -1000)
			require.Equal(t, 4, *look(t, store).ActiveKeys, "rows without a key have no order")
			for n := range 200 {
				d.put(t, fmt.Sprint(n), -1000)
			}
			require.GreaterOrEqual(t, *look(t, store).ActiveKeys, 101)
		})
	}
	t.Run("without an order", func(t *testing.T) { require.Nil(t, look(t, newStore(t, database.New(t))).ActiveKeys) })
	t.Run("a FAILED row that is skipped", func(t *testing.T) {
		d := openOrdered(t, orders["skipping"])
		database.Exec(t, d.Owner, "UPDATE outbox SET status = 'FAILED', failed_at = now() WHERE id = $1", d.put(t, "k", -1000))
		d.put(t, "k", -1000)
		b := look(t, d.store(t))
		require.Equal(t, 1, b.Eligible)
		require.Zero(t, b.Blocked)
	})
}

func TestBacklogReportsTableSizeAndSpareConnections(t *testing.T) {
	for preset, name := range presets {
		t.Run(preset, func(t *testing.T) {
			d := open(t, preset, outbox.Table{Schema: "public", Name: name})
			store := newStore(t, d.Database)
			empty := look(t, store)
			require.Positive(t, empty.TableBytes)
			d.Insert(t, 2000)
			require.Greater(t, look(t, store).TableBytes, empty.TableBytes+100_000)
		})
	}
	t.Run("partitions count", func(t *testing.T) {
		d := openPartitionedOrdered(t, orders["halting"])
		store := d.store(t)
		empty := look(t, store).TableBytes
		d.Insert(t, 2000)
		require.Greater(t, look(t, store).TableBytes, empty+100_000)
	})
	t.Run("connections", func(t *testing.T) {
		d := database.New(t)
		store := newStore(t, d)
		before := look(t, store).SpareConnections
		require.Positive(t, before)
		super, err := database.Server(t).Connect(t.Context(), d.Name)
		require.NoError(t, err)
		defer super.Close(t.Context())
		for _, what := range []string{"ROLE " + quote(d.Role), "DATABASE " + quote(d.Name)} {
			database.Exec(t, super, "ALTER "+what+" CONNECTION LIMIT 5")
			require.Less(t, look(t, store).SpareConnections, int64(5), what)
			database.Exec(t, super, "ALTER "+what+" CONNECTION LIMIT -1")
		}
		require.InDelta(t, before, look(t, store).SpareConnections, 50)
	})
}

// A poison event makes the later events of its batch suspected too, and blocks them once it is
// FAILED.
func TestBacklogExcludesBlockedSuspectedPoison(t *testing.T) {
	t.Parallel()
	d := openOrdered(t, orders["halting"])
	store := d.store(t)
	poison := d.put(t, "a", -2000)
	d.put(t, "a", -1000)
	for range 2 {
		require.Len(t, claim(t, store, 10).Events, 2)
		database.Exec(t, d.Owner, "UPDATE outbox SET lease_until = now() - interval '1 hour'")
	}
	b := look(t, store)
	require.Equal(t, 2, b.Eligible)
	require.InDelta(t, time.Hour.Seconds(), b.OldestEligible.Seconds(), 60)
	database.Exec(t, d.Owner, "UPDATE outbox SET status = 'FAILED', failed_at = now(), lease_until = NULL WHERE id = $1", poison)
	b = look(t, store)
	require.Zero(t, b.Eligible)
	require.Equal(t, 1, b.Blocked)
	require.Zero(t, b.OldestEligible, "the age of a blocked row would grow without limit")
}
