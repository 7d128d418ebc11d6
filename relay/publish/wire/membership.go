package wire

import (
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
)

// This file keeps one client in the cluster from which it has bootstrapped.

// noGeneration is that of a client without metadata.
const noGeneration = -1

// isCurrent reports whether the client's metadata is of the cluster in use, and undisputed.
func (c *Client) isCurrent() bool { return c.generation.Load() == c.config.Cluster.generation.Load() }

// awaitCurrent fetches fresh metadata unless the client is current.
func (c *Client) awaitCurrent(ctx context.Context) error {
	if c.isCurrent() {
		return nil
	}
	_, err := await(ctx, c, func() (struct{}, error) { return struct{}{}, c.refetch(c.config.anyTopic()) })
	return err
}

// refetch fetches the metadata of a client that is not current. It leaves errors of the topics to
// the requests that use them.
func (c *Client) refetch(topics ...string) error {
	if err := c.refreshMetadata(topics...); !IsBrokerError(err) || errors.Is(err, sarama.ErrOutOfBrokers) {
		return err
	}
	return nil
}

// otherClusterError says that an advertised address leads to another cluster than the metadata that
// has named it.
type otherClusterError struct{ found, source Answer }

func (e *otherClusterError) Error() string {
	return fmt.Sprintf("%s is in Kafka cluster %q, but was named by %s in cluster %q",
		e.found.Address, e.found.ClusterID, e.source.Address, e.source.ClusterID)
}

// verify compares the cluster of a connection with the client's, once for each connection. A
// connection that has failed is left to the next request, which meets the same error.
func (c *Client) verify(broker *sarama.Broker) error {
	if isOpen := connected(broker) == nil; !isOpen || c.isVerified(broker) {
		return nil
	}
	found, err := c.config.askBroker(broker)
	if err != nil {
		return c.advertised(broker, err)
	}
	return c.admit(broker, found)
}

// verifyOrDispute is verify for a broker that no other can stand in for, such as a leader.
func (c *Client) verifyOrDispute(broker *sarama.Broker) error {
	err := c.verify(broker)
	c.disputeIfOtherCluster(err)
	return err
}

func (c *Client) disputeIfOtherCluster(err error) (isOther bool) {
	other, isOther := errors.AsType[*otherClusterError](err)
	if isOther {
		c.config.Cluster.suspect(other.found.Address)
	}
	return isOther
}

func (c *Client) isVerified(broker *sarama.Broker) bool {
	dial, isKnown := c.verified.Load(broker)
	return isKnown && dial.(int) == c.ConnectionNumber(broker)
}

// admit takes the answer of a connection. It closes one that leads to another cluster, so that
// sarama cannot fetch metadata there.
func (c *Client) admit(broker *sarama.Broker, found metadata) error {
	source := *c.source.Load()
	if found.contradicts(source) {
		_ = broker.Close()
		return unsentError{&otherClusterError{found.Answer, source}}
	}
	c.verified.Store(broker, c.ConnectionNumber(broker))
	if found.ClusterID == source.ClusterID {
		c.config.Cluster.learn(found, c.generation.Load())
	}
	return nil
}
