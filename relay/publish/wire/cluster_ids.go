package wire

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
)

// ClusterIDs tell one cluster from another. Brokers before Kafka 2.8 have zeros for topic ids,
// which leaves only the cluster id.
type ClusterIDs struct {
	ID       string
	TopicIDs map[string][16]byte
}

// AskCluster asks one broker for the ids of its cluster and of the topics, bypassing sarama's
// cache. Each topic gets an id or an error. A broker without a cluster id counts as one of the
// cluster that has named it, and a broker of another cluster is an error.
func (c *Client) AskCluster(
	ctx context.Context, broker *sarama.Broker, topics []string,
) (found ClusterIDs, failed map[string]error, err error) {
	got, err := await(ctx, c, func() (metadata, error) {
		if err := connected(broker); err != nil {
			return metadata{}, err
		}
		answer, err := requestMetadata(broker, sarama.NewMetadataRequest(kafkaVersion, topics))
		if err != nil {
			return metadata{}, fmt.Errorf("request metadata: %w", err)
		}
		return answer, c.admit(broker, answer)
	})
	if err != nil {
		return found, nil, unsentError{c.advertised(broker, err)}
	}
	found = ClusterIDs{ID: cmp.Or(got.ClusterID, c.source.Load().ClusterID), TopicIDs: map[string][16]byte{}}
	failed = map[string]error{}
	for _, name := range topics {
		failed[name] = sarama.ErrUnknownTopicOrPartition
	}
	for _, t := range got.topics {
		failed[t.Name] = t.Err
		existsWithoutLeader := errors.Is(t.Err, sarama.ErrLeaderNotAvailable) && len(t.Partitions) > 0
		if errors.Is(t.Err, sarama.ErrNoError) || existsWithoutLeader {
			found.TopicIDs[t.Name], failed[t.Name] = t.Uuid, nil
		}
	}
	return found, failed, nil
}

// ClusterID asks any broker for the id of its cluster. It is empty for a broker that names none.
func (c *Client) ClusterID(ctx context.Context) (id string, err error) {
	err = c.AskAnyBroker(ctx, func(broker *sarama.Broker) error {
		found, _, err := c.AskCluster(ctx, broker, []string{c.config.anyTopic()})
		id = found.ID
		return err
	})
	return id, err
}
