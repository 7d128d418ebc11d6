package wire

import (
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
)

// DiscoverBrokers requests metadata for an invalid topic name, which returns only the brokers.
func (c *Client) DiscoverBrokers(ctx context.Context) error {
	_, err := await(ctx, c, func() (struct{}, error) { return struct{}{}, c.refreshMetadata(NoTopic) })
	if err != nil && !IsBrokerError(err) {
		return fmt.Errorf("find the brokers: %w", err)
	}
	return nil
}

// AskAnyBroker tries the brokers in random order, until one answers with success or with an error
// code. It passes over an address that leads to another cluster, unless no other broker answers.
func (c *Client) AskAnyBroker(ctx context.Context, ask func(*sarama.Broker) error) error {
	err := c.askEachBroker(ctx, ask)
	if c.disputeIfOtherCluster(err) {
		err = c.askEachBroker(ctx, ask)
	}
	return err
}

func (c *Client) askEachBroker(ctx context.Context, ask func(*sarama.Broker) error) error {
	if err := c.awaitCurrent(ctx); err != nil {
		return err
	}
	failures := []error{sarama.ErrOutOfBrokers}
	for _, known := range c.shuffledBrokers() {
		broker, err := await(ctx, c, func() (*sarama.Broker, error) { return c.sarama.Broker(known.ID()) })
		if err == nil {
			err = ask(broker)
		}
		if err == nil || IsBrokerError(err) || ctx.Err() != nil {
			return err
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

// Connect waits for the connections to the brokers, and returns the first error.
func (c *Client) Connect(ctx context.Context, brokers []*sarama.Broker) error {
	_, err := await(ctx, c, func() (struct{}, error) {
		for _, broker := range brokers {
			if err := connected(broker); err != nil {
				return struct{}{}, c.advertised(broker, err)
			}
		}
		return struct{}{}, nil
	})
	return err
}
