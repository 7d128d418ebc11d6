package integration

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	wire "github.com/relayfleet/relayfleet/relay/outbox/outboxtest/database"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// The relay reports the problem, stays within its memory limit and recovers.
func TestRelaySurvivesOversizedDatabaseResponse(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.produce(200)
	f.consume()
	proxy := wire.NewLiar(t, f.server.Address())
	f.settings.Database.TLS = settings.TLS{Mode: settings.TLSDisable}
	f.write("uri", proxy.URI(f.uri()))
	proxy.Tell(func(client io.Writer, m wire.Message) error {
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
		return c.State == report.Waiting && (c.Database.Code == report.DatabaseFailed || c.Database.Code == report.Unreachable)
	})
	proxy.Tell(nil)
	proxy.Cut()
	r.awaitRunning()
	f.requireDelivered()
	r.requireWithinDefaultMemory()
}

// The broker floods the relay at startup and again while it publishes.
func TestRelaySurvivesOversizedBrokerResponse(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.produce(200)
	f.consume()
	proxy := newLink(t, broker.Addresses()[0], &produceFaults{counts: map[fate]int{}})
	f.settings.Kafka.BootstrapServers = []string{proxy.address()}
	defer f.faults.Begin("oversized responses", "broker")()
	proxy.flooding.Store(true)
	r := f.start()
	for range 2 {
		r.await("a broker failure", func(c report.Report) bool { return c.State == report.Waiting && c.Broker.Code != report.OK })
		proxy.flooding.Store(false)
		r.awaitRunning()
		f.produce(200)
		f.requireDelivered()
		proxy.flooding.Store(true)
		f.produce(200)
	}
	r.await("a broker failure", func(c report.Report) bool { return c.State == report.Waiting && c.Broker.Code != report.OK })
	proxy.flooding.Store(false)
	f.requireDelivered()
	r.requireWithinDefaultMemory()
}

func (r *relay) requireWithinDefaultMemory() {
	r.f.t.Helper()
	peak, err := r.MaxResident()
	require.NoError(r.f.t, err)
	require.Less(r.f.t, peak, int64(512<<20))
}
