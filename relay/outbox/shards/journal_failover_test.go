package shards_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

func newJournaledQueueOn(t *testing.T, options pgserver.Options) (*journaledQueue, *pgserver.Server) {
	server := pgserver.StartForTest(t, options)
	require.NoError(t, server.CreateRole(t.Context(), database.Owner))
	plain := &queue{Outbox: outboxtest.NewOutboxOn(t, server, settings.PresetQueue), t: t}
	plain.openPool(func(*postgres.Config) {})
	return withJournal(plain), server
}

func dataFile(server *pgserver.Server, name string) string {
	return filepath.Join(server.Dir(), "data", name)
}

// Patroni brings a crashed primary back this way.
func TestCrashedPrimaryThatIsPromotedAgainPutsNothingInDoubt(t *testing.T) {
	t.Parallel()
	q, server := newJournaledQueueOn(t, pgserver.Options{NotDurable: true})
	r := q.idleRelay()
	q.Insert("a1 b1")
	require.Equal(t, "a1 b1", q.drain(r))
	q.Insert("a2")
	inFlight := q.enter(r, "a2")
	q.Insert("a3 b2 c1")

	require.NoError(t, server.StopImmediate(t.Context()))
	r.store.End()
	r.Finish(inFlight)
	require.NoError(t, service.WriteOwned(dataFile(server, "standby.signal"), nil, service.Unprivileged()))
	require.NoError(t, server.Resume(t.Context()))
	require.NoError(t, server.Promote(t.Context()))
	q.db.Pool().Reset()

	q.finish(r, q.awaitRepeat(r, "a2"), "")
	require.Equal(t, "a3 b2 c1", q.drain(r))
	q.requireInDoubt(r, 0)
}
