//go:build verify

//verify:check publishing/packages

package publish_test

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// An outcome's reason becomes last_error. The log has the problem and the cause of a failing topic.
func TestRealTopicsExplainTheirRefusals(t *testing.T) {
	cluster := kafka.StartForTest(t, kafka.Options{Settings: map[string]string{
		"authorizer.class.name":          "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"allow.everyone.if.no.acl.found": "true",
	}})
	a, err := sarama.NewClusterAdmin(cluster.Addresses(), cluster.Admin().Config())
	require.NoError(t, err)
	defer a.Close()
	createTopic(t, cluster, admin.Topic{Name: fleetTopic, Partitions: 1})
	t.Run("size", func(t *testing.T) { realSizeMessage(t, cluster, a) })
	t.Run("timestamp", func(t *testing.T) { realTimestampMessage(t, cluster) })
	t.Run("right on a topic", func(t *testing.T) { realRightMessage(t, cluster, a) })
	t.Run("right to a producer id", func(t *testing.T) { realProducerIDMessage(t, cluster, a) }) // Last: it denies all writes.
}

const anonymous = "User:ANONYMOUS"

func realSizeMessage(t *testing.T, c *kafka.Cluster, a sarama.ClusterAdmin) {
	t.Helper()
	createTopic(t, c, admin.Topic{Name: "narrow", Partitions: 1, Config: map[string]string{"max.message.bytes": "3000"}})
	batch := numbered(1)
	batch.Events[0].Payload = noise(4000)
	reason := func(topic string, compression settings.Compression) string {
		p := newProducer(t, c.Addresses(), to(topic), func(c *publish.Config) { c.Compression = compression })
		outcomes, _ := publishBatch(t, p, batch)
		return outcomes[0].Reason
	}
	plain := reason("narrow", settings.CompressionNone)
	require.Regexp(t, `^the record is larger than the topic allows \(it has 4\d{3} bytes uncompressed, the limit is 3000, and kafka.compression is None\)`, plain)
	require.Contains(t, reason("narrow", settings.Zstd), "the limit is 3000, and kafka.compression is Zstd")

	// The size is the lowest limit that lets the record pass.
	size, err := strconv.Atoi(regexp.MustCompile(`\d+`).FindString(plain))
	require.NoError(t, err)
	for limit, fits := range map[int]bool{size - 1: false, size: true} {
		topic := fmt.Sprint("limit.", limit)
		createTopic(t, c, admin.Topic{Name: topic, Partitions: 1, Config: map[string]string{"max.message.bytes": strconv.Itoa(limit)}})
		require.Equal(t, fits, reason(topic, settings.CompressionNone) == "", topic)
	}

	allow(t, a, "narrow", anonymous, sarama.AclOperationWrite) // From here on, the limit cannot be read.
	want := fmt.Sprintf("(it has %d bytes uncompressed and kafka.compression is None)", size)
	for until := time.Now().Add(timeout); !strings.Contains(reason("narrow", settings.CompressionNone), want); {
		require.Less(t, time.Now(), until, "no reason has %q", want)
	}
}

// Broker and test share a clock, so a proxy lets the timestamps grow old.
func realTimestampMessage(t *testing.T, c *kafka.Cluster) {
	t.Helper()
	maxAge := "message.timestamp.before.max.ms" // This setting exists since Kafka 3.6.
	if strings.HasPrefix(os.Getenv(kafka.VersionVariable), "3.") {
		maxAge = "message.timestamp.difference.max.ms"
	}
	createTopic(t, c, admin.Topic{Name: "punctual", Partitions: 1, Config: map[string]string{maxAge: "1"}})
	proxy := testnet.NewKafkaProxy(t, c.Addresses()[0])
	proxy.OnProduce(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		time.Sleep(20 * time.Millisecond)
		return forward()
	})
	r := refusalsOf(t, []string{proxy.Address()}, "punctual")
	require.Equal(t, problem.BrokerFailed, r.problem.Code)
	require.Equal(t, []string{problem.DetailClock}, r.problem.Details)
	for _, text := range []string{r.problem.Error(), r.ofFleetTopic, r.ofOwnTopic} {
		require.Regexp(t, `the relay's clock shows \d{4}-`, text)
	}
	require.Equal(t, problem.RefusedTimestamp, r.failing.Cause)
}

