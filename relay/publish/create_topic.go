package publish

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// createTimeout covers the creation of a topic and the election of its leaders.
const createTimeout = 10 * time.Second

// NewTopic describes a topic that is created. wire.Client.CreateTopic says what a zero means.
type NewTopic struct {
	Partitions        int32
	ReplicationFactor int16
}

// IsCreationRefused is true for an error of EnsureTopic that is the broker's answer to the request
// to create the topic.
func IsCreationRefused(err error) bool {
	return errors.As(err, new(*sarama.TopicError))
}

// EnsureTopic creates the fleet's topic if it is missing, and waits some seconds for its leaders.
// An existing topic needs no permission to create one. The error is a *Problem or a cancellation.
func (p *Producer) EnsureTopic(ctx context.Context, topic NewTopic) (created wire.Creation, err error) {
	ctx, cancel := p.WithTimeout(ctx, createTimeout)
	defer cancel()
	err = p.Probe(ctx)
	if found, ok := errors.AsType[*problem.Problem](err); !ok || found.Code != problem.TopicMissing {
		return wire.Creation{}, err
	}
	task := fmt.Sprintf("create topic %q", p.config.Topic)
	err = p.withClient(ctx, task, createTimeout, func(ctx context.Context, c *wire.Client) (err error) {
		created, err = c.CreateTopic(ctx, p.config.Topic, topic.Partitions, topic.ReplicationFactor)
		return err
	})
	if err != nil {
		return wire.Creation{}, err
	}
	for failed := 1; ; failed++ {
		if p.Probe(ctx) == nil || job.SleepExactly(ctx, backoff(failed)) != nil {
			return created, nil // The topic exists; a slow election is left to the circuit breaker.
		}
	}
}

// TopicLayout returns the layout of the fleet's topic. The error is a *Problem.
func (p *Producer) TopicLayout(ctx context.Context) (layout wire.Layout, err error) {
	err = p.withClient(ctx, "describe the topic", p.timeout(), func(ctx context.Context, c *wire.Client) (err error) {
		layout, err = c.TopicLayout(ctx, p.config.Topic)
		return err
	})
	return layout, err
}

// IsTopicUnused reports whether the fleet's topic has never taken a record. The error is a
// *Problem.
func (p *Producer) IsTopicUnused(ctx context.Context) (isUnused bool, err error) {
	err = p.withClient(ctx, "read the topic's offsets", p.timeout(), func(ctx context.Context, c *wire.Client) (err error) {
		isUnused, err = c.IsUnused(ctx, p.config.Topic)
		return err
	})
	return isUnused, err
}
