package publish_test

import (
	"cmp"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
)

const inSyncSetting = "min.insync.replicas"

// replication is a topic's replication factor and its min.insync.replicas.
type replication struct{ replicas, inSync int }

// topicRules makes a fake cluster answer CreateTopics as a Kafka with other defaults or a policy.
type topicRules struct {
	defaults replication
	// isHidden keeps the defaults from the client, as Kafka does without DescribeConfigs.
	isHidden bool
	// forbids is the policy. It sees an inSync of 0 if the request does not have the setting.
	forbids func(replication) bool
	// hasLaxDryRuns applies the number of brokers and the policy only to real requests, and wantsOdd
	// refuses an even number of replicas in all. Together they imitate Redpanda.
	hasLaxDryRuns, wantsOdd bool
}

// enforce returns a channel with the topic of each request that is no dry run. It includes refused
// ones, whose settings Kafka 3.3 would keep.
func (rules topicRules) enforce(cluster *kfake.Cluster, brokers int) <-chan replication {
	created := make(chan replication, 10)
	defaults := cmp.Or(rules.defaults, replication{1, 1})
	cluster.ControlKey(kmsg.CreateTopics.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		request := r.(*kmsg.CreateTopicsRequest)
		topic := request.Topics[0]
		asked := replication{replicas: cmp.Or(max(0, int(topic.ReplicationFactor)), defaults.replicas)}
		for _, setting := range topic.Configs {
			asked.inSync, _ = strconv.Atoi(*setting.Value)
		}
		if !request.ValidateOnly {
			created <- replication{asked.replicas, cmp.Or(asked.inSync, defaults.inSync)}
		}
		result := kmsg.NewCreateTopicsResponseTopic()
		result.Topic = topic.Topic
		isChecked := !request.ValidateOnly || !rules.hasLaxDryRuns
		switch {
		case isChecked && asked.replicas > brokers, rules.wantsOdd && asked.replicas%2 == 0:
			result.ErrorCode = kerr.InvalidReplicationFactor.Code
		case isChecked && rules.forbids != nil && rules.forbids(asked):
			result.ErrorCode, result.ErrorMessage = kerr.PolicyViolation.Code, new(fmt.Sprintf("the policy forbids %v", asked))
		case !request.ValidateOnly:
			return nil, nil, false
		case !rules.isHidden:
			result.ReplicationFactor = int16(asked.replicas)
			result.Configs = []kmsg.CreateTopicsResponseTopicConfig{{Name: inSyncSetting, Value: new(strconv.Itoa(defaults.inSync))}}
		}
		response := request.ResponseKind().(*kmsg.CreateTopicsResponse)
		response.Topics = append(response.Topics, result)
		return response, nil, true
	})
	return created
}

