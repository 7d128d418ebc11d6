package wire

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/IBM/sarama"
)

// setLimits sets the size limit of each topic. Reading it needs the DescribeConfigs permission,
// which few relays have. Without it, the default is assumed, and a batch above the real limit is
// refused and split, which costs some requests.
func (c *Client) setLimits(ctx context.Context, topics map[string]*Topic) {
	if c.limitsUnavailable.Load() || len(topics) == 0 {
		return
	}
	names := slices.Sorted(maps.Keys(topics))
	limits, err := c.TopicSetting(ctx, "max.message.bytes", names...)
	c.limitsUnavailable.Store(len(limits) == 0 && !IsDialError(err)) // A broker that is down has refused nothing.
	for name, t := range topics {
		if limit, err := strconv.Atoi(limits[name]); err == nil && limit > 0 {
			t.Limit = limit
		}
	}
}

// deniesDescribeConfigs reports whether the broker has listed the login's rights without that one.
// Kafka logs each request that it denies, but not the rights that it leaves out of this list.
func deniesDescribeConfigs(t *sarama.TopicMetadata) bool {
	isListed := t.Name != NoTopic && t.TopicAuthorizedOperations > 0
	return isListed && t.TopicAuthorizedOperations&(1<<sarama.AclOperationDescribeConfigs) == 0
}

// TopicSetting returns a setting's value for each of the topics on which the login may read it.
func (c *Client) TopicSetting(ctx context.Context, setting string, names ...string) (map[string]string, error) {
	return await(ctx, c, func() (map[string]string, error) { return c.fetchSetting(setting, names) })
}

func (c *Client) fetchSetting(setting string, names []string) (map[string]string, error) {
	brokers := c.shuffledBrokers()
	if len(brokers) == 0 {
		return nil, sarama.ErrOutOfBrokers
	}
	broker, err := c.sarama.Broker(brokers[0].ID())
	if err == nil {
		err = c.verify(broker)
	}
	if err != nil {
		return nil, err
	}
	request := &sarama.DescribeConfigsRequest{Version: 2}
	for _, name := range names {
		request.Resources = append(request.Resources, &sarama.ConfigResource{
			Type: sarama.TopicResource, Name: name, ConfigNames: []string{setting},
		})
	}
	response, err := broker.DescribeConfigs(request)
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	for _, resource := range response.Resources {
		for _, entry := range resource.Configs {
			if entry.Name == setting {
				values[resource.Name] = entry.Value
			}
		}
	}
	return values, nil
}
