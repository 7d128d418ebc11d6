package schema_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

func TestMissingStandbyBlocksOnlyRelaysThatWaitForIt(t *testing.T) {
	t.Parallel()
	d := database.NewEmptyOn(t, database.StartServer(t), publicOutbox)
	d.Mapping = settings.PresetQueue.Mapping()
	ddl, err := tablesql.Print("Queue", d.Table, d.Role, exactlyOnce)
	require.NoError(t, err)
	database.Exec(t, d.Owner, ddl+"CREATE TABLE log (); GRANT INSERT ON log TO PUBLIC")
	db := d.Open(t)
	once, atLeastOnce := schema.New(db, d.Table, d.Mapping, exactlyOnce), schema.New(db, d.Table, d.Mapping, byShard)
	database.RequireStandbys(t, d.Server, "gone")

	found := find(checkAll(t, once), problem.StandbyMissing)
	require.NotNil(t, found)
	require.Equal(t, schema.Warning, found.Severity)
	require.Contains(t, found.Message, "not connected (synchronous_standby_names is 'gone')")
	require.NoError(t, once.Check(t.Context()), "the first check of a relay writes, and must not wait")

	committed := make(chan error, 1)
	go func() {
		_, err := db.Pool().Exec(t.Context(), "INSERT INTO log DEFAULT VALUES")
		committed <- err
	}()
	require.Eventually(t, func() bool { return once.Check(t.Context()) != nil }, time.Minute, 500*time.Millisecond)
	requireProblem(t, once.Check(t.Context()), problem.StandbyMissing,
		database.Query[string](t, d.Connect(t, d.Role), "SELECT 'pid_' || pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'"))
	require.ErrorContains(t, schema.Blocks(checkAll(t, once).Findings), "waiting pids")
	require.NoError(t, atLeastOnce.Check(t.Context()))

	database.RequireStandbys(t, d.Server, "")
	require.NoError(t, <-committed)
	require.Empty(t, checkAll(t, once).Findings)

	standby, err := d.Server.StartStandby(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { _ = standby.Remove(context.Background()) })
	database.RequireStandbys(t, d.Server, "ANY 1 (gone, standby)")
	require.Eventually(t, func() bool { return len(checkAll(t, once).Findings) == 0 }, time.Minute, 100*time.Millisecond)
}

func TestRelaysDoWithoutTheViewsOfStandbys(t *testing.T) {
	t.Parallel()
	d := newQueueWithJournal(t)
	execAsSuperuser(t, d, "REVOKE SELECT ON pg_stat_replication FROM PUBLIC; REVOKE EXECUTE ON FUNCTION pg_stat_get_wal_senders FROM PUBLIC")
	require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, exactlyOnce)).Findings)
}