func TestReplicasOfANewTopic(t *testing.T) {
	t.Parallel()
	anySetting := func(r replication) bool { return r.inSync > 0 }
	allBut := func(replicas int) func(replication) bool {
		return func(r replication) bool { return r.replicas != replicas }
	}
	for name, test := range map[string]struct {
		brokers int
		asked   int16
		rules   topicRules
		want    replication
		refusal error
	}{
		"one broker":             {brokers: 1, want: replication{1, 1}},
		"two brokers":            {brokers: 2, want: replication{2, 1}},
		"five brokers":           {brokers: 5, want: replication{3, 2}},
		"hidden defaults":        {brokers: 5, rules: topicRules{isHidden: true}, want: replication{3, 2}},
		"higher defaults":        {brokers: 5, rules: topicRules{defaults: replication{5, 3}}, want: replication{5, 3}},
		"a default of three":     {brokers: 3, rules: topicRules{defaults: replication{3, 1}}, want: replication{3, 2}},
		"the user's four":        {brokers: 5, asked: 4, want: replication{4, 2}},
		"the user's two":         {brokers: 5, asked: 2, rules: topicRules{defaults: replication{5, 3}}, want: replication{2, 2}},
		"the user's one":         {brokers: 3, asked: 1, rules: topicRules{defaults: replication{3, 2}, isHidden: true}, want: replication{1, 1}},
		"no settings allowed":    {brokers: 3, rules: topicRules{forbids: anySetting}, want: replication{3, 1}},
		"only one allowed":       {brokers: 3, rules: topicRules{forbids: allBut(1)}, want: replication{1, 1}},
		"at most two allowed":    {brokers: 3, rules: topicRules{forbids: func(r replication) bool { return r.replicas > 2 }}, want: replication{2, 1}},
		"the default is refused": {brokers: 3, rules: topicRules{forbids: allBut(3)}, want: replication{3, 2}},
		"only the hidden default allowed": {
			brokers: 5, rules: topicRules{defaults: replication{4, 2}, isHidden: true, forbids: allBut(4)}, want: replication{4, 2},
		},
		"too few brokers for the default": {
			brokers: 2, rules: topicRules{defaults: replication{3, 2}, isHidden: true}, refusal: sarama.ErrInvalidReplicationFactor,
		},
		"too few brokers for the user": {brokers: 2, asked: 3, refusal: sarama.ErrInvalidReplicationFactor},
		"the user's choice is refused": {brokers: 3, asked: 3, rules: topicRules{forbids: allBut(1)}, refusal: sarama.ErrPolicyViolation},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := newCluster(t, kfake.NumBrokers(test.brokers))
			created := test.rules.enforce(cluster, test.brokers)
			creation, err := newProducer(t, cluster.ListenAddrs(), to("new")).EnsureTopic(t.Context(), publish.NewTopic{ReplicationFactor: test.asked})
			require.ErrorIs(t, err, test.refusal)
			if test.refusal != nil {
				require.True(t, publish.IsCreationRefused(err))
				require.Empty(t, created)
				return
			}
			require.True(t, creation.IsNew)
			require.Len(t, created, 1)
			require.Equal(t, test.want, <-created)
		})
	}
}

func TestRealRequestRefusesWhatTheDryRunHasAccepted(t *testing.T) {
	t.Parallel()
	redpanda := topicRules{hasLaxDryRuns: true, wantsOdd: true}
	for name, test := range map[string]struct {
		brokers int
		asked   int16
		rules   topicRules
		// requests are the real ones, in order.
		requests []replication
		refusal  error
	}{
		"one Redpanda broker":  {brokers: 1, rules: redpanda, requests: []replication{{3, 2}, {1, 1}}},
		"two Redpanda brokers": {brokers: 2, rules: redpanda, requests: []replication{{3, 2}, {1, 1}}},
		"two replicas fit":     {brokers: 2, rules: topicRules{hasLaxDryRuns: true}, requests: []replication{{3, 2}, {2, 1}}},
		"no settings allowed": {
			brokers: 3, rules: topicRules{hasLaxDryRuns: true, forbids: func(r replication) bool { return r.inSync > 0 }},
			requests: []replication{{3, 2}, {3, 1}},
		},
		"the user's choice stays": {
			brokers: 1, asked: 3, rules: redpanda, requests: []replication{{3, 2}}, refusal: sarama.ErrInvalidReplicationFactor,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := newCluster(t, kfake.NumBrokers(test.brokers))
			requests := test.rules.enforce(cluster, test.brokers)
			creation, err := newProducer(t, cluster.ListenAddrs(), to("new")).EnsureTopic(t.Context(), publish.NewTopic{ReplicationFactor: test.asked})
			require.ErrorIs(t, err, test.refusal)
			require.Equal(t, test.refusal == nil, creation.IsNew)
			require.Len(t, requests, len(test.requests))
			for _, want := range test.requests {
				require.Equal(t, want, <-requests)
			}
		})
	}
}

func TestRefusalOfEveryAttemptShowsTheFirstAnswerToo(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.NumBrokers(3))
	topicRules{forbids: func(replication) bool { return true }}.enforce(cluster, 3)
	_, err := newProducer(t, cluster.ListenAddrs(), to("new")).EnsureTopic(t.Context(), publish.NewTopic{})
	require.True(t, publish.IsCreationRefused(err))
	require.Regexp(t, `forbids \{1 0\}.*first attempt, with replication factor 3 and min.insync.replicas=2, .*forbids \{3 2\}`, err.Error())
}

