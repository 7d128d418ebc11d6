package integration

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const wakeLockIsHeld = `SELECT EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' AND mode = 'ExclusiveLock' AND classid = 1919249505
	AND database = (SELECT oid FROM pg_database WHERE datname = current_database()))`

func TestTriggerWakesRelaysUnlessTheyAreToldToPoll(t *testing.T) {
	runParallelWith(t, byShardOrBoth, func(t *testing.T, preset settings.Preset) {
		t.Helper()
		f := newFleetOf(t, sharedDatabase(t), preset)
		f.consume()
		f.Settings.WakeUp.Mode = settings.WakeUpPoll
		poller := f.start()
		poller.awaitRunning()
		f.commit()
		require.False(t, f.staysTrue(wakeLockIsHeld, time.Second))

		f.Settings.WakeUp.Mode = ""
		woken := f.start()
		f.spread(poller, woken) // A spare leaves the lock alone.
		require.True(t, f.becomesTrue(wakeLockIsHeld, soon))
		for range 5 {
			f.commit()
		}
		require.GreaterOrEqual(t, woken.report().Rates.Hinted, int64(5))
		require.Zero(t, poller.report().Rates.Hinted)

		require.NoError(t, woken.Freeze(t.Context()))
		require.True(t, f.becomesTrue("SELECT NOT ("+wakeLockIsHeld+")", within(2*f.Settings.Lease())), "the lock ends with the lease")
		require.NoError(t, woken.Thaw())
		require.True(t, f.becomesTrue(wakeLockIsHeld, soon))
		f.commit()
		f.requireDelivered()
	})
}

// Logical replication inserts like this.
func TestInsertsThatFireNoTriggerArePublished(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	r := f.start()
	r.awaitShards(shards.Count)
	require.True(t, f.becomesTrue(wakeLockIsHeld, soon))
	// A relay that has just taken its shards polls, and misses no notification.
	for until := time.Now().Add(soon); !strings.Contains(r.log(), "new rows arrive without a notification"); time.Sleep(often) {
		require.True(t, time.Now().Before(until), "the relay does not report the missing notifications")
		f.exec("BEGIN; SET LOCAL session_replication_role = replica; INSERT INTO outbox (key, payload) VALUES ('a', 'a'); COMMIT")
		require.True(t, f.becomesTrue("SELECT NOT EXISTS (SELECT FROM outbox)", within(5*time.Second)))
	}
}
