//go:build verify

//verify:check faults/servers

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// The relay waits for a new partition leader or opens its circuit breaker. No event is charged for
// the outage.
func TestLeadersThatDieOrFreezeFailNothing(t *testing.T) {
	cluster := kafka.StartForTest(t, kafka.Options{Count: 3})
	f := newRowsFleet(t)
	require.NoError(t, cluster.Admin().CreateTopic(t.Context(), admin.Topic{Name: f.Name, Partitions: 12, Replicas: 3}))
	f.Settings.Kafka.BootstrapServers = cluster.Addresses()
	f.Settings.Retry = settings.Retry{MaxAttempts: 3, MaxAgeSeconds: new(0)}
	f.consumeFrom(cluster.Admin())
	r := f.start()
	r.awaitRunning()
	stop := f.produceSteadily(500)
	awaitProgress := func() {
		before := f.count("status = 'SENT'")
		require.Eventually(t, func() bool { return f.count("status = 'SENT'") > before+3000 }, soon, often)
	}
	awaitProgress()
	endFault := f.Faults.Begin("leaders die and freeze", "brokers")
	for victim := range 3 {
		require.NoError(t, cluster.KillBroker(t.Context(), victim))
		awaitProgress()
		require.NoError(t, cluster.StartBroker(t.Context(), victim))
		awaitProgress()
		require.NoError(t, cluster.PauseBroker(t.Context(), victim))
		awaitProgress()
		require.NoError(t, cluster.ResumeBroker(victim))
		awaitProgress()
	}
	endFault()
	stop()
	f.requireDelivered()
	t.Logf("%d of %d events were charged more than once", f.count("attempts > 1"), f.count("true"))
	require.Zero(t, f.count("attempts > 2"))
}