func TestNewTopicOnRealKafka(t *testing.T) {
	t.Run("three brokers", func(t *testing.T) {
		// With this default, the topic's value shows whether we chose it or the brokers did.
		cluster := startWithACLs(t, 3, "3")
		requireNewTopic(t, cluster, "hidden", 0, replication{3, 2})
		requireNewTopic(t, cluster, "shown", 0, replication{3, 3}, "DescribeConfigs")
		requireNewTopic(t, cluster, "single", 1, replication{1, 1})

		require.NoError(t, cluster.StopBroker(t.Context(), 2))
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			client, err := sarama.NewClient(cluster.Addresses()[:1], cluster.Admin().Config())
			require.NoError(c, err)
			defer client.Close()
			require.Len(c, client.Brokers(), 2)
		}, time.Minute, 200*time.Millisecond)
		layout := requireNewTopic(t, cluster, "degraded", 0, replication{3, 2})
		require.Equal(t, wire.Layout{Partitions: 3, Replicas: 3, InSync: 2, Brokers: 2}, layout)
	})
	for _, brokers := range effort.Pick(nil, []int{1, 2}) {
		t.Run(fmt.Sprint("cluster of ", brokers), func(t *testing.T) {
			cluster := startWithACLs(t, brokers, "1")
			requireNewTopic(t, cluster, "hidden", 0, replication{brokers, 1})
			requireNewTopic(t, cluster, "shown", 0, replication{brokers, 1}, "DescribeConfigs")
		})
	}
}

func startWithACLs(t *testing.T, brokers int, inSync string) *kafka.Cluster {
	t.Helper()
	return kafka.StartForTest(t, kafka.Options{
		Count:     brokers,
		Listeners: []kafka.Listener{{Name: "LOGIN", Mechanisms: []string{"PLAIN"}, Users: map[string]string{"relay": password}}},
		Settings: map[string]string{
			"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users":           "User:ANONYMOUS",
			inSyncSetting:           inSync,
		},
	})
}

// requireNewTopic creates a topic with the three rights from the manual, and publishes to it.
func requireNewTopic(t *testing.T, c *kafka.Cluster, topic string, asked int16, want replication, moreRights ...string) wire.Layout {
	t.Helper()
	p := newProducer(t, c.ListenerAddresses("LOGIN"), to(topic), func(c *publish.Config) { c.Authentication = plain(t, password) })
	// The controller and the brokers learn of the rights one after the other.
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		require.NoError(collect, c.Admin().Allow("relay", "topic", topic, append(moreRights, "Create", "Describe", "Write")))
		_, err := p.EnsureTopic(t.Context(), publish.NewTopic{Partitions: 3, ReplicationFactor: asked})
		require.NoError(collect, err)
	}, time.Minute, 200*time.Millisecond)
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		isUnused, err := p.IsTopicUnused(t.Context())
		require.NoError(collect, err)
		require.True(collect, isUnused)
	}, time.Minute, 200*time.Millisecond)
	requirePublished(t, p, numbered(10))
	isUnused, err := p.IsTopicUnused(t.Context())
	require.NoError(t, err)
	require.False(t, isUnused)

	creation, err := p.EnsureTopic(t.Context(), publish.NewTopic{ReplicationFactor: 2})
	require.NoError(t, err)
	require.False(t, creation.IsNew)

	layout, err := p.TopicLayout(t.Context())
	require.NoError(t, err)
	got := replication{replicas: layout.Replicas}
	client, err := sarama.NewClusterAdmin(c.Addresses()[:1], c.Admin().Config())
	require.NoError(t, err)
	defer client.Close()
	setting := &sarama.ConfigResource{Type: sarama.TopicResource, Name: topic, ConfigNames: []string{inSyncSetting}}
	results, err := client.DescribeConfigs([]*sarama.ConfigResource{setting}, sarama.DescribeConfigsOptions{})
	require.NoError(t, err)
	require.NotEmpty(t, results[0].Configs, results[0].ErrorMsg)
	got.inSync, _ = strconv.Atoi(results[0].Configs[0].Value)
	require.Equal(t, want, got, topic)
	return layout
}
