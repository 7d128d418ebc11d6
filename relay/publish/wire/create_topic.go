package wire

import (
	"cmp"
	"context"
	"errors"
	"strconv"

	"github.com/IBM/sarama"
)

const (
	// With three replicas, of which two must have each record, a topic can lose a broker without
	// losing a record or refusing new ones.
	safeReplicas = 3
	safeInSync   = 2

	inSyncSetting  = "min.insync.replicas"
	brokersDefault = -1
)

// replication is a topic's replication factor and its min.insync.replicas. A zero is left to the
// brokers in a request, and unknown in a response.
type replication struct {
	replicas, inSync int16
}

// CreateTopic asks the controller for a topic. Zero partitions leave the choice to the brokers, and
// zero replicas ask for a topic that survives the loss of a broker. An existing topic is no error.
func (c *Client) CreateTopic(ctx context.Context, name string, partitions int32, replicas int16) (created bool, err error) {
	chosen, err := c.chooseReplication(ctx, name, partitions, replicas)
	if err == nil {
		_, err = c.requestTopic(ctx, name, partitions, chosen, false)
	}
	if errors.Is(err, sarama.ErrTopicAlreadyExists) { // Another relay was faster.
		return false, nil
	}
	return err == nil, err
}

// chooseReplication finds the safest replication that the brokers accept. It only makes dry runs,
// because Kafka 3.3 keeps the settings of a refused request for the next topic of that name.
func (c *Client) chooseReplication(ctx context.Context, name string, partitions int32, replicas int16) (replication, error) {
	// The response shows the brokers' defaults, but only to a login with DescribeConfigs. It is an
	// error for any login if the default needs more brokers than there are. Some are then missing,
	// and a topic that we created now would have too few replicas for good.
	defaults, err := c.requestTopic(ctx, name, 0, replication{replicas: replicas}, true)
	switch {
	case err == nil:
		// The default partitions will do for dry runs, which count against a quota for new ones.
		partitions = 0
	case !isAgainstPolicy(err):
		return replication{}, err
	}
	try := func(replicas int16) (replication, error) {
		choice := replication{replicas, inSyncFor(replicas, defaults.inSync)}
		_, err := c.requestTopic(ctx, name, partitions, choice, true)
		if choice.inSync > 0 && isAgainstPolicy(err) {
			choice.inSync = 0
			_, err = c.requestTopic(ctx, name, partitions, choice, true)
		}
		return choice, err
	}
	if replicas > 0 {
		return try(replicas)
	}
	// Only the controller knows how many replicas are possible. The metadata leaves out a broker that
	// is down, but KRaft still places replicas on it.
	for replicas = max(safeReplicas, defaults.replicas); replicas >= max(1, defaults.replicas); replicas-- {
		choice, err := try(replicas)
		if isAgainstPolicy(err) {
			break
		}
		if !errors.Is(err, sarama.ErrInvalidReplicationFactor) {
			return choice, err
		}
	}
	return replication{}, nil
}

// inSyncFor returns the min.insync.replicas of a new topic, or zero to inherit that of the brokers.
// It is never above the replicas, because Kafka 3.3 would then refuse every record.
func inSyncFor(replicas, ofBrokers int16) int16 {
	mayBeTooHigh := ofBrokers == 0 && replicas == 1
	switch {
	case ofBrokers > replicas, mayBeTooHigh:
		return replicas
	case replicas >= safeReplicas:
		return max(safeInSync, ofBrokers)
	default:
		return 0
	}
}

// isAgainstPolicy reports whether the brokers do not allow a value in the request. Kafka's own
// policies answer with the first of these codes, and other implementations may use the others.
func isAgainstPolicy(err error) bool {
	return errors.Is(err, sarama.ErrPolicyViolation) || errors.Is(err, sarama.ErrInvalidConfig) || errors.Is(err, sarama.ErrInvalidRequest)
}

// requestTopic sends one CreateTopics request, and returns what the response says about the topic.
func (c *Client) requestTopic(ctx context.Context, name string, partitions int32, wanted replication, isDryRun bool) (replication, error) {
	detail := &sarama.TopicDetail{
		NumPartitions:     cmp.Or(partitions, brokersDefault),
		ReplicationFactor: cmp.Or(wanted.replicas, brokersDefault),
	}
	if wanted.inSync > 0 {
		detail.ConfigEntries = map[string]*string{inSyncSetting: new(strconv.Itoa(int(wanted.inSync)))}
	}
	request := sarama.NewCreateTopicsRequest(kafkaVersion, map[string]*sarama.TopicDetail{name: detail}, c.config.RequestTimeout, isDryRun)
	return await(ctx, c, func() (replication, error) {
		controller, err := c.sarama.Controller()
		if err == nil {
			err = c.verifyOrDispute(controller)
		}
		if err != nil {
			return replication{}, err
		}
		response, err := controller.CreateTopics(request)
		if err != nil {
			return replication{}, c.advertised(controller, err)
		}
		switch result := response.TopicErrors[name]; {
		case result == nil:
			return replication{}, sarama.ErrIncompleteResponse
		case errors.Is(result.Err, sarama.ErrNoError):
			return replicationOf(response.TopicResults[name]), nil
		default:
			return replication{}, result
		}
	})
}

func replicationOf(result *sarama.CreatableTopicResult) replication {
	if result == nil { // Responses before version 5 have none.
		return replication{}
	}
	found := replication{replicas: max(0, result.ReplicationFactor)}
	if setting := result.Configs[inSyncSetting]; setting != nil && setting.Value != nil {
		inSync, _ := strconv.ParseInt(*setting.Value, 10, 16) // Anything but a number counts as unknown.
		found.inSync = int16(inSync)
	}
	return found
}
