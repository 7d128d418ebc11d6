package integration

import (
	"crypto/tls"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/service"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// megabit is in bytes.
const megabit = 125_000

// behindLink gives the fleet the README's lease and batch size, and a link to the broker. The
// consumer does not use that link.
func (f *fleet) behindLink(withTLS bool) *testnet.Link {
	f.t.Helper()
	var config *tls.Config
	if withTLS {
		config = testnet.ServerTLS(f.t, trusted, authority.Request{Hosts: []string{service.Loopback}})
		f.write("broker-ca.crt", string(trusted.PEM()))
		f.Settings.Kafka.TLS = &settings.TLS{CAFile: filepath.Join(f.Dir, "broker-ca.crt")}
	}
	link := testnet.NewLink(f.t, broker.Addresses()[0], config)
	f.Settings.Kafka.BootstrapServers, f.Settings.Kafka.Compression = []string{link.Address()}, settings.CompressionNone
	f.Settings.BatchSize = 500
	f.SetLease(30 * time.Second)
	return link
}

func (f *fleet) produceBacklog(events, payloadBytes int) {
	f.t.Helper()
	plan := load.Plan{Keys: 500, PayloadBytes: payloadBytes, Writers: 1}
	require.NoError(f.t, load.NewProducer(f.Tables, plan).Burst(f.t.Context(), events))
}

// requireUndisturbed requires that every event has arrived once, and that no relay has blamed the
// broker or an event on the way.
func (f *fleet) requireUndisturbed() {
	f.t.Helper()
	require.Empty(f.t, f.requireDelivered().Duplicates)
	for _, started := range f.Relays() {
		log := (&relay{started, f}).log()
		for _, complaint := range []string{"claiming stopped", "poison", "in doubt", "leaving the shards", "publishing has stopped"} {
			require.NotContains(f.t, log, complaint)
		}
	}
}

// New relays claim full batches, since they have not measured the link yet. Rows must leave the
// table long before the link has carried all 8 MB.
func TestRowsLeaveTheTableAsANarrowLinkCarriesThem(t *testing.T) {
	t.Parallel()
	const events, payloadBytes, enough = 1000, 8000, 25
	f := newOnceFleet(t)
	link := f.behindLink(false)
	link.Narrow(5*megabit, 0)
	f.produceBacklog(events, payloadBytes)
	f.consume()
	f.start()
	f.start()

	require.Eventually(t, func() bool { return link.Carried() > events*payloadBytes/3 }, soon, often)
	release := link.HoldRequests()
	require.Eventually(t, func() bool { return f.count("status <> 'SENT'") <= events-enough }, soon, often,
		"a third of the backlog has crossed the link, and hardly a row is published")
	link.Widen()
	release()
	f.requireUndisturbed()
	require.Less(t, link.Carried(), events*payloadBytes*11/10, "the batches that were claimed for a wider link have wasted it")
}

func TestClaimsAreSmallOnceTheLinkHasProvedNarrow(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	link := f.behindLink(false)
	link.Narrow(2*megabit, 0)
	f.produceBacklog(100, 8000)
	f.start()
	f.awaitCount(0, "status <> 'SENT'")

	defer link.HoldRequests()()
	f.exec(`INSERT INTO outbox (event_id, key, payload)
		SELECT gen_random_uuid(), n, repeat('x', 8000)::bytea FROM generate_series(1, 1000) AS n`)
	// A claim may take a whole batch for a moment, and then gives back the rows that do not fit.
	require.Eventually(t, func() bool {
		claimed := f.count("status = 'INPROGRESS'")
		return claimed > 0 && claimed < int64(f.Settings.BatchSize)
	}, soon, often, "a batch was claimed for a wider link")
}
