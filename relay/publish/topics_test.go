package publish_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func TestFleetTopicMissing(t *testing.T) {
	cluster := newCluster(t, kfake.AllowAutoTopicCreation())
	p := newProducer(t, cluster.ListenAddrs(), func(c *publish.Config) { c.Topic = "missing" })
	for range 2 {
		outcomes, err := publishBatch(t, p, numbered(10))
		requireProblem(t, problem.TopicMissing, err)
		requireAll(t, event.Unsent, outcomes)
		err = p.Probe(t.Context())
		requireProblem(t, problem.TopicMissing, err)
		require.ErrorContains(t, err, "check the settings topic and topicFrom")
	}
}

func TestFleetTopicForbidden(t *testing.T) {
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs())
	requirePublished(t, p, numbered(10))
	fault := cluster.Fault(kfake.Fault{Keys: produceRequests, Err: kerr.TopicAuthorizationFailed, Count: -1})
	outcomes, err := publishBatch(t, p, numbered(10))
	requireProblem(t, problem.TopicForbidden, err)
	requireAll(t, event.Unsent, outcomes)
	fault.Remove()
	requirePublished(t, p, numbered(10))
}

func TestNoProducerIDAllowed(t *testing.T) {
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs())
	cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.InitProducerID}, Err: kerr.ClusterAuthorizationFailed, Count: 2})
	requireProblem(t, problem.TopicForbidden, p.Probe(t.Context()))
	outcomes, err := publishBatch(t, p, numbered(10))
	requireProblem(t, problem.TopicForbidden, err)
	requireAll(t, event.Unsent, outcomes)
	requirePublished(t, p, numbered(10))
}

func TestUnusableEventTopicRefusesOnlyItsEvents(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.SeedTopics(1, "its.own", "forbidden", "degraded"))
	p := newProducer(t, cluster.ListenAddrs(), shortRetries)
	cluster.Fault(
		kfake.Fault{Keys: produceRequests, Topic: "forbidden", Err: kerr.TopicAuthorizationFailed, Count: -1},
		kfake.Fault{Keys: produceRequests, Topic: "degraded", Err: kerr.NotEnoughReplicas, Count: -1},
	)
	batch := numbered(60)
	topics := []string{"", "its.own", "no.such.topic", "forbidden", "degraded", fleetTopic}
	for i := range batch.Events {
		batch.Events[i].Topic = topics[i%len(topics)]
	}
	outcomes, err := publishBatch(t, p, batch)
	require.NoError(t, err)
	for i, o := range outcomes {
		switch topics[i%len(topics)] {
		case "no.such.topic", "forbidden", "degraded":
			require.Equal(t, event.RetriableError, o.Kind, "event %d", i)
			require.NotEmpty(t, o.Reason)
		default:
			require.Equal(t, event.Published, o.Kind, "event %d", i)
		}
	}
	require.Len(t, consume(t, cluster.ListenAddrs(), fleetTopic), 20)
	require.Len(t, consume(t, cluster.ListenAddrs(), "its.own"), 10)
}

func TestEventTopicCreatedLaterIsFound(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.SeedTopics(1, "late"))
	p := newProducer(t, cluster.ListenAddrs())
	cluster.Fault(kfake.Fault{Keys: metadataRequests, Topic: "late", Err: kerr.UnknownTopicOrPartition, Count: 1})
	batch := event.Batch{Events: []event.Event{{ID: "1", Topic: "late"}}}
	outcomes, err := publishBatch(t, p, batch)
	require.NoError(t, err)
	require.Equal(t, event.RetriableError, outcomes[0].Kind)
	require.Eventually(t, func() bool {
		outcomes, err = publishBatch(t, p, batch)
		return err == nil && outcomes[0].Kind == event.Published
	}, timeout, 100*time.Millisecond)
}

var metadataRequests = []kmsg.Key{kmsg.Metadata}

// One metadata request covers all missing and forbidden topics, and the session survives.
func TestTopicRefusalsAreCached(t *testing.T) {
	cluster := newCluster(t, kfake.SeedTopics(1, "forbidden", "its.own"))
	p := newProducer(t, cluster.ListenAddrs())
	requirePublished(t, p, numbered(1))
	cluster.Fault(kfake.Fault{Keys: produceRequests, Topic: "forbidden", Err: kerr.TopicAuthorizationFailed, Count: -1})
	asked := cluster.Fault(kfake.Fault{Keys: metadataRequests, Observe: true, Count: -1})
	produced := cluster.Fault(kfake.Fault{Keys: produceRequests, Observe: true, Count: -1})
	connected := cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.InitProducerID}, Observe: true, Count: -1})
	batch := numbered(500)
	for i := range batch.Events {
		switch i % 5 {
		case 0, 1:
			batch.Events[i].Topic = fmt.Sprint("missing.", i%250)
		case 2:
			batch.Events[i].Topic = "forbidden"
		case 3:
			batch.Events[i].Topic = "its.own"
		}
	}
	const rounds = 20
	begin := time.Now()
	for range rounds {
		outcomes, err := publishBatch(t, p, batch)
		require.NoError(t, err)
		for i, o := range outcomes {
			want := event.Published
			if i%5 < 3 {
				want = event.RetriableError
			}
			require.Equal(t, want, o.Kind, "event %d: %s", i, o.Reason)
		}
	}
	again := 1 + int(time.Since(begin)/(5*time.Second)) // Refusals are cached for five seconds.
	require.LessOrEqual(t, asked.Hits(), 2*again)
	require.LessOrEqual(t, produced.Hits(), rounds+2*again)
	require.Zero(t, connected.Hits())
}

