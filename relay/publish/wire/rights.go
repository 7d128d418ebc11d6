package wire

import (
	"context"
	"errors"

	"github.com/IBM/sarama"
)

// MissingRights returns those of Read and Write that the broker denies on a topic. It tries both,
// because not every broker's metadata lists the rights that its authorizer really gives.
//
// The test write cannot append anything: it has no record, and goes to the partition with the
// number unused, which must not exist. Kafka checks the right before it looks for the partition.
// Other errors say nothing about a right, and are left to the requests that follow.
func (c *Client) MissingRights(ctx context.Context, existing TopicPartition, unused int32) (missing []string, _ error) {
	leader, err := c.leaderOf(ctx, existing)
	if err != nil {
		return nil, err
	}
	_, err = await(ctx, c, func() (*sarama.FetchResponseBlock, error) { return c.fetch(existing, 0) })
	if errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
		missing = append(missing, "Read")
	}
	r := c.NewRequest(leader)
	r.Prepare = func() error { return nil }
	r.AddBatch(TopicPartition{Topic: existing.Topic, Partition: unused}, &sarama.RecordBatch{
		Version: 2, PartitionLeaderEpoch: -1, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
	})
	c.Produce(ctx, []*Request{&r}, func(_ int, got Reply) {
		if got.Err != nil {
			return
		}
		block := got.Response.GetBlock(existing.Topic, unused)
		if block != nil && errors.Is(block.Err, sarama.ErrTopicAuthorizationFailed) {
			missing = append(missing, "Write")
		}
	})
	return missing, nil
}
