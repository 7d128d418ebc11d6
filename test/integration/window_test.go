package integration

import (
	"bytes"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// In these tests the link is wide, so nothing may wait for the window.

// requireFullBatches requires that a new relay has needed few batches for the 2,000 rows of the
// test. Claims of 64 KiB would need 125.
func (r *relay) requireFullBatches() {
	r.f.t.Helper()
	r.await("batches", func(c report.Report) bool { return c.Rates.Batches > 0 })
	require.Less(r.f.t, r.report().Rates.Batches, int64(40))
}

func TestBacklogForAMissingTopicIsRefusedInFullBatches(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.Settings.BatchSize, f.Settings.Retry.BackoffSeconds = 500, 300
	f.exec(`INSERT INTO outbox (event_id, key, topic, payload)
		SELECT gen_random_uuid(), n, 'not-created', repeat('x', 4000)::bytea FROM generate_series(1, 2000) AS n`)
	r := f.start()
	f.awaitCount(2000, "attempts > 0")
	r.requireFullBatches()
}

func TestEventsThatShrinkAsAvroGoInFullBatches(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.Settings.BatchSize = 500
	registry, _ := f.useRegistry()
	registry.SeedSchema(f.Name+"-value", 1, 1, sr.Schema{Schema: `{"type":"record","name":"R","fields":[{"name":"n","type":"int"}]}`})
	f.exec(`INSERT INTO outbox (event_id, key, payload)
		SELECT gen_random_uuid(), n, ('{"n": 1' || repeat(' ', 4000) || '}')::bytea FROM generate_series(1, 2000) AS n`)
	r := f.start()
	f.awaitCount(0, "status <> 'SENT'")
	r.requireFullBatches()
}

func TestLargeEventWithoutAcknowledgementHoldsUpOnlyItsShard(t *testing.T) {
	t.Parallel()
	f := newOnceFleet(t)
	f.useLongLease() // The large event stays in flight.
	proxy, arrived := testnet.NewKafkaProxy(t, broker.Addresses()[0]), make(chan bool, 100)
	proxy.OnProduce(func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		if !bytes.Contains(request.Raw, []byte("unanswered")) {
			return forward()
		}
		arrived <- true
		<-t.Context().Done()
		return nil, net.ErrClosed
	})
	f.startVia(proxy).awaitRunning()
	f.exec(`INSERT INTO outbox (event_id, key, payload) VALUES (gen_random_uuid(), 'large', repeat('unanswered', 90000)::bytea)`)
	<-arrived
	f.exec(`INSERT INTO outbox (event_id, key, payload) SELECT gen_random_uuid(), n, '{}' FROM generate_series(1, 320) AS n`)
	require.Eventually(t, func() bool { return f.count("status <> 'SENT'") < 50 }, soon, often)
	require.Empty(t, arrived, "the other events have waited for the timeout")
}
