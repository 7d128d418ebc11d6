package wire

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/IBM/sarama"
)

// TopicPartition names one partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// Leaders returns a leader or an error for each partition. It waits for connections that are being
// opened, so that their ConnectionNumber is final, and verifies their cluster. The topics must have
// been looked up, or sarama would ask a random broker for them, which may be in another cluster.
func (c *Client) Leaders(ctx context.Context, targets []TopicPartition) ([]*sarama.Broker, []error, error) {
	errs := make([]error, len(targets))
	for i, t := range targets {
		// A partition that is known to have no leader fails at once. For each of them, sarama would ask a
		// random broker for metadata again, and wait if that broker is silent.
		if known := c.topics[t.Topic]; known != nil && known.InSync[t.Partition] == 0 && slices.Contains(known.Partitions, t.Partition) {
			errs[i] = sarama.ErrLeaderNotAvailable
		}
	}
	brokers, err := await(ctx, c, func() ([]*sarama.Broker, error) {
		wasCurrent := c.isCurrent()
		brokers := c.findLeaders(targets, errs)
		if wasCurrent && !c.isCurrent() { // The metadata may only be outdated.
			clear(errs)
			brokers = c.findLeaders(targets, errs)
		}
		return brokers, nil
	})
	if err != nil {
		return nil, nil, err // The abandoned call may still write to errs.
	}
	return brokers, errs, nil
}

// leaderOf returns the verified leader of one partition, and looks its topic up if that is unknown.
func (c *Client) leaderOf(ctx context.Context, target TopicPartition) (*sarama.Broker, error) {
	if _, err := c.knownTopic(ctx, target.Topic); err != nil {
		return nil, err
	}
	leaders, errs, err := c.Leaders(ctx, []TopicPartition{target})
	if err != nil {
		return nil, err
	}
	return leaders[0], errs[0]
}

// findLeaders looks for the leader of each target that has no error yet, and adds to the errors.
func (c *Client) findLeaders(targets []TopicPartition, errs []error) []*sarama.Broker {
	var failure error
	if !c.isCurrent() {
		names := map[string]bool{}
		for _, t := range targets {
			names[t.Topic] = true
		}
		failure = c.refetch(slices.Sorted(maps.Keys(names))...)
	}
	brokers := make([]*sarama.Broker, len(targets))
	for i, t := range targets {
		errs[i] = cmp.Or(failure, errs[i])
		if errs[i] == nil {
			brokers[i], errs[i] = c.sarama.Leader(t.Topic, t.Partition)
		}
	}
	for i, leader := range brokers {
		if leader != nil {
			errs[i] = c.verifyOrDispute(leader)
		}
	}
	return brokers
}
