package suite

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestEachMoveToAnotherKafkaClusterIsOneEvent(t *testing.T) {
	t.Parallel()
	const reason = "KafkaClusterChanged"
	f := newFixture(t)
	o := f.outbox(protected)
	f.create(o)
	in := func(c report.Cluster) func(*report.Report) {
		return func(r *report.Report) { r.Ownership.Cluster, r.Backlog.SampledAt = c, time.Now() }
	}
	// The operator has never seen the fleet in its previous cluster.
	moved := report.Cluster{ID: "b", Previous: "a", MovedAt: time.Now().Add(-time.Minute)}
	first, second := f.pod(o, in(moved)), f.pod(o, in(report.Cluster{ID: "b", Previous: "a", MovedAt: moved.MovedAt.Add(time.Second)}))
	stop := f.startOperator()
	f.markDeployed(1)
	event := f.event(reason)
	require.Equal(t, corev1.EventTypeWarning, event.Type)
	require.Contains(t, event.Note, `from Kafka cluster "a" to "b"`)

	f.wait("a sample", func(o *v1beta1.OutboxRelay) bool {
		return o.Status.Backlog != nil && o.Status.Backlog.SampledAt != nil
	})
	stop()
	f.startOperator()
	f.setReport(o, second, func(r *report.Report) {
		r.Broker = report.Health{Code: problem.BrokerFailed, Details: []string{problem.DetailTwoClusters}}
		r.Ownership.Disagreeing = &[2]report.BrokerAnswer{{Address: "one:9092", ClusterID: "b"}, {Address: "two:9092", ClusterID: "c"}}
	})
	f.waitForText(v1beta1.ConditionBrokerReachable, string(problem.BrokerFailed), `"one:9092" is in cluster "b", but "two:9092" is in cluster "c"`)
	require.Nil(t, f.event(reason).Series, "a restart of the operator repeats no event")

	// Relays without a record of their destination do not know the previous cluster.
	f.setReport(o, first, in(report.Cluster{ID: "c"}))
	f.setReport(o, second, in(report.Cluster{ID: "c"}))
	require.Eventually(t, func() bool { return f.countEvents(reason) == 2 }, waitTimeout, waitInterval)
}
