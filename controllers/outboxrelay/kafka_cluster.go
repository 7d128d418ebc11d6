package outboxrelay

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/relay/report"
)

// kafkaClusterState is what the operator remembers of a fleet's Kafka cluster, in order to record
// each move once.
type kafkaClusterState struct {
	// id is the cluster that the relays have reported last, and previous the one before it.
	id, previous string
	// recordedUntil is the time of the last move for which an event was recorded. After a restart it
	// is the time of the sample in the status.
	recordedUntil time.Time
}

// recordClusterMoves records an event when the fleet has moved to another Kafka cluster.
func (r *reconciler) recordClusterMoves(s *relayScope) {
	known, clusters := &s.state.kafkaCluster, s.observation.Clusters()
	record := func(from, to string) {
		if from != known.previous || to != known.id { // Each relay may report the same move.
			r.events.Eventf(s.relay, nil, corev1.EventTypeWarning, "KafkaClusterChanged", "Publish",
				"the fleet has moved from Kafka cluster %q to %q: if you did not intend this, "+
					"suspend it and check spec.kafka.bootstrapServers", from, to)
		}
		known.previous, known.id = from, to
	}
	for _, c := range clusters {
		if c.Previous != "" && c.MovedAt.After(known.recordedUntil) {
			known.recordedUntil = c.MovedAt
			record(c.Previous, c.ID)
		}
	}
	switch {
	case len(clusters) == 0 || slices.ContainsFunc(clusters, func(c report.Cluster) bool { return c.ID == known.id }):
	case known.id == "":
		known.id = clusters[len(clusters)-1].ID
	default: // The cluster has changed, but the new relays do not know the previous one.
		record(known.id, clusters[len(clusters)-1].ID)
	}
}

// twoClustersMessage describes two brokers that belong to different Kafka clusters. It is empty if
// no relay reports such a pair.
func twoClustersMessage(o backlog.Observation) string {
	pair := o.DisagreeingBrokers()
	if pair == nil {
		return ""
	}
	return fmt.Sprintf("brokers of two Kafka clusters answer: %q is in cluster %q, but %q is in cluster %q; "+
		"correct spec.kafka.bootstrapServers, the addresses behind their names, or the advertised listeners",
		pair[0].Address, pair[0].ClusterID, pair[1].Address, pair[1].ClusterID)
}
