package integration

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/service"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// The broker refuses one event until it is FAILED. The later events of its key wait for the replay,
// and others do not.
func TestRefusedEventByShardIsReportedAndReplayedInOrder(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.Settings.Retry = fewAttempts
	f.Settings.Kafka.Compression = settings.CompressionNone // The proxy has to find the event.
	f.serveMetrics()
	f.consume()
	id := f.addPoison()
	var repaired atomic.Bool
	proxy := testnet.NewKafkaProxy(t, broker.Addresses()[0])
	proxy.OnProduce(func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		if !repaired.Load() && bytes.Contains(request.Raw, []byte(id)) {
			return refuseRandomRecords(request, kerr.UnsupportedForMessageFormat)
		}
		return forward()
	})
	r := f.startVia(proxy)
	require.True(t, f.becomesTrue("SELECT failed_at IS NOT NULL FROM outbox", soon))
	require.EqualValues(t, 1, f.count("attempts = 3 AND last_error <> ''"))
	r.await("the refusals", func(c report.Report) bool { return c.Rates.Retried == 2 && c.Rates.Failed == 1 })

	f.commitTogether("poison", 5)
	f.produce(100)
	r.await("the halted key", func(c report.Report) bool {
		return c.Rates.Published == 100 && c.Backlog != nil && c.Backlog.Failed == 1 && c.Backlog.Blocked == 5 && c.Backlog.Eligible == 0
	})
	f.awaitMetrics(`relayfleet_published_events_total 100`, `relayfleet_unpublished_events_total{outcome="refused"} 3`,
		`relayfleet_recorded_events_total{as="retried"} 2`, `relayfleet_recorded_events_total{as="failed"} 1`, `relayfleet_table_failed_rows 1`)

	repaired.Store(true)
	require.NoError(t, f.replay(settings.Replay{
		Name: "again", Selection: settings.ReplaySelection{FailedBefore: time.Now()}, Execute: true, Reason: "repaired", RequestedBy: "the test",
	})().Wait())
	require.EqualValues(t, 1, *f.result().Replayed)
	require.Empty(t, f.requireDelivered().Duplicates)
	f.awaitMetrics(`relayfleet_recorded_events_total{as="sent"} 106`, `relayfleet_table_failed_rows 0`, `relayfleet_events_in_flight 0`)
}

// serveMetrics gives the fleet's only relay a port for metrics.
func (f *fleet) serveMetrics() {
	f.t.Helper()
	port, err := service.FreePorts(1)
	require.NoError(f.t, err)
	f.metricsAddress = net.JoinHostPort(service.Loopback, strconv.Itoa(port))
}

func (f *fleet) awaitMetrics(lines ...string) {
	f.t.Helper()
	require.EventuallyWithT(f.t, func(t *assert.CollectT) {
		response, err := http.Get("http://" + f.metricsAddress + "/metrics")
		require.NoError(t, err)
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		require.Subset(t, strings.Split(string(body), "\n"), lines)
	}, soon, often)
}
