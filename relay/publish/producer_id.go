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
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// Each cluster counts its producer ids from 0, also one that is made anew with the same cluster id. There, the id of a session
// may belong to another producer, and the broker would drop the relay's records as duplicates, with success. So the connection
// that issues an id is first asked for the ids of the cluster and of a topic, and each connection must show the same before it
// gets a record (invariant 5 of package journal). This holds for every delivery, because the events would be lost.

var errOtherCluster = errors.New("the leader is not known to be in the cluster that issued the producer id")

// cluster is what a producer id belongs to.
type cluster struct {
	wire.ClusterIDs
	// checkedDials has the number of each broker's last connection that led to this cluster.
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

// isSameAs compares c with the answer to a request for the asked topics. A cluster id can be chosen, and a topic id is random,
// so it takes a topic that both have.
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

// initProducerID gets a new producer id from any broker, and resets the sequence numbers. The topics identify its cluster. It
// retries until ctx ends, because a starting broker issues no ids for some seconds.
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
		if !wire.IsTemporary(err) || sleep(ctx, backoff(failed)) != nil {
			return fmt.Errorf("request a producer id: %w", err)
		}
	}
}

// requestProducerID binds a new producer id to the cluster that the broker has just named on the same connection.
func (s *session) requestProducerID(ctx context.Context, broker *sarama.Broker, issuer wire.ClusterIDs) error {
	producer, err := s.client.RequestProducerID(ctx, broker)
	if err != nil {
		return err
	}
	s.cluster, s.isInherited = newCluster(issuer), false
	s.setProducer(producer, time.Now())
	return nil
}

// topicsToAsk adds a topic of the producer id's cluster, unless the names have one. All of them could be thousands.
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

// identifyCluster precedes the first round of a repeat. Its partitions may no longer exist, so any broker is asked.
func (d *delivery) identifyCluster(ctx context.Context, s *session) error {
	if d.journal == nil || d.journal.Repeat() == nil || len(d.queues) == 0 {
		return nil
	}
	return s.client.AskAnyBroker(ctx, func(broker *sarama.Broker) error {
		_, err := d.identify(ctx, s, broker)
		return err
	})
}

// checkLeaders sets the error of each queue whose leader could not confirm its topic. A topic can be made anew behind a
// connection, which matters to chunks with an unknown outcome.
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

// identify asks a broker for the ids of the cluster and of the topics in use. If they are not those of the producer id, it gets
// another. It returns the errors by topic.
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
	if !s.cluster.isSameAs(found, names) && s.requestProducerID(ctx, broker, found) != nil {
		if err := s.initProducerID(ctx, names...); err != nil {
			return nil, wire.Unsent(err)
		}
		return failed, nil // Another connection has issued the id, so this one is checked in the next round.
	}
	if s.hasCheckedConnection(broker) {
		maps.Copy(s.cluster.TopicIDs, found.TopicIDs)
	} else { // The other topics may have been made anew meanwhile.
		s.cluster.TopicIDs, s.cluster.checkedDials[broker] = found.TopicIDs, s.client.ConnectionNumber(broker)
	}
	return failed, nil
}

// dropOutdated puts the chunks in doubt whose topic is gone, and leaves their partitions to the next claim.
func (d *delivery) dropOutdated(s *session, found wire.ClusterIDs, failed map[string]error) {
	for _, c := range d.unknownChunks() {
		switch id, has := found.TopicIDs[c.target.Topic]; {
		case found.ID != c.clusterID || has && id != c.topicID:
			d.doubt(c, causeRebuilt)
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

// isWithdrawn says whether a topic is deleted or forbidden, while the events of other topics would wait for its entry.
func (d *delivery) isWithdrawn(topic string, err error) bool {
	if err == nil || !wire.IsTopicError(err) {
		return false
	}
	return d.config.Cluster.topics.standing(allPartitions(topic)).delaysOthers || d.config.Cluster.topics.rowsAreAtFault(topic, err)
}
