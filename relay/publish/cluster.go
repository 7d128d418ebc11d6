package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
)

// A cluster that is made anew gives out the same producer ids again, and would drop records as duplicates of another
// producer's. So with a journal, each connection is asked whom it leads to before it gets a record (invariant 5 of package journal).

// cluster is what a producer id belongs to. The zero value is unknown. Brokers before Kafka 2.8 have zeros for topic ids.
type cluster struct {
	id       string
	topicIDs map[string][16]byte
	// checkedDials has, by broker address, the number of the last connection that led to this cluster.
	checkedDials map[string]int
}

func clusterOf(entry *event.Entry) cluster {
	c := cluster{id: entry.ClusterID, topicIDs: map[string][16]byte{}, checkedDials: map[string]int{}}
	for _, part := range entry.Parts {
		c.topicIDs[part.Topic] = part.TopicID
	}
	return c
}

// identifyCluster precedes the first round of a producer id. The partitions of a repeat may no longer exist, so any broker is asked.
func (d *delivery) identifyCluster(ctx context.Context, s *session) error {
	if d.journal == nil || len(d.queues) == 0 || s.cluster.topicIDs != nil && d.journal.Repeat() == nil {
		return nil
	}
	failures := []error{sarama.ErrOutOfBrokers}
	for _, known := range s.client.Brokers() {
		broker, err := s.client.Broker(known.ID())
		if err == nil {
			_, err = d.identify(ctx, s, broker)
		}
		if err == nil || ctx.Err() != nil {
			return err
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

// checkLeaders sets the error of each queue whose leader could not confirm its topic. A topic can be made anew behind a
// connection, which matters to chunks with an unknown outcome.
func (d *delivery) checkLeaders(ctx context.Context, s *session, leaders []*sarama.Broker, errs []error) {
	if d.journal == nil {
		return
	}
	_, _ = await(ctx, s, func() (struct{}, error) { // A connection that is being opened has no number yet.
		for _, leader := range leaders {
			if leader != nil {
				_ = connected(leader) // identify meets the same error.
			}
		}
		return struct{}{}, nil
	})
	type answer struct {
		failed map[string]error
		err    error
	}
	answers := map[*sarama.Broker]answer{}
	for i, q := range d.queues {
		if errs[i] != nil || len(q.chunks) == 0 {
			continue
		}
		a, isAsked := answers[leaders[i]]
		if !isAsked && (q.chunks[0].mayBeAppended || !s.isChecked(leaders[i], q.target.topic)) {
			a.failed, a.err = d.identify(ctx, s, leaders[i])
			answers[leaders[i]] = a
		}
		errs[i] = cmp.Or(a.err, a.failed[q.target.topic])
	}
}

func (s *session) isChecked(leader *sarama.Broker, topic string) bool {
	_, isKnown := s.cluster.topicIDs[topic]
	return isKnown && s.cluster.checkedDials[leader.Addr()] == s.dialer.dialsTo(leader.Addr())
}

// identify asks a broker for the ids of the cluster and of all topics in use. If they are not those of the producer id, it gets
// another. It returns the errors by topic.
func (d *delivery) identify(ctx context.Context, s *session, broker *sarama.Broker) (failed map[string]error, err error) {
	names := slices.Collect(maps.Keys(s.cluster.topicIDs))
	for _, q := range d.queues {
		names = append(names, q.target.topic)
	}
	slices.Sort(names)
	found, failed, err := s.askCluster(ctx, broker, slices.Compact(names))
	if err != nil {
		return nil, err
	}
	d.dropOutdated(s, found, failed)
	switch known := s.cluster; {
	case known.topicIDs == nil:
	case known.isIn(found):
		maps.Copy(known.checkedDials, found.checkedDials)
		found.checkedDials = known.checkedDials
	default:
		if err := s.initProducerID(ctx); err != nil {
			return nil, unsentError{err}
		}
	}
	s.cluster = found
	return failed, nil
}

// isIn: other has the same id, and at least these topics.
func (c cluster) isIn(other cluster) bool {
	for name, id := range c.topicIDs {
		if otherID, has := other.topicIDs[name]; !has || otherID != id {
			return false
		}
	}
	return c.id == other.id
}

// dropOutdated puts the chunks in doubt whose topic is gone, and leaves their partitions to the next claim.
func (d *delivery) dropOutdated(s *session, found cluster, failed map[string]error) {
	for _, c := range d.unknownChunks() {
		switch id, has := found.topicIDs[c.target.topic]; {
		case found.id != s.cluster.id || has && id != c.topicID:
			d.doubt(c, causeRebuilt)
		case d.isWithdrawn(c.target.topic, failed[c.target.topic]):
			d.doubt(c, causeWithdrawn)
		default:
			continue
		}
		delete(s.topics, c.target.topic)
		for _, q := range d.queues {
			if q.target == c.target {
				d.drain(q)
			}
		}
	}
}

// isWithdrawn says whether a topic is deleted or forbidden, while the events of other topics would wait for its entry.
func (d *delivery) isWithdrawn(topic string, err error) bool {
	if err == nil || !isTopicError(err) {
		return false
	}
	delaysOthers, _ := d.config.Limits.topics.standing(topic)
	return delaysOthers || d.config.Limits.topics.rowsAreAtFault(topic, err)
}

func (s *session) askCluster(ctx context.Context, broker *sarama.Broker, topics []string) (found cluster, failed map[string]error, err error) {
	response, err := await(ctx, s, func() (*sarama.MetadataResponse, error) {
		if err := connected(broker); err != nil {
			return nil, err
		}
		response, err := broker.GetMetadata(sarama.NewMetadataRequest(kafkaVersion, topics))
		if err != nil {
			_ = broker.Close() // The next round reconnects.
		} else if len(response.Brokers) == 0 { // With ZooKeeper, a broker that has just started knows no topic yet.
			err = sarama.ErrOutOfBrokers
		}
		return response, err
	})
	if err != nil {
		return found, nil, unsentError{fmt.Errorf("ask %s for the id of the cluster: %w", broker.Addr(), err)}
	}
	found = cluster{topicIDs: map[string][16]byte{}, checkedDials: map[string]int{broker.Addr(): s.dialer.dialsTo(broker.Addr())}}
	if response.ClusterID != nil {
		found.id = *response.ClusterID
	}
	failed = map[string]error{}
	for _, name := range topics {
		failed[name] = sarama.ErrUnknownTopicOrPartition
	}
	for _, t := range response.Topics {
		if failed[t.Name] = t.Err; errors.Is(t.Err, sarama.ErrNoError) || errors.Is(t.Err, sarama.ErrLeaderNotAvailable) && len(t.Partitions) > 0 {
			found.topicIDs[t.Name], failed[t.Name] = t.Uuid, nil
		}
	}
	return found, failed, nil
}
