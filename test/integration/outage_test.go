package integration

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Tests that stop a shared server must not call t.Parallel.

func TestBrokerOutageCostsNoAttempt(t *testing.T) {
	runWith(t, inRowsOrBoth, testBrokerOutageCostsNoAttempt)
}

func testBrokerOutageCostsNoAttempt(t *testing.T, preset settings.Preset) {
	t.Helper()
	f := newFleetOf(t, sharedDatabase(t), preset).keepingRows()
	f.consume()
	r := f.start()
	r.awaitRunning()
	stop := f.produceSteadily(500)
	require.Eventually(t, func() bool { return f.count("status = 'SENT'") > 200 }, soon, often)

	endFault := f.Faults.Begin("broker down", "broker")
	require.NoError(t, broker.KillBroker(t.Context(), 0))
	r.await("the broker's absence", func(c report.Report) bool {
		return c.State == report.Waiting && c.Broker.Code == problem.Unreachable && c.Database.Code == problem.OK
	})
	if f.Tables.ByShard() {
		r.awaitShards(0)
	} else {
		f.awaitClaimsStopped()
	}
	require.NoError(t, broker.StartBroker(t.Context(), 0))
	r.awaitRunning()
	endFault()
	stop()
	f.requireDelivered()
	if !f.Tables.ByShard() {
		require.Positive(t, f.count("generation > 1"), "some events were claimed during the outage")
	}
	f.requireAttemptsAtMost(1)
}

func TestDatabaseCrashCostsNoAttempt(t *testing.T) {
	runWith(t, inRowsOrBoth, testDatabaseCrashCostsNoAttempt)
}

func testDatabaseCrashCostsNoAttempt(t *testing.T, preset settings.Preset) {
	t.Helper()
	f := newFleetOf(t, sharedDatabase(t), preset).keepingRows()
	f.consume()
	r := f.start()
	r.awaitRunning()
	stop := f.produceSteadily(500)
	require.Eventually(t, func() bool { return f.count("status = 'SENT'") > 200 }, soon, often)

	endFault := f.Faults.Begin("database down", "database")
	require.NoError(t, database.StopImmediate(t.Context()))
	r.await("the database's absence", func(c report.Report) bool {
		return c.State == report.Waiting && c.Database.Code == problem.Unreachable && c.Broker.Code == problem.OK
	})
	require.NoError(t, database.Resume(t.Context()))
	r.awaitRunning()
	endFault()
	stop()
	f.requireDelivered()
	f.requireAttemptsAtMost(1)
}

// While sends hang, the relay holds claims and no transaction.
func TestNoTransactionIsOpenWhileTheBrokerIsSilent(t *testing.T) {
	f := newRowsFleet(t)
	f.consume()
	r := f.start()
	r.awaitRunning()
	stop := f.produceSteadily(500)
	require.Eventually(t, func() bool { return f.count("status = 'SENT'") > 200 }, soon, often)

	endFault := f.Faults.Begin("broker frozen", "broker")
	require.NoError(t, broker.PauseBroker(t.Context(), 0))
	defer broker.ResumeBroker(0) //nolint:errcheck // It is only for a test that has failed.
	require.Eventually(t, func() bool { return f.count("status = 'INPROGRESS'") > 0 }, soon, often)
	for range 20 {
		var open int
		require.NoError(t, f.Owner.QueryRow(t.Context(), `SELECT count(*) FROM pg_stat_activity WHERE usename = $1
			AND state LIKE 'idle in transaction%' AND clock_timestamp() - state_change > interval '100 ms'`, f.Role).Scan(&open))
		require.Zero(t, open)
		time.Sleep(often)
	}
	require.Positive(t, f.count("status = 'INPROGRESS'"), "it held claims all the time")
	require.NoError(t, broker.ResumeBroker(0))
	endFault()
	stop()
	f.requireDelivered()
}

// awaitClaimsStopped waits for a second without any new claim.
func (f *fleet) awaitClaimsStopped() {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), soon)
	defer cancel()
	generations := func() (sum int64) {
		require.NoError(f.t, f.Owner.QueryRow(ctx, "SELECT sum(generation)::bigint FROM outbox").Scan(&sum))
		return sum
	}
	require.Eventually(f.t, func() bool {
		before := generations()
		time.Sleep(time.Second)
		return generations() == before
	}, soon, often)
}

func TestRelayStaysReadyDuringOutage(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	r := f.start()
	r.awaitRunning()
	require.Eventually(t, r.isReady, soon, often)
	require.NoError(t, broker.Admin().DeleteTopic(t.Context(), f.Name))
	f.produce(100)
	r.await("the missing topic", func(c report.Report) bool { return c.Broker.Code == problem.TopicMissing })
	require.True(t, r.isReady(), "readiness is latched")
	f.createTopic()
	f.consume()
	f.requireDelivered()
	require.EqualValues(t, 100, f.count("status = 'SENT' AND attempts = 1"), "an outage costs no attempt")
}