func realRightMessage(t *testing.T, c *kafka.Cluster, a sarama.ClusterAdmin) {
	t.Helper()
	for topic, principal := range map[string]string{"readonly": anonymous, "secret": "User:other"} {
		createTopic(t, c, admin.Topic{Name: topic, Partitions: 1})
		allow(t, a, topic, principal, sarama.AclOperationDescribe)
		p := newProducer(t, c.Addresses(), to(topic))
		require.Eventually(t, func() bool {
			_, err := publishBatch(t, p, numbered(1))
			return err != nil
		}, timeout, 20*time.Millisecond)

		r := refusalsOf(t, c.Addresses(), topic)
		require.Equal(t, problem.TopicForbidden, r.problem.Code)
		for _, text := range []string{r.problem.Error(), r.ofFleetTopic, r.ofOwnTopic} {
			require.Contains(t, text, strconv.Quote(topic))
			require.Contains(t, text, "grant Write and Describe")
		}
		require.Equal(t, topic, r.failing.Topic)
		require.Contains(t, r.failing.Cause, "grant Write and Describe")
	}
}

// A login that may write to no topic is refused before it sends a record.
func realProducerIDMessage(t *testing.T, c *kafka.Cluster, a sarama.ClusterAdmin) {
	t.Helper()
	acl := func(operation sarama.AclOperation, permission sarama.AclPermissionType) *sarama.Acl {
		return &sarama.Acl{Principal: anonymous, Host: "*", Operation: operation, PermissionType: permission}
	}
	require.NoError(t, a.CreateACLs([]*sarama.ResourceAcls{{
		Resource: sarama.Resource{ResourceType: sarama.AclResourceCluster, ResourceName: "kafka-cluster", ResourcePatternType: sarama.AclPatternLiteral},
		Acls:     []*sarama.Acl{acl(sarama.AclOperationAll, sarama.AclPermissionAllow), acl(sarama.AclOperationIdempotentWrite, sarama.AclPermissionDeny)},
	}, {
		Resource: sarama.Resource{ResourceType: sarama.AclResourceTopic, ResourceName: "*", ResourcePatternType: sarama.AclPatternLiteral},
		Acls:     []*sarama.Acl{acl(sarama.AclOperationWrite, sarama.AclPermissionDeny)},
	}}))
	var err error
	for until := time.Now().Add(timeout); !errors.Is(err, sarama.ErrClusterAuthorizationFailed); {
		require.Less(t, time.Now(), until, "the broker still issues producer ids: %v", err)
		err = newProducer(t, c.Addresses()).Probe(t.Context())
	}
	requireProblem(t, problem.TopicForbidden, err)
	require.ErrorContains(t, err, fmt.Sprintf("grant Write and Describe on topic %q", fleetTopic))
}

// refusals are the ways in which a relay tells that one topic takes no records.
type refusals struct {
	// problem is that of a fleet with no other topic.
	problem *problem.Problem
	// The reasons are those of events, while another topic works.
	ofFleetTopic, ofOwnTopic string
	failing                  publish.FailingTopic
}

func refusalsOf(t *testing.T, servers []string, topic string) (r refusals) {
	t.Helper()
	p := newProducer(t, servers, to(topic))
	_, err := publishBatch(t, p, numbered(1))
	require.ErrorAs(t, err, &r.problem)

	reason := func(p *publish.Producer) string {
		requirePublished(t, p, forTopic(fleetTopic))
		outcomes, err := publishBatch(t, p, forTopic(topic))
		require.NoError(t, err)
		requireAll(t, event.RetriableError, outcomes)
		return outcomes[0].Reason
	}
	state := publish.NewClusterState(fleetTopic, time.Hour)
	r.ofFleetTopic, r.ofOwnTopic = reason(p), reason(newProducer(t, servers, sharing(state)))
	failing := state.Snapshot().FailingTopics
	require.Len(t, failing, 1)
	r.failing = failing[0]
	t.Logf("problem: %v\nfleet's topic: %s\nown topic: %s", r.problem, r.ofFleetTopic, r.ofOwnTopic)
	return r
}
