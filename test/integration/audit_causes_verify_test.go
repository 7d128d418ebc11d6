//go:build verify

//verify:check load/pressure

package integration

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	testdatabase "github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestAuditNamesTheSessionThatLocksTheJournal(t *testing.T) {
	t.Parallel()
	for name, lock := range map[string]string{
		"one record":          "SELECT FROM relayfleet_journal WHERE shard = 7 FOR UPDATE",
		"the table":           "LOCK relayfleet_journal IN SHARE MODE",
		"the table for reads": "LOCK relayfleet_journal",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newOnceFleet(t, func(f *onceFleet) { f.Settings.LeaseDurationSeconds = 10 })
			r := f.start()
			f.publishMore()
			unlock := f.holdInTransaction("SET LOCAL application_name = 'billing'; " + lock)
			var pid int32
			require.NoError(t, f.Owner.QueryRow(t.Context(),
				"SELECT pid FROM pg_stat_activity WHERE application_name = 'billing' AND datname = current_database()").Scan(&pid))
			f.commitEvents(f.onAllShards())

			r.await("a stop of publishing with its cause", func(c report.Report) bool { return c.Publishing.Cause == problem.ShardsLocked })
			require.Equal(t, []string{problem.DetailJournal, problem.SessionDetail(pid, "postgres")}, r.report().Publishing.Details)
			r.awaitLog(fmt.Sprintf("pid %d (role postgres, application", pid))
			require.NotContains(t, r.log(), lock)

			unlock()
			f.awaitDrained()
			r.awaitVerdict(problem.OK, "")
			f.requireExactlyOnce()
		})
	}
}

func TestAuditNamesAMissingStandby(t *testing.T) {
	t.Parallel()
	t.Run("ExactlyOnce", func(t *testing.T) {
		t.Parallel()
		f := newOnceFleetOn(t, testdatabase.StartServer(t))
		f.commitEvents(f.onAllShards())
		f.outlastMissingStandby(f.start)
		f.awaitDrained()
		f.requireExactlyOnce()
	})
	t.Run("claims in rows", func(t *testing.T) {
		t.Parallel()
		f := newRowsFleetOn(t, testdatabase.StartServer(t))
		f.Settings.MaxEventsPerSecond = 50
		f.produce(1000)
		r := f.start()
		require.True(t, f.becomesTrue("SELECT EXISTS (SELECT FROM outbox WHERE status = 'SENT')", soon))
		f.outlastMissingStandby(func() *relay { return r })
		f.consume()
		f.requireDelivered()
		require.Zero(t, f.count("attempts > 1"))
	})
}

// outlastMissingStandby takes the standby away before it calls start, and lets commits go on once
// the relay has reported that it is not publishing.
func (f *fleet) outlastMissingStandby(start func() *relay) {
	f.t.Helper()
	testdatabase.RequireStandbys(f.t, f.server, "gone")
	r := start()
	r.await("the missing standby", func(c report.Report) bool { return c.Database.Code == problem.StandbyMissing })
	waiting := func() (pids []int32) {
		require.NoError(f.t, f.Owner.QueryRow(f.t.Context(),
			"SELECT array_agg(pid ORDER BY pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'").Scan(&pids))
		return pids
	}
	r.await("a stop of publishing with its cause", func(c report.Report) bool { return c.Publishing.Cause == problem.StandbyMissing })
	first := waiting()
	require.NotEmpty(f.t, first)
	time.Sleep(15 * time.Second) // A further claim would wait by now.
	require.Equal(f.t, first, waiting(), "waiting commits are neither cancelled nor followed by more")
	require.Contains(f.t, r.log(), "synchronous_standby_names is 'gone'")
	require.NotContains(f.t, r.log(), string(problem.Unreachable))
	testdatabase.RequireStandbys(f.t, f.server, "")
}