func TestNoFleetTopic(t *testing.T) {
	cluster := newCluster(t, kfake.SeedTopics(2, "a", "b"), kfake.AllowAutoTopicCreation())
	p := newProducer(t, cluster.ListenAddrs(), to(""))
	for range 2 {
		require.NoError(t, p.Probe(t.Context()))
	}
	batch := numbered(20)
	for i := range batch.Events {
		batch.Events[i].Topic = []string{"a", "b"}[i%2]
	}
	requirePublished(t, p, batch)
	require.Len(t, consume(t, cluster.ListenAddrs(), "a"), 10)

	batch.Events[7].Topic = ""
	outcomes, err := publishBatch(t, p, batch)
	require.NoError(t, err)
	require.Equal(t, 19, count(outcomes, event.Published))
	require.Equal(t, event.PermanentError, outcomes[7].Kind)

	// The probe fails without a producer id.
	cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.InitProducerID}, Err: kerr.ClusterAuthorizationFailed, Count: -1})
	requireProblem(t, problem.TopicForbidden, p.Probe(t.Context()))
	away := newProducer(t, []string{testnet.UnusedAddress(t)}, to(""))
	requireProblem(t, problem.Unreachable, away.Probe(t.Context()))
}

func TestLostClusterPermissionRefusesNoEvent(t *testing.T) {
	for name, faults := range map[string][]kfake.Fault{
		"for a new producer id": {
			{Keys: produceRequests, Err: kerr.OutOfOrderSequenceNumber},
			{Keys: []kmsg.Key{kmsg.InitProducerID}, Err: kerr.ClusterAuthorizationFailed},
		},
		"to use it": {{Keys: produceRequests, Err: kerr.ClusterAuthorizationFailed}},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newCluster(t, kfake.SeedTopics(2, "own"))
			p := newProducer(t, cluster.ListenAddrs())
			batch := numbered(20)
			for i := range batch.Events {
				batch.Events[i].Topic = "own"
			}
			requirePublished(t, p, batch)
			cluster.Fault(faults...)
			outcomes, err := publishBatch(t, p, batch)
			requireProblem(t, problem.TopicForbidden, err)
			requireAll(t, event.Unsent, outcomes)
			requirePublished(t, p, batch)
		})
	}
}

func TestClusterOutageRefusesNoEvent(t *testing.T) {
	t.Parallel()
	for _, code := range []*kerr.Error{kerr.NotEnoughReplicas, kerr.LeaderNotAvailable} {
		cluster := newCluster(t, kfake.SeedTopics(2, "a", "b"))
		p := newProducer(t, cluster.ListenAddrs(), to(""), shortRetries)
		fault := cluster.Fault(kfake.Fault{Keys: produceRequests, Err: code, Count: -1})
		batch := numbered(20)
		for i := range batch.Events {
			batch.Events[i].Topic = []string{"a", "b"}[i%2]
		}
		outcomes, err := publishBatch(t, p, batch)
		requireProblem(t, problem.BrokerFailed, err)
		requireAll(t, event.Unsent, outcomes)
		fault.Remove()
		requirePublished(t, p, batch)
	}
}

func TestInvalidTopicName(t *testing.T) {
	cluster := newCluster(t, kfake.SeedTopics(1, "misnamed"))
	p := newProducer(t, cluster.ListenAddrs())
	cluster.Fault(kfake.Fault{Keys: metadataRequests, Topic: "misnamed", Err: kerr.InvalidTopicException, Count: -1})
	batch := numbered(5)
	for i, name := range []string{"misnamed", string(filler(40 << 10)), "a name/that cannot be", ".."} {
		batch.Events[i].Topic = name
	}
	outcomes, err := publishBatch(t, p, batch)
	require.NoError(t, err)
	require.Equal(t, event.RetriableError, outcomes[0].Kind, "a legal name is retried")
	requireAll(t, event.PermanentError, outcomes[1:4])
}

// Only the events of the leaderless partition stay Unsent.
func TestLeaderlessPartition(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	p := newProducer(t, cluster.ListenAddrs(), shortRetries)
	fault := cluster.Fault(kfake.Fault{Keys: produceRequests, Topic: fleetTopic, Partitions: []int32{1}, Err: kerr.LeaderNotAvailable, Count: -1})
	outcomes, err := publishBatch(t, p, numbered(100))
	require.NoError(t, err)
	require.Equal(t, 100, count(outcomes, event.Published)+count(outcomes, event.Unsent))
	require.Positive(t, count(outcomes, event.Published))
	require.Positive(t, count(outcomes, event.Unsent))
	fault.Remove()
	require.Len(t, consume(t, cluster.ListenAddrs(), fleetTopic), count(outcomes, event.Published))
}

func TestUnconfigured(t *testing.T) {
	for name, c := range map[string]publish.Config{
		"no server":           {Topic: "t"},
		"unknown compression": {Kafka: settings.Kafka{BootstrapServers: []string{"h:1"}, Compression: "rar"}, Topic: "t"},
		"unknown headers":     {Kafka: settings.Kafka{BootstrapServers: []string{"h:1"}}, Topic: "t", Headers: "Many"},
	} {
		_, err := publish.New(c)
		require.Error(t, err, name)
	}
	// No broker is needed, and nothing is left behind.
	p, err := publish.New(publish.Config{Kafka: settings.Kafka{BootstrapServers: []string{"h:1"}}, Topic: "t", RequestTimeout: time.Second})
	require.NoError(t, err)
	p.Close()
}
