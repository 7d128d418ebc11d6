package integration

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

const movedLine = "fleet moves to another Kafka cluster"

// embeddedCluster has the fleet's topic. Its link is a bootstrap address that it does not
// advertise.
type embeddedCluster struct {
	*kfake.Cluster
	link *testnet.Proxy
}

func (f *fleet) startEmbeddedCluster(id string) embeddedCluster {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(id), kfake.SeedTopics(1, f.Name))
	require.NoError(f.t, err)
	f.t.Cleanup(cluster.Close)
	return embeddedCluster{cluster, testnet.NewProxy(f.t, cluster.ListenAddrs()[0])}
}

func (f *fleet) recordsOf(c embeddedCluster) int64 { return c.PartitionInfo(f.Name, 0).HighWatermark }

func TestFleetStaysInItsClusterUntilTheAnswersAgree(t *testing.T) {
	t.Parallel()
	staysUntilTheAnswersAgree(t, settings.PresetQueue, settings.ExactlyOnce)
}

// staysUntilTheAnswersAgree lets the recorded cluster answer long after another one, which passes
// the health check first.
func staysUntilTheAnswersAgree(t *testing.T, preset settings.Preset, delivery settings.Delivery) {
	t.Helper()
	f := newFleetOf(t, sharedDatabase(t), preset)
	f.Settings.Destination.Protect, f.Settings.Delivery = new(true), delivery
	f.write("owner-uri", f.server.URL(f.Name, "postgres"))
	f.applySchema()
	a, b := f.startEmbeddedCluster("a"), f.startEmbeddedCluster("b")
	f.Settings.Kafka.BootstrapServers = []string{a.link.Address()}
	output, err := f.runCommand("relay", "--drain", "--listen=", "--metrics-listen=")
	require.NoError(t, err, output)
	require.NotContains(t, output, movedLine)

	a.link.Delay(300*time.Millisecond, 0)
	f.Settings.Kafka.BootstrapServers = []string{a.link.Address(), b.link.Address()}
	f.produce(10)
	r := f.start()
	r.await("two clusters", func(c report.Report) bool {
		return c.Broker.Code == problem.BrokerFailed && c.Ownership.Disagreeing != nil
	})
	r.awaitLog(a.link.Address() + ` is in cluster \"a\"`)
	r.awaitLog(b.link.Address() + ` is in cluster \"b\"`)
	require.Zero(t, f.recordsOf(b))
	require.True(t, f.becomesTrue("SELECT cluster_id = 'a' FROM relayfleet_destination", 0))
	// A claim in rows counts an attempt until its batch is released, which may follow the report.
	require.True(t, f.becomesTrue("SELECT bool_and(failed_at IS NULL AND coalesce(attempts, 0) = 0) FROM outbox", soon))

	a.link.Cut()
	require.True(t, f.becomesTrue("SELECT count(*) = 0 FROM outbox WHERE sent_at IS NULL", soon))
	r.await("the move", func(c report.Report) bool {
		return c.Ownership.Cluster.Previous == "a" && c.Ownership.Cluster.ID == "b"
	})
	require.Equal(t, 1, strings.Count(r.log(), movedLine))
	require.Zero(t, f.recordsOf(a))
}
