package integration

import (
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/effort"
)

// startLimited starts three working relays with a rate limit, and a consumer.
func (f *fleet) startLimited(perSecond int) []*relay {
	f.Settings.MaxEventsPerSecond, f.Settings.BatchSize = perSecond, 1000
	f.consume()
	all := []*relay{f.start(), f.start(), f.start()}
	for _, r := range all {
		r.awaitRunning()
	}
	f.spread(all...)
	f.requireDelivered()
	f.exec("DELETE FROM orders; DELETE FROM receipts") // That backlog is no part of the rate.
	return all
}

// requireRate judges the records that the consumer has received by their timestamps, which a slow
// consumer does not change. burst is by how many events any period may exceed the limit. The tests
// allow 2.5 s' worth, because on a busy machine the first batches of a relay wait a second for
// their connections, and are then sent together.
func (f *fleet) requireRate(burst int) {
	f.t.Helper()
	limit := float64(f.Settings.MaxEventsPerSecond)
	var rate, excess float64
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), `
		WITH records AS (
			SELECT extract(epoch FROM published_at)::float8 AS at, row_number() OVER (ORDER BY published_at) AS n
			FROM (SELECT published_at FROM receipts UNION ALL SELECT published_at FROM repeats) AS r
		), periods AS (
			SELECT at, 1 + n - $1 * at - min(n - $1 * at) OVER (ORDER BY n) AS excess FROM records
		)
		SELECT count(*) / (max(at) - min(at)), max(excess) FROM periods`, limit).Scan(&rate, &excess))
	f.t.Logf("limit %.0f/s: %.1f events/s, largest burst %.0f", limit, rate, excess)
	require.LessOrEqual(f.t, excess, float64(burst))
	// One relay's even share is a third. Only a full run has the machine to itself, and can ask for
	// speed.
	if effort.Full() {
		require.Greater(f.t, rate, 0.7*limit)
	}
}

func TestRateLimitHoldsWhileRelaysChange(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	all := f.startLimited(300)
	f.produce(1500)
	time.Sleep(time.Second)
	all[0].kill()
	f.start()
	time.Sleep(time.Second)
	require.NoError(t, all[1].Signal(syscall.SIGTERM))
	f.requireDelivered()
	f.requireRate(750)
	require.Positive(t, all[2].report().RateLimitedMillis)
}
