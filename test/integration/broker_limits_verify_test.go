//go:build verify

//verify:check faults/servers

package integration

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

func TestBrokerLimits(t *testing.T) {
	cluster := kafka.StartForTest(t, kafka.Options{Count: 3, Settings: map[string]string{"socket.request.max.bytes": "200000"}})
	for _, part := range []struct {
		name string
		run  func(*fleet, *kafka.Cluster)
	}{{"request size", smallRequests}, {"too few replicas", oneTopicLacksReplicas}, {"quota", produceQuota}} {
		for _, preset := range bothWays {
			t.Run(part.name+"/"+string(preset), func(t *testing.T) {
				require.NoError(t, cluster.StartBroker(t.Context(), 2)) // A failed subtest may have left it stopped.
				f := newFleetOf(t, sharedDatabase(t), preset).failAtFirstRefusal()
				f.Settings.Kafka = settings.Kafka{BootstrapServers: cluster.Addresses(), Compression: settings.CompressionNone}
				f.Settings.BatchSize = 500
				require.NoError(t, cluster.Admin().CreateTopic(t.Context(), admin.Topic{Name: f.Name, Partitions: partitions, Replicas: 3}))
				part.run(f, cluster)
			})
		}
	}
}

// The leader passes every health check, and answers each batch with REQUEST_TIMED_OUT until the
// follower leaves the in-sync replicas.
func TestBrokerLimitsOfAFrozenFollowerFailNoEvent(t *testing.T) {
	const long = "120000"
	cluster := kafka.StartForTest(t, kafka.Options{Count: 3, Settings: map[string]string{"broker.session.timeout.ms": long, "replica.lag.time.max.ms": long}})
	for _, preset := range bothWays {
		t.Run(string(preset), func(t *testing.T) {
			f := newFleetOf(t, sharedDatabase(t), preset).failAtFirstRefusal()
			require.NoError(t, cluster.Admin().CreateTopic(t.Context(), admin.Topic{Name: f.Name, Partitions: 1, Replicas: 3}))
			found, err := cluster.Admin().DescribeTopic(f.Name)
			require.NoError(t, err)
			leader := int(found[0].Leader) - 1 // Node ids begin at 1.
			follower := (leader + 1) % 3
			f.Settings.Kafka = settings.Kafka{BootstrapServers: cluster.Addresses()[leader : leader+1]}
			r := f.start()
			r.awaitRunning()
			f.publishBeside(f.Name)

			require.NoError(t, cluster.PauseBroker(t.Context(), follower))
			f.commitOfSize(1, 100)
			time.Sleep(6 * f.Settings.Lease())
			assert.Zero(t, f.count("status IN ('SENT', 'FAILED')"))
			require.NoError(t, cluster.ResumeBroker(follower))
			require.True(t, f.becomesTrue("SELECT bool_and(sent_at IS NOT NULL) FROM outbox", soon))
			require.Contains(t, r.log(), "claiming stopped")
			require.NotContains(t, r.log(), "healthy broker did not acknowledge a batch, poison event suspected")
		})
	}
}

func (f *fleet) commitOfSize(n, bytes int) {
	f.t.Helper()
	events := make([]load.Event, n)
	for i := range events {
		events[i] = load.NewEvent(fmt.Sprintf("%d-%d", bytes, i%7), bytes)
	}
	require.NoError(f.t, load.NewProducer(f.Tables, load.Plan{}).Commit(f.t.Context(), events...))
}

func smallRequests(f *fleet, cluster *kafka.Cluster) {
	f.commitOfSize(500, 4000)
	f.commitOfSize(1, 300_000)
	f.commitOfSize(500, 4000)
	f.consumeFrom(cluster.Admin())
	r := f.start()
	f.requireOrdered(1)
	require.EqualValues(f.t, 1000, f.count("status = 'SENT'"))
	require.EqualValues(f.t, 1, f.count("status = 'FAILED' AND last_error LIKE '%larger than the broker''s request limit%'"))
	r.awaitLog(`"acceptedBytes":1`)
	require.NotContains(f.t, r.log(), "claiming stopped")
}

// The events of the load go to a topic that rows name. The fleet's own topic stays healthy.
func oneTopicLacksReplicas(f *fleet, cluster *kafka.Cluster) {
	t, brokers := f.t, cluster.Admin()
	f.Settings.Topic = f.Name + "-working"
	require.NoError(t, brokers.CreateTopic(t.Context(), admin.Topic{Name: f.Settings.Topic, Partitions: partitions, Replicas: 3}))
	require.NoError(t, brokers.ConfigureTopic(f.Name, map[string]string{"min.insync.replicas": "3"}))
	require.NoError(t, cluster.StopBroker(t.Context(), 2))
	f.Settings.Kafka.BootstrapServers = cluster.Addresses()[:2]
	f.exec(`ALTER TABLE outbox ALTER topic SET DEFAULT '` + f.Name + `'`)
	r := f.start()
	r.awaitRunning()
	f.publishBeside(f.Settings.Topic)

	stop := f.produceSteadily(100)
	var longest time.Duration
	for until := time.Now().Add(8 * time.Second); time.Now().Before(until); {
		begin := time.Now()
		f.publishBeside(f.Settings.Topic)
		longest = max(longest, time.Since(begin))
	}
	stop()
	t.Logf("events of the working topic waited up to %s", longest)
	require.Less(t, longest, time.Second+4*often)
	require.Equal(t, []report.RefusingTopic{{Name: f.Name, Code: problem.BrokerFailed}}, r.report().RefusingTopics)
	require.Zero(t, f.count("status IN ('SENT', 'FAILED')"))
	require.NotContains(t, r.log(), "claiming stopped")

	require.NoError(t, cluster.StartBroker(t.Context(), 2))
	f.consumeFrom(brokers)
	f.requireOrdered(0)
	f.requireAttemptsAtMost(1)
}

func produceQuota(f *fleet, cluster *kafka.Cluster) {
	const user = "ANONYMOUS"
	require.NoError(f.t, cluster.Admin().Throttle(user, 20_000))
	f.commitOfSize(600, 2000)
	f.consumeFrom(cluster.Admin())
	r := f.start()
	r.await("the throttling is reported", func(c report.Report) bool { return c.ThrottledMillis > 1000 })
	r.awaitLog("quota exceeded")
	require.NoError(f.t, cluster.Admin().Throttle(user, 0))
	f.requireOrdered(0)
	require.NotContains(f.t, r.log(), "claiming stopped")
}
