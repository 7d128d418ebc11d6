//go:build verify

//verify:check publishing/relays

package integration

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// The relay reports the problem, stays within its memory limit and recovers.
func TestRelaySurvivesOversizedDatabaseResponse(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.produce(200)
	f.consume()
	proxy := testnet.NewPostgresProxy(t, f.server.Address())
	f.Settings.Database.TLS = settings.TLS{Mode: settings.TLSDisable}
	f.write("uri", proxy.URI(f.uri()))
	proxy.OnResponse(func(client io.Writer, m testnet.PostgresMessage) error {
		if m.Kind != 'D' {
			return m.Send(client)
		}
		// A data row of the protocol's maximum size, sent in full.
		_, err := client.Write([]byte{'D', 0x3f, 0xff, 0xff, 0xf0})
		for much := make([]byte, 1<<20); err == nil; {
			_, err = client.Write(much)
		}
		return err
	})
	r := f.start()
	r.await("a database failure", func(c report.Report) bool {
		// The relay may see only a closed connection.
		return c.State == report.Waiting && (c.Database.Code == problem.DatabaseFailed || c.Database.Code == problem.Unreachable)
	})
	proxy.OnResponse(nil)
	proxy.CloseConnections()
	r.awaitRunning()
	f.requireDelivered()
	r.requireWithinDefaultMemory()
}

// The broker floods the relay at startup and again while it publishes.
func TestRelaySurvivesOversizedBrokerResponse(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.produce(200)
	f.consume()
	proxy := testnet.NewKafkaProxy(t, broker.Addresses()[0])
	f.Settings.Kafka.BootstrapServers = []string{proxy.Address()}
	defer f.Faults.Begin("oversized responses", "broker")()
	proxy.OnResponse(testnet.Flood(1 << 30))
	r := f.start()
	for range 2 {
		r.await("a broker failure", func(c report.Report) bool { return c.State == report.Waiting && c.Broker.Code != problem.OK })
		proxy.OnResponse(nil)
		r.awaitRunning()
		f.produce(200)
		f.requireDelivered()
		proxy.OnResponse(testnet.Flood(1 << 30))
		f.produce(200)
	}
	r.await("a broker failure", func(c report.Report) bool { return c.State == report.Waiting && c.Broker.Code != problem.OK })
	proxy.OnResponse(nil)
	f.requireDelivered()
	r.requireWithinDefaultMemory()
}

func (r *relay) requireWithinDefaultMemory() {
	r.f.t.Helper()
	peak, err := r.MaxResident()
	require.NoError(r.f.t, err)
	require.Less(r.f.t, peak, int64(512<<20))
}
