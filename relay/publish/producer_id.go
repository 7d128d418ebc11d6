package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// Each cluster counts its producer ids from 0, even one that is recreated with the same cluster id.
// In such a cluster, the id of a session may belong to another producer, and the broker would drop
// the relay's records as duplicates while it reports success. So before a connection issues an id,
// the producer asks it for the ids of the cluster and of a topic. Every connection must show the
// same ids before it gets a record (invariant 5 of package journal). The check also runs without a
// journal, because the dropped events would be lost in any delivery mode.

var errOtherCluster = errors.New("the leader is not known to be in the cluster that issued the producer id")

// cluster identifies the Kafka cluster that issued a producer id.
type cluster struct {
	wire.ClusterIDs
	// checkedDials holds, for each broker, the ConnectionNumber of the last connection that was found
	// to lead to this cluster. A newer connection must be checked again.
	checkedDials map[*sarama.Broker]int
}

func newCluster(ids wire.ClusterIDs) cluster {
	return cluster{ClusterIDs: ids, checkedDials: map[*sarama.Broker]int{}}
}

func clusterOf(entry *event.Entry) cluster {
	c := newCluster(wire.ClusterIDs{ID: entry.ClusterID, TopicIDs: map[string][16]byte{}})
	for _, part := range entry.Parts {
		c.TopicIDs[part.Topic] = part.TopicID
	}
	return c
}

// isSameAs reports whether found, a broker's answer about the asked topics, comes from the cluster
// c. An equal cluster id is not enough, because an administrator can give it to a new cluster.
// Topic ids are random, so c must know at least one of the asked topics, and all that it knows must
// have the same id.
func (c cluster) isSameAs(found wire.ClusterIDs, asked []string) (isSame bool) {
	for _, name := range asked {
		if id, isKnown := c.TopicIDs[name]; isKnown {
			if foundID, has := found.TopicIDs[name]; !has || foundID != id {
				return false
			}
			isSame = c.ID == found.ID
		}
	}
	return isSame
}

// initProducerID gets a new producer id from any broker, and resets the sequence numbers. It first
// asks that broker for the ids of the topics, by which it recognises the cluster later. It retries
// temporary errors until ctx ends, because a starting broker issues no ids for some seconds.
func (s *session) initProducerID(ctx context.Context, topics ...string) error {
	topics = s.topicsToAsk(topics)
	for failed := 1; ; failed++ {
		err := s.client.AskAnyBroker(ctx, func(broker *sarama.Broker) error {
			issuer, _, err := s.client.AskCluster(ctx, broker, topics)
			if err != nil {
				return err
			}
			return s.requestProducerID(ctx, broker, issuer)
		})
		if err == nil {
			return nil
		}
		if !wire.IsTemporary(err) || job.SleepExactly(ctx, backoff(failed)) != nil {
			return fmt.Errorf("request a producer id: %w", err)
		}
	}
}

// requestProducerID binds a new producer id to the cluster that the broker has just named on the
// same connection.
func (s *session) requestProducerID(ctx context.Context, broker *sarama.Broker, issuer wire.ClusterIDs) error {
	producer, err := s.client.RequestProducerID(ctx, broker)
	if err != nil {
		return err
	}
	s.cluster = newCluster(issuer)
	s.usesRepeatEpochs = false
	s.beginEpoch(producer, time.Now())
	return nil
}

// topicsToAsk returns the topics whose ids to ask a broker for. isSameAs needs one whose id is
// already known, so one is added if names has none. Asking for all known topics could mean
// thousands.
func (s *session) topicsToAsk(names []string) []string {
	known := s.cluster.TopicIDs
	switch {
	case slices.ContainsFunc(names, func(name string) bool { _, isKnown := known[name]; return isKnown }):
	case len(known) > 0:
		names = append(slices.Clip(names), slices.Min(slices.Collect(maps.Keys(known))))
	case len(names) == 0:
		names = []string{cmp.Or(s.config.Topic, wire.NoTopic)}
	}
	return names
}

// identifyCluster checks, before the first round of a repeat, that the entry's cluster and topics
// are still the same. It asks any broker and not the leaders, because the entry's partitions may no
// longer exist.
func (d *delivery) identifyCluster(ctx context.Context, s *session) error {
	if d.journal == nil || d.journal.Repeat() == nil || len(d.queues) == 0 {
		return nil
	}
	return s.client.AskAnyBroker(ctx, func(broker *sarama.Broker) error {
		_, err := d.identify(ctx, s, broker)
		return err
	})
}

