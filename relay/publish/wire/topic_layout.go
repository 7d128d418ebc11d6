package wire

import (
	"context"
	"errors"

	"github.com/IBM/sarama"
)

// Layout says how a topic is spread over the brokers.
type Layout struct {
	Partitions int
	// Replicas and InSync are those of the partition that has the fewest. InSync leaves out the
	// partitions without a leader.
	Replicas, InSync int
	// Brokers counts the cluster's brokers that are running.
	Brokers int
}

// TopicLayout returns the layout of a topic as it was last looked up. A new request could reach a
// broker that has not heard of a new topic yet.
func (c *Client) TopicLayout(ctx context.Context, name string) (Layout, error) {
	topic, err := c.knownTopic(ctx, name)
	if err != nil {
		return Layout{}, err
	}
	return await(ctx, c, func() (Layout, error) {
		layout := Layout{Partitions: len(topic.Partitions), Brokers: len(c.sarama.Brokers())}
		for _, partition := range topic.Partitions {
			replicas, err := c.sarama.Replicas(name, partition)
			if err != nil && !errors.Is(err, sarama.ErrReplicaNotAvailable) { // That error comes with the replicas.
				return Layout{}, err
			}
			layout.Replicas = fewest(layout.Replicas, len(replicas))
			layout.InSync = fewest(layout.InSync, topic.InSync[partition])
		}
		return layout, nil
	})
}

// fewest returns the lower of two counts, of which a zero is unknown.
func fewest(a, b int) int {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// IsUnused reports whether a topic has never taken a record. It goes by the end offsets, which stay
// when retention deletes the records, and which a login with Describe may read.
func (c *Client) IsUnused(ctx context.Context, name string) (bool, error) {
	topic, err := c.knownTopic(ctx, name)
	if err != nil {
		return false, err
	}
	for _, partition := range topic.Partitions {
		if _, err := c.leaderOf(ctx, TopicPartition{name, partition}); err != nil { // sarama would ask a leader in any cluster.
			return false, err
		}
		end, err := await(ctx, c, func() (int64, error) { return c.sarama.GetOffset(name, partition, sarama.OffsetNewest) })
		if err != nil || end > 0 {
			return false, err
		}
	}
	return true, nil
}
