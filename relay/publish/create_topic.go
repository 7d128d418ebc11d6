package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/report"
)

// createTimeout covers the creation of a topic and the election of its leaders.
const createTimeout = 10 * time.Second

// NewTopic describes a topic that is created. A zero leaves the choice to the brokers.
type NewTopic struct {
	Partitions        int32
	ReplicationFactor int16
}

// IsCreationRefused is true for an error of EnsureTopic that is the broker's answer to the request to create the topic.
func IsCreationRefused(err error) bool {
	return errors.As(err, new(*sarama.TopicError))
}

// EnsureTopic creates the fleet's topic if it is missing, and waits some seconds for its leaders.
// An existing topic needs no permission to create one. The error is a *Problem or a cancellation.
func (p *Producer) EnsureTopic(ctx context.Context, topic NewTopic) (created bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, createTimeout)
	defer cancel()
	err = p.Probe(ctx)
	if problem, ok := errors.AsType[*Problem](err); !ok || problem.Code != report.TopicMissing {
		return false, err
	}
	if created, err = p.createTopic(ctx, topic); err != nil {
		return false, problemOf(fmt.Sprintf("create topic %q", p.config.Topic), err)
	}
	for failed := 1; ; failed++ {
		if p.Probe(ctx) == nil || sleep(ctx, backoff(failed)) != nil {
			return created, nil // The topic exists; a slow election is left to the circuit breaker.
		}
	}
}

func (p *Producer) createTopic(ctx context.Context, topic NewTopic) (created bool, err error) {
	deadline := event.NewDeadline(time.Now().Add(createTimeout))
	ctx, release, err := p.acquire(ctx, deadline)
	if err != nil {
		return false, err
	}
	defer release()
	defer p.discard()
	if err := p.open(ctx, deadline); err != nil {
		return false, err
	}
	s := p.session
	return await(ctx, s, func() (bool, error) { return s.createTopic(topic) })
}

func (s *session) createTopic(topic NewTopic) (created bool, err error) {
	controller, err := s.client.Controller()
	if err != nil {
		return false, err
	}
	const brokersDefault = -1
	details := map[string]*sarama.TopicDetail{s.config.Topic: {
		NumPartitions: cmp.Or(topic.Partitions, brokersDefault), ReplicationFactor: cmp.Or(topic.ReplicationFactor, brokersDefault),
	}}
	response, err := controller.CreateTopics(sarama.NewCreateTopicsRequest(kafkaVersion, details, s.config.RequestTimeout, false))
	if err != nil {
		return false, err
	}
	switch result := response.TopicErrors[s.config.Topic]; {
	case result == nil:
		return false, sarama.ErrIncompleteResponse
	case errors.Is(result.Err, sarama.ErrNoError):
		return true, nil
	case errors.Is(result.Err, sarama.ErrTopicAlreadyExists): // Another relay was faster.
		return false, nil
	default:
		return false, result
	}
}
