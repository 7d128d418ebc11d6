//go:build verify

//verify:check faults/servers

package kafka_test

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

func TestThreeBrokersReplicate(t *testing.T) {
	c := kafka.StartForTest(t, kafka.Options{Count: 3})
	require.NoError(t, c.Admin().CreateTopic(t.Context(), admin.Topic{
		Name: "orders", Partitions: 1, Replicas: 3,
		Config: map[string]string{"min.insync.replicas": "3"},
	}))
	produce(t, c, "orders", "first")
	partitions, err := c.Admin().DescribeTopic("orders")
	require.NoError(t, err)
	require.Len(t, partitions[0].InSync, 3)
	dead := partitions[0].Leader
	require.NoError(t, c.KillBroker(t.Context(), int(dead)-1))
	// The other brokers notice only after the session timeout, which is longer than a producer
	// retries.
	requirePartition(t, c, func(p admin.Partition) bool { return p.Leader > 0 && p.Leader != dead && len(p.InSync) == 2 })
	config := c.Admin().Config()
	config.Producer.Return.Successes = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Retry.Max = 0
	producer, err := sarama.NewSyncProducer(c.Addresses(), config)
	require.NoError(t, err)
	_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder("refused")})
	require.ErrorIs(t, err, sarama.ErrNotEnoughReplicas)
	require.NoError(t, producer.Close())
	require.NoError(t, c.Admin().ConfigureTopic("orders", map[string]string{"min.insync.replicas": "2"}))
	produce(t, c, "orders", "second")

	require.NoError(t, c.StartBroker(t.Context(), int(dead)-1))
	requirePartition(t, c, func(p admin.Partition) bool { return len(p.InSync) == 3 })
	produce(t, c, "orders", "third")
	require.Equal(t, []string{"first", "second", "third"}, consume(t, c, "orders", 3))
}

func requirePartition(t *testing.T, c *kafka.Cluster, as func(admin.Partition) bool) {
	t.Helper()
	require.Eventually(t, func() bool {
		partitions, err := c.Admin().DescribeTopic("orders")
		return err == nil && len(partitions) == 1 && as(partitions[0])
	}, 3*time.Minute, 100*time.Millisecond)
}

func consume(t *testing.T, c *kafka.Cluster, topic string, count int) (values []string) {
	t.Helper()
	config := c.Admin().Config()
	config.Metadata.Retry.Max = 20
	consumer, err := sarama.NewConsumer(c.Addresses(), config)
	require.NoError(t, err)
	defer consumer.Close()
	partition, err := consumer.ConsumePartition(topic, 0, sarama.OffsetOldest)
	require.NoError(t, err)
	defer partition.Close()
	for len(values) < count {
		select {
		case message := <-partition.Messages():
			values = append(values, string(message.Value))
		case <-t.Context().Done():
			t.Fatalf("only %v arrived", values)
		}
	}
	return values
}
