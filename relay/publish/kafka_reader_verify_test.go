//go:build verify

//verify:check publishing/packages

package publish_test

import (
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// A reader passes the gaps and the emptied batches of a compacted topic. It creates no topic and no
// group, although the broker would.
func TestRealTopicsAreRead(t *testing.T) {
	cluster := kafka.StartForTest(t, kafka.Options{Settings: map[string]string{
		"auto.create.topics.enable":      "true",
		"authorizer.class.name":          "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"allow.everyone.if.no.acl.found": "true",
		"log.cleaner.backoff.ms":         "100",
	}})
	a, err := sarama.NewClusterAdmin(cluster.Addresses(), cluster.Admin().Config())
	require.NoError(t, err)
	defer a.Close()
	createTopic(t, cluster, admin.Topic{Name: "compacted", Partitions: 1, Config: map[string]string{
		"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0", "delete.retention.ms": "0",
	}})

	// Each call is another producer, whose last batch the broker keeps even when it is empty.
	send := func(value []byte, keys ...string) {
		client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Addresses()...), kgo.ProducerBatchCompression(kgo.ZstdCompression()))
		require.NoError(t, err)
		defer client.Close()
		var records []*kgo.Record
		for _, key := range keys {
			records = append(records, &kgo.Record{Topic: "compacted", Key: []byte(key), Value: value})
		}
		require.NoError(t, client.ProduceSync(t.Context(), records...).FirstErr())
	}
	reader, err := publish.NewReader(publish.Config{Kafka: settings.Kafka{BootstrapServers: cluster.Addresses()}})
	require.NoError(t, err)
	defer reader.Close()
	newestKeys := func(count int) (keys []string) {
		records, err := reader.Newest(t.Context(), "compacted", 0, count)
		require.NoError(t, err)
		for _, r := range records {
			keys = append(keys, string(r.Key))
		}
		return keys
	}

	value := []byte("value")
	send(value, "a", "b", "c")
	send(value, slices.Repeat([]string{"deleted"}, 20_000)...)
	send(nil, "deleted")
	for began := time.Now(); slices.Contains(newestKeys(1000), "deleted"); time.Sleep(200 * time.Millisecond) {
		require.Less(t, time.Since(began), time.Minute, "the topic is not compacted")
		send(value, "roll") // The broker compacts only closed segments.
	}
	send(value, "x", "y", "z")
	require.Equal(t, []string{"y", "z"}, newestKeys(2))
	require.Equal(t, []string{"a", "b", "c", "roll", "x", "y", "z"}, slices.Compact(newestKeys(1000)))

	require.NoError(t, cluster.Admin().Forbid("ANONYMOUS", "compacted", sarama.AclOperationRead))
	require.Eventually(t, func() bool { _, err = reader.Newest(t.Context(), "compacted", 0, 1); return err != nil }, timeout, 50*time.Millisecond)
	requireProblem(t, problem.TopicForbidden, err)
	for _, missing := range []string{"absent", "not/a/name"} {
		_, err = reader.Partitions(t.Context(), missing)
		requireProblem(t, problem.TopicMissing, err)
	}
	topics, err := a.ListTopics()
	require.NoError(t, err)
	require.Len(t, topics, 1)
	groups, err := a.ListConsumerGroups()
	require.NoError(t, err)
	require.Empty(t, groups)
}
