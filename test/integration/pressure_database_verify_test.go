//go:build verify

//verify:check load/pressure

package integration

import (
	"context"
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// A million FAILED rows slow down neither claims in any ordering mode nor retention, which must
// keep them all.
func TestPressureOfAMillionFailedRows(t *testing.T) {
	const failed = 1_000_000
	f := newPressureFleet(t)
	f.consume()
	before := f.drainInEveryOrder()
	f.exec(fmt.Sprintf(`INSERT INTO outbox (event_id, key, payload, status, attempts, failed_at, next_attempt_at, priority)
		SELECT gen_random_uuid(), 'failed ' || n, 'x', 'FAILED', 10, now() - interval '1 day', now() - interval '1 day', 9
		FROM generate_series(1, %d) AS n`, failed))
	f.exec("VACUUM ANALYZE outbox")
	for order, beside := range f.drainInEveryOrder() {
		t.Logf("%s: claims took %+v ms, and beside %d FAILED rows %+v", order, before[order], failed, beside)
		require.Less(t, beside.P50, 5*max(before[order].P50, 5))
	}

	f.exec("GRANT DELETE ON outbox TO " + f.Role)
	f.exec(tablesql.RetentionIndex(f.Tables.Outbox(), settings.PresetRelayfleet.Mapping(), sqlstore.Retention{}).Create)
	f.exec("UPDATE outbox SET sent_at = sent_at - interval '1 hour' WHERE status = 'SENT'")
	f.Settings.Retention = settings.Retention{Policy: settings.RetentionDelete, SentSeconds: 60}
	f.start()
	require.True(t, f.becomesTrue("SELECT NOT EXISTS (SELECT FROM outbox WHERE status = 'SENT')", 5*soon))
	require.EqualValues(t, failed, f.count("status = 'FAILED'"))
	v := f.awaitVerdict(failed)
	t.Log(v)
	require.NoError(t, v.Err())
}

// drainInEveryOrder publishes a burst in each order, and returns how long claims took.
func (f *fleet) drainInEveryOrder() map[string]report.Latency {
	f.t.Helper()
	plain := f.Settings
	defer func() { f.Settings = plain }()
	took := map[string]report.Latency{}
	for order, set := range map[string]func(*settings.Settings){
		"any order":   func(*settings.Settings) {},
		"by key":      func(s *settings.Settings) { s.Ordering.Mode = settings.OrderKey },
		"by priority": func(s *settings.Settings) { s.Priority.Enabled = true },
	} {
		f.Settings = plain
		set(&f.Settings)
		took[order] = f.drain()
	}
	return took
}

// drain publishes a burst by one relay, and returns how long its claims took.
func (f *fleet) drain() report.Latency {
	f.t.Helper()
	f.produce(20_000)
	failed := f.count("status = 'FAILED'")
	r := f.start()
	require.True(f.t, f.becomesTrue("SELECT NOT EXISTS (SELECT FROM outbox WHERE status IN ('READY', 'INPROGRESS'))", 5*soon))
	r.await("the FAILED rows", func(c report.Report) bool {
		return c.Backlog != nil && c.Backlog.Failed == min(failed, c.Backlog.Cap)
	})
	claims := r.report().Latencies.ClaimMillis
	require.NotNil(f.t, claims)
	r.requireWithinMemory()
	require.NoError(f.t, r.Signal(syscall.SIGTERM))
	require.Zero(f.t, r.awaitExit())
	return *claims
}

// Writers that commit one event per transaction must not starve the relays.
func TestPressureOfThreeHundredWriters(t *testing.T) {
	needServers(t)
	const writers = 300
	server, err := pgserver.Start(t.Context(), pgserver.Options{
		NotDurable: true, DieWithCaller: true, Settings: map[string]string{"max_connections": "340"},
	})
	require.NoError(t, err)
	t.Cleanup(func() { _ = server.Remove(context.Background()) })
	f := newPressureFleetOn(t, server)
	f.SetLease(20 * time.Second) // Under this contention a statement takes seconds. The default lease is longer still.
	f.consume()
	first, second := f.start(), f.start()
	age := f.watchAge(first, second)

	config, err := pgxpool.ParseConfig(server.URL(f.Name, "postgres"))
	require.NoError(t, err)
	config.MinConns, config.MaxConns = writers, writers
	pool, err := pgxpool.NewWithConfig(t.Context(), config)
	require.NoError(t, err)
	t.Cleanup(pool.Close)
	f.Tables = load.NewTables(pool, f.Tables.Outbox())
	stop := f.produceWith(load.Plan{Writers: writers, Keys: 3000, EventsPerTransaction: 1, RollBack: 0.1}, 2000)
	time.Sleep(30 * time.Second)
	require.EqualValues(t, writers, pool.Stat().TotalConns())
	stop()

	f.requireDelivered()
	gap := f.longestGap()
	t.Logf("the longest time without a publication was %s; %d events were claimed again", gap, f.count("generation > 1"))
	require.Less(t, gap, 2*f.Settings.Lease())
	age.requireAccurate()
	first.requireWithinMemory()
	second.requireWithinMemory()
}
