//go:build verify

//verify:check publishing/relays

package integration

import (
	"io"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// countRoundTrips makes relays connect through a proxy that counts.
func (f *fleet) countRoundTrips() *atomic.Int64 {
	proxy, count := testnet.NewPostgresProxy(f.t, f.server.Address()), &atomic.Int64{}
	f.Settings.Database.TLS = settings.TLS{Mode: settings.TLSDisable}
	f.write("uri", proxy.URI(f.uri()))
	proxy.OnResponse(func(client io.Writer, m testnet.PostgresMessage) error {
		if m.Kind == 'Z' {
			count.Add(1)
		}
		return m.Send(client)
	})
	return count
}

func (f *fleet) relaySessions() (n int) {
	f.t.Helper()
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), "SELECT count(*) FROM pg_stat_activity WHERE usename = $1", f.Role).Scan(&n))
	return n
}

func TestWorkFollowsEventsNotTime(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.SetLease(30 * time.Second) // The default.
	roundTrips := f.countRoundTrips()
	f.consume()
	r := f.start()
	r.awaitShards(shards.Count)
	f.produce(500)
	f.awaitSent()
	require.True(t, f.becomesTrue(wakeLockIsHeld, soon))
	// Two sessions hold locks, and the pool needs two when a peek meets a background statement.
	require.Eventually(t, func() bool { return f.relaySessions() <= 4 }, 4*soon, often, "spare connections are closed")

	// A busy machine can make the relay open and prepare another connection, so the best of some
	// periods counts. Four round trips a second look for the rows of silent writers.
	const period, idleRate = 5 * time.Second, 7
	require.Eventually(t, func() bool {
		before := roundTrips.Load()
		time.Sleep(period)
		return roundTrips.Load()-before <= idleRate*int64(period.Seconds())
	}, soon, often, "round trips of an idle relay")

	const commits = 20
	var extra float64
	for range 5 {
		before, begun := roundTrips.Load(), time.Now()
		for range commits {
			f.commitTogether("key", 5)
			f.awaitSent()
		}
		// A claim and a settle for each commit, and a probe for every eighth.
		extra = float64(roundTrips.Load()-before) - idleRate*time.Since(begun).Seconds() - 2.125*commits
		if extra <= idleRate {
			break
		}
	}
	require.LessOrEqual(t, extra, float64(idleRate))
	f.requireDelivered()
}
