//go:build verify

//verify:check publishing/relays

package integration

import (
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// The test's stopwatch is the independent measurement. The database's clock is an hour ahead of the
// relay's, and an event waits both before its claim and after it.
func TestLatencyMetricAgreesWithAStopwatch(t *testing.T) {
	t.Parallel()
	server := serverAnHourAhead(t)
	t.Run("by shard", func(t *testing.T) {
		t.Parallel()
		checkLatencyMetric(newOnceFleetOn(t, server).fleet)
	})
	t.Run("in rows", func(t *testing.T) {
		t.Parallel()
		checkLatencyMetric(newRowsFleetOn(t, server))
	})
}

func serverAnHourAhead(t *testing.T) *pgserver.Server {
	t.Helper()
	service.Need(t)
	clock, err := pgserver.NewClock()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, clock.Remove()) })
	require.NoError(t, clock.Step(time.Hour))
	return pgserver.StartForTest(t, pgserver.Options{NotDurable: true, Environment: clock.Environment()})
}

func checkLatencyMetric(f *fleet) {
	const wait = 400 * time.Millisecond
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, f.Name))
	require.NoError(f.t, err)
	f.t.Cleanup(cluster.Close)
	f.Settings.Kafka = settings.Kafka{BootstrapServers: cluster.ListenAddrs()}
	f.SetLease(soon)
	f.serveMetrics()
	insert := func(createdAt string) string {
		return "INSERT INTO outbox (event_id, created_at) VALUES (gen_random_uuid(), " + createdAt + ");"
	}

	f.exec("ALTER TABLE outbox ALTER created_at DROP NOT NULL")
	f.exec(insert("NULL") + insert("'-infinity'") + insert("now() + interval '2 hours'") + insert("now() - interval '2 hours'"))
	f.start()
	f.awaitMetrics("relayfleet_published_events_total 4", "relayfleet_event_latency_seconds_count 1",
		`relayfleet_event_latency_seconds_bucket{le="3600"} 0`, `relayfleet_event_latency_seconds_bucket{le="21600"} 1`)

	var answeredAfter atomic.Pointer[time.Time]
	cluster.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) {
		cluster.DropControl()
		time.Sleep(wait)
		answeredAfter.Store(new(time.Now()))
		return nil, nil, false
	})
	sumBefore, claimsBefore := f.metric("relayfleet_event_latency_seconds_sum"), f.metric("relayfleet_claim_seconds_sum")
	tx, err := f.Owner.Begin(f.t.Context())
	require.NoError(f.t, err)
	createdAfter := time.Now()
	_, err = tx.Exec(f.t.Context(), insert("DEFAULT"))
	createdBefore := time.Now()
	time.Sleep(wait)
	require.NoError(f.t, tx.Commit(f.t.Context()))
	require.NoError(f.t, err)
	f.awaitMetrics("relayfleet_event_latency_seconds_count 2")
	least, most := answeredAfter.Load().Sub(createdBefore).Seconds(), time.Since(createdAfter).Seconds()

	latency := f.metric("relayfleet_event_latency_seconds_sum") - sumBefore
	// The metric may be off by the claim's round trip. The metric of claims has half of that if the
	// round trip has also settled a batch.
	margin := 2 * (f.metric("relayfleet_claim_seconds_sum") - claimsBefore)
	f.t.Logf("the metric says %.4f s with a margin of %.4f s, and the stopwatch %.4f to %.4f s", latency, margin, least, most)
	require.GreaterOrEqual(f.t, latency, least-margin)
	require.LessOrEqual(f.t, latency, most+margin)
}

// metric reads one series of the fleet's only relay.
func (f *fleet) metric(series string) float64 {
	f.t.Helper()
	response, err := http.Get("http://" + f.metricsAddress + "/metrics")
	require.NoError(f.t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(f.t, err)
	_, rest, _ := strings.Cut(string(body), "\n"+series+" ")
	text, _, _ := strings.Cut(rest, "\n")
	value, err := strconv.ParseFloat(text, 64)
	require.NoError(f.t, err, series)
	return value
}