// checkLeaders asks the leaders for the ids of their cluster and topics, and sets errs[i] if the
// leader of queue i cannot confirm its topic. A connection that has passed the check is asked again
// before it gets a chunk with an unknown outcome, because the topic may have been recreated while
// the connection stayed open.
func (d *delivery) checkLeaders(ctx context.Context, s *session, leaders []*sarama.Broker, errs []error) {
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
		if !isAsked && (q.chunks[0].mayBeAppended || !s.isChecked(leaders[i], q.target.Topic)) {
			a.failed, a.err = d.identify(ctx, s, leaders[i])
			answers[leaders[i]] = a
		}
		errs[i] = cmp.Or(a.err, a.failed[q.target.Topic])
	}
}

func (s *session) isChecked(leader *sarama.Broker, topic string) bool {
	_, isKnown := s.cluster.TopicIDs[topic]
	return isKnown && s.hasCheckedConnection(leader)
}

func (s *session) hasCheckedConnection(broker *sarama.Broker) bool {
	dial, isChecked := s.cluster.checkedDials[broker]
	return isChecked && dial == s.client.ConnectionNumber(broker)
}

// identify asks a broker for the ids of the cluster and of the topics in use. If they differ from
// those that the producer id is bound to, it gets a new producer id. It returns the errors by
// topic.
func (d *delivery) identify(ctx context.Context, s *session, broker *sarama.Broker) (failed map[string]error, err error) {
	names := make([]string, len(d.queues))
	for i, q := range d.queues {
		names[i] = q.target.Topic
	}
	slices.Sort(names)
	names = s.topicsToAsk(slices.Compact(names))
	found, failed, err := s.client.AskCluster(ctx, broker, names)
	if err == nil && d.config.AdmitCluster != nil {
		err = d.config.AdmitCluster(ctx, found.ID)
	}
	if err != nil {
		return nil, err
	}
	d.dropOutdated(s, found, failed)
	if len(found.TopicIDs) == 0 { // Each queue has its error.
		return failed, nil
	}
	if !s.cluster.isSameAs(found, names) {
		if err := s.requestProducerID(ctx, broker, found); err != nil {
			if err := s.initProducerID(ctx, names...); err != nil {
				return nil, wire.Unsent(err)
			}
			// Another connection has issued the id, so this one is checked in the next round.
			return failed, nil
		}
	}
	if s.hasCheckedConnection(broker) {
		maps.Copy(s.cluster.TopicIDs, found.TopicIDs)
	} else {
		// The connection is new, and the topics that were not asked for may have been recreated
		// meanwhile, so their ids are forgotten.
		s.cluster.TopicIDs = found.TopicIDs
		s.cluster.checkedDials[broker] = s.client.ConnectionNumber(broker)
	}
	return failed, nil
}

// dropOutdated gives up the chunks with an unknown outcome that no retry can resolve, because their
// cluster or topic was recreated, or their topic is withdrawn. Their events are in doubt, and all
// remaining events of their partitions are left to the next claim.
func (d *delivery) dropOutdated(s *session, found wire.ClusterIDs, failed map[string]error) {
	for _, c := range d.unknownChunks() {
		switch id, has := found.TopicIDs[c.target.Topic]; {
		case found.ID != c.clusterID || (has && id != c.topicID):
			d.doubt(c, causeRecreated)
			d.discardSession = true
		case d.journal != nil && d.isWithdrawn(c.target.Topic, failed[c.target.Topic]):
			d.doubt(c, causeWithdrawn)
		default:
			continue
		}
		delete(s.topics, c.target.Topic)
		for _, q := range d.queues {
			if q.target == c.target {
				d.drain(q)
			}
		}
	}
}

// isWithdrawn reports whether err says that a topic is deleted or forbidden, and the entry should
// not wait for it to return. An open entry blocks the events of all topics in its shards, so it
// does not wait if another topic works, or if the topic is an event topic.
func (d *delivery) isWithdrawn(topic string, err error) bool {
	if err == nil || !wire.IsTopicError(err) {
		return false
	}
	return d.config.Cluster.topics.standing(allPartitions(topic)).delaysOthers || d.config.Cluster.topics.rowsAreAtFault(topic, err)
}
