package wire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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

func (r replication) String() string {
	if r.inSync == 0 {
		return fmt.Sprint("replication factor ", r.replicas)
	}
	return fmt.Sprintf("replication factor %d and %s=%d", r.replicas, inSyncSetting, r.inSync)
}

// Creation is the result of CreateTopic.
type Creation struct {
	// IsNew is false if the topic existed.
	IsNew bool
	// MinInSync is the min.insync.replicas of a new topic, or zero if the brokers hide it.
	MinInSync int
}

// CreateTopic asks the controller for a topic. Zero partitions leave the choice to the brokers, and
// zero replicas ask for a topic that survives the loss of a broker. An existing topic is no error.
func (c *Client) CreateTopic(ctx context.Context, name string, partitions int32, replicas int16) (Creation, error) {
	creator := topicCreator{client: c, name: name, partitions: partitions}
	minInSync, err := creator.createSafest(ctx, replicas)
	switch {
	case err == nil:
		return Creation{IsNew: true, MinInSync: int(minInSync)}, nil
	case errors.Is(err, sarama.ErrTopicAlreadyExists): // Another relay or a consumer was faster.
		return Creation{}, nil
	case creator.firstRefusal != nil && creator.firstRefusal.Error() != err.Error():
		// The last attempt is the weakest, so the answer to the first says more about what to change.
		return Creation{}, fmt.Errorf("%w; the answer to the first attempt, with %s, was: %s",
			err, creator.firstRefused, creator.firstRefusal.Error())
	default:
		return Creation{}, err
	}
}

// topicCreator holds the state of the attempts to create one topic.
type topicCreator struct {
	client *Client
	name   string
	// partitions are those of the topic, and dryPartitions those of a dry run. Dry runs count
	// against a quota for new partitions, so they use the brokers' default unless a policy refuses it.
	partitions, dryPartitions int32
	defaults                  replication
	// firstRefusal is the first answer of a policy, and firstRefused is what it has refused.
	firstRefusal error
	firstRefused replication
}

// createSafest creates the topic with the safest replication that the brokers accept. It only gives
// up our own choices, and never the replicas that the user has asked for.
func (t *topicCreator) createSafest(ctx context.Context, replicas int16) (minInSync int16, err error) {
	// The response shows the brokers' defaults, but only to a login with DescribeConfigs. It is an
	// error for any login if the default needs more brokers than there are. Some are then missing,
	// and a topic that we created now would have too few replicas for good.
	t.defaults, err = t.client.requestTopic(ctx, t.name, 0, replication{replicas: replicas}, true)
	if isAgainstPolicy(err) {
		t.dryPartitions = t.partitions
	} else if err != nil {
		return 0, err
	}
	if replicas > 0 {
		return t.createWith(ctx, replicas)
	}
	// Only the controller knows how many replicas are possible. The metadata leaves out a broker that
	// is down, but KRaft still places replicas on it.
	for replicas = max(safeReplicas, t.defaults.replicas); replicas >= max(1, t.defaults.replicas); replicas-- {
		minInSync, err = t.createWith(ctx, replicas)
		if !isAgainstPolicy(err) && !errors.Is(err, sarama.ErrInvalidReplicationFactor) {
			return minInSync, err
		}
	}
	created, err := t.client.requestTopic(ctx, t.name, t.partitions, replication{}, false)
	return cmp.Or(created.inSync, t.defaults.inSync), err
}

// createWith creates the topic with these replicas, and leaves min.insync.replicas to the brokers
// if a policy refuses ours.
func (t *topicCreator) createWith(ctx context.Context, replicas int16) (minInSync int16, err error) {
	choice := replication{replicas, inSyncFor(replicas, t.defaults.inSync)}
	err = t.attempt(ctx, choice)
	if choice.inSync > 0 && isAgainstPolicy(err) {
		choice.inSync = 0
		err = t.attempt(ctx, choice)
	}
	return cmp.Or(choice.inSync, t.defaults.inSync), err
}

// attempt makes a dry run first, because Kafka 3.3 keeps the settings of a refused request for the
// next topic of that name. The real request can still be refused: Redpanda, for example, counts its
// brokers only then.
func (t *topicCreator) attempt(ctx context.Context, choice replication) error {
	_, err := t.client.requestTopic(ctx, t.name, t.dryPartitions, choice, true)
	if err == nil {
		_, err = t.client.requestTopic(ctx, t.name, t.partitions, choice, false)
	}
	if isAgainstPolicy(err) && t.firstRefusal == nil {
		t.firstRefusal, t.firstRefused = err, choice
	}
	return err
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
