//go:build verify

//verify:check publishing/packages

package rows_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// clock is the adjustable clock of a PostgreSQL server.
type clock struct {
	*pgserver.Clock
	server *pgserver.Server
}

// set changes the offset from real time, also for running sessions.
func (c clock) set(t *testing.T, offset time.Duration) {
	t.Helper()
	require.NoError(t, c.Step(offset))
}

func startServerWithClock(t *testing.T) clock {
	t.Helper()
	service.Need(t)
	own, err := pgserver.NewClock()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, own.Remove()) })
	return clock{own, pgserver.StartForTest(t, pgserver.Options{
		NotDurable: true, Version: database.Server(t).Options().Version, Environment: own.Environment(),
	})}
}

func (c clock) store(t *testing.T) *rows.Store {
	t.Helper()
	file := filepath.Join(t.TempDir(), "uri")
	uri, _, _ := strings.Cut(c.server.URL("postgres", "postgres"), "?")
	require.NoError(t, os.WriteFile(file, []byte(uri), 0o600))
	db := database.Open(t, postgres.Config{Database: settings.Database{URIFile: file, TLS: settings.TLS{CAFile: c.server.CAFile()}}})
	store, err := rows.New(db, rows.Config{Table: outbox.Table{Schema: "public", Name: "outbox"}, Mapping: settings.PresetRelayfleet.Mapping(), Lease: time.Minute})
	require.NoError(t, err)
	return store
}

// Only the database's clock decides leases. An offset or a step may delay or duplicate events, but
// loses none and lets no expired claim settle.
func TestDatabaseClockOffsetAndSteps(t *testing.T) {
	t.Parallel()
	c := startServerWithClock(t)
	conn, err := c.server.Connect(t.Context(), "postgres")
	require.NoError(t, err)
	defer conn.Close(t.Context())
	ddl, err := tablesql.Essentials("Relayfleet", outbox.Table{Schema: "public", Name: "outbox"})
	require.NoError(t, err)
	database.Exec(t, conn, ddl)
	const day = 24 * time.Hour
	insert := func() {
		database.Exec(t, conn, "INSERT INTO outbox (event_id, payload) VALUES (gen_random_uuid(), 'x')")
	}
	sent := []event.Settlement{{Action: event.Sent}}
	for _, offset := range []time.Duration{-day, day} {
		c.set(t, offset)
		require.InDelta(t, 24, time.Since(database.Query[time.Time](t, conn, "SELECT clock_timestamp()")).Abs().Hours(), 1)
		insert()
		store := c.store(t)
		b := claim(t, store, 10)
		require.Len(t, b.Events, 1, "a constant offset of %s has no effect", offset)
		require.Less(t, b.Events[0].Age, time.Hour)
		settled, err := store.Settle(t.Context(), b, sent)
		require.NoError(t, err)
		require.Equal(t, 1, settled.Sent)
	}

	// A step forward expires the lease: a second relay takes the row, and the first relay's outcome is
	// rejected.
	c.set(t, -day)
	insert()
	first, second := c.store(t), c.store(t)
	held := claim(t, first, 10)
	require.Len(t, held.Events, 1)
	require.Empty(t, claim(t, second, 10).Events)
	c.set(t, 0)
	again := claim(t, second, 10)
	require.Equal(t, held.Events[0].ID, again.Events[0].ID)
	settled, err := first.Settle(t.Context(), held, sent)
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Stale: 1}, settled)

	// A step back extends the lease and delays rows that were inserted before the step.
	insert()
	c.set(t, -day)
	require.Empty(t, claim(t, first, 10).Events)
	settled, err = second.Settle(t.Context(), again, sent)
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Sent: 1}, settled)
	c.set(t, 0)
	require.Len(t, claim(t, first, 10).Events, 1)
}
