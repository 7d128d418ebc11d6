//go:build verify

//verify:check publishing/relays

package integration

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func TestTwoClustersWithAtLeastOnce(t *testing.T) {
	t.Parallel()
	for _, preset := range []settings.Preset{settings.PresetQueue, settings.PresetRelayfleet} {
		t.Run(string(preset), func(t *testing.T) {
			t.Parallel()
			staysUntilTheAnswersAgree(t, preset, settings.AtLeastOnce)
		})
	}
}

// The brokers of the first cluster stay up, so the relay stays there until it reconnects. It is
// idle meanwhile, because under load a further worker could connect at any time.
func TestTwoClustersInTurnAtOneAddress(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	a, b := f.startEmbeddedCluster("a"), f.startEmbeddedCluster("b")
	address := testnet.NewFakeServer(t)
	address.Handle(testnet.Forward(a.link.Address()))
	f.Settings.Kafka.BootstrapServers = []string{address.Address()}
	r := f.start()
	f.produce(1)
	require.Eventually(t, func() bool { return f.recordsOf(a) > 0 }, soon, often)
	time.Sleep(3 * time.Second) // The relay connects a worker ahead of need.
	connections := address.Accepted()
	address.Handle(testnet.Forward(b.link.Address()))
	time.Sleep(untilNextHealthCheck)
	require.Equal(t, connections, address.Accepted())
	require.Equal(t, "a", r.report().Ownership.Cluster.ID)

	address.CloseConnections()
	f.produceSteadily(50)
	require.Eventually(t, func() bool { return f.recordsOf(b) > 0 }, soon, often)
	r.awaitLog(movedLine)
	require.NotContains(t, r.log(), "claiming stopped")
}

// The table is empty, so no batch would meet the mismatch.
func TestTwoClustersStopAnIdleRelayAtTheLateAnswer(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	a, b := f.startEmbeddedCluster("a"), f.startEmbeddedCluster("b")
	f.Settings.Kafka.BootstrapServers = []string{a.link.Address(), b.link.Address()}
	b.link.Delay(300*time.Millisecond, 0)
	r := f.start()
	began := time.Now()
	r.await("two clusters", func(c report.Report) bool { return c.Broker.Code == problem.BrokerFailed && c.State == report.Waiting })
	require.Less(t, time.Since(began), 12*time.Second, "the relay does not wait for its next health check")
	r.awaitLog("brokers of two Kafka clusters answer")
}

func TestTwoClustersAreNamedByCommands(t *testing.T) {
	t.Parallel()
	f := newTestedFleet(t)
	a, b := f.startEmbeddedCluster("a"), f.startEmbeddedCluster("b")
	f.Settings.Kafka.BootstrapServers = []string{a.link.Address(), b.link.Address()}
	f.Settings.Topic = "new"
	for _, command := range [][]string{
		{"compare"},
		{"provision", "--create-topic", "--wait=0s"},
		{"selftest", "--owner-uri-file", filepath.Join(f.Dir, "owner-uri"), "--scratch-topic", f.scratch},
	} {
		output, err := f.runCommand(command...)
		require.Error(t, err, output)
		require.Contains(t, output, a.link.Address()+` is in cluster "a"`)
		require.Contains(t, output, b.link.Address()+` is in cluster "b"`)
	}
	require.Nil(t, a.TopicInfo("new"))
	require.Nil(t, b.TopicInfo("new"))
}
