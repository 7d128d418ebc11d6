//go:build verify

package shards_test

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/outboxtest"
	"github.com/relayfleet/relayfleet/relay/outbox/outboxtest/database"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/database/postgres"
)

// A server that replays WAL from before its start is what a point-in-time recovery makes.
func TestRowsOfARecoveredServerAreInDoubtButNotThoseOfAStandby(t *testing.T) {
	t.Parallel()
	primary := postgres.StartForTest(t, postgres.Options{NotDurable: true})
	require.NoError(t, primary.CreateRole(t.Context(), database.Owner))
	plain := &queue{Outbox: outboxtest.NewOutboxOn(t, primary, settings.PresetQueue), t: t}
	plain.openPool(func(*outbox.Config) {})
	q := withJournal(plain)
	q.kill(q.idleRelay())
	copies := map[int]*postgres.Server{}
	for _, inDoubt := range []int{0, 2} {
		server, err := primary.StartStandby(t.Context())
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, server.Remove(context.Background())) })
		copies[inDoubt] = server
	}
	require.NoError(t, copies[2].Stop(t.Context()))
	q.Insert("a1 b1")
	require.NoError(t, copies[2].Resume(t.Context()))
	for _, inDoubt := range []int{2, 0} {
		server := copies[inDoubt]
		conn, err := server.Connect(t.Context(), q.Name)
		require.NoError(t, err)
		outboxtest.Eventually(t, "the rows are replayed", func() bool { return database.Query[int](t, conn, "SELECT count(*) FROM outbox") == 2 })
		require.NoError(t, server.Promote(t.Context()))
		q.WriteURI(t, strings.Replace(q.URI(q.Role), primary.Address(), server.Address(), 1))
		q.openPool(func(*outbox.Config) {})
		q.logged = 0
		r := q.relay()
		require.Equal(t, "a1 b1", q.drain(r))
		r.store.End()
		database.Exec(t, conn, outboxtest.InsertSQL("c1"))
		r = q.relay()
		outboxtest.Eventually(t, "a later event is published", func() bool {
			require.NoError(t, r.store.Balance(t.Context()))
			return q.drain(r) == "c1"
		})
		q.requireInDoubt(r, inDoubt)
		require.NoError(t, conn.Close(t.Context()))
	}
}
