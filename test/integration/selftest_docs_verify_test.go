//go:build verify

//verify:check exactly_once/selftest

package integration

import (
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func TestSelftestOfTheGuide(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: l.topic, Partitions: 12, Replicas: 1}))
	script := strings.NewReplacer("relayfleet-selftest", l.topic, "relayfleet ", "exec "+binary+" ").
		Replace(guideBlock(t, "selftest/run"))
	run := l.start([]string{"DATABASE_URL=" + l.url, "BROKERS=" + broker.Addresses()[0]}, "bash", "-ec", script)
	select {
	case <-run.ended:
	case <-time.After(4 * soon):
	}
	run.requireExit(0)
	t.Log(run.log())
	// On a busy machine relays poll for most batches, so that notifications slow no commit.
	output := strings.Replace(guideBlock(t, "selftest/run-output"), "are woken", "...", 1)
	require.Regexp(t, docs.Block{Code: output}.OutputPattern(), run.log())
	require.Regexp(t, `: [1-9]\d+ of \d+ batches followed`, run.log())
}

func TestSelftestRunsBesideItsFleet(t *testing.T) {
	t.Parallel()
	f := newTestedFleet(t)
	f.useLongLease()
	f.connectThroughPooler("session")
	f.logInWith(secretPrefix + "Right")
	f.Settings.WakeUp.Mode = settings.WakeUpPoll
	f.consume()
	running := f.start()
	running.awaitRunning()
	stop := f.produceSteadily(20)
	f.startSelftest("--kills=1").requireExit(0, "Passed: ", "relays poll: 0 of ")
	stop()
	require.Empty(t, f.requireDelivered().Duplicates)
	require.NotContains(t, running.log(), "fleet waits")
	require.True(t, f.becomesTrue("SELECT count(*) = 1 AND min(topic) = '"+f.Name+"' FROM relayfleet.relayfleet_destination", soon))
	require.True(t, f.becomesTrue("SELECT bool_and(outbox = 'outbox'::regclass) FROM relayfleet.relayfleet_journal", 0))
}

func TestSelftestLogsInToClouds(t *testing.T) {
	t.Parallel()
	passes := func(f *testedFleet, cloud interface{ Secrets() []string }) {
		// The owner verifies the server with the fleet's CA, which is that of the cloud's front.
		f.write("both.crt", string(trusted.PEM())+read(f.t, database.CAFile()))
		f.Settings.Database.TLS.CAFile = "both.crt"
		run := f.startSelftest("--kills=2")
		<-run.ended
		f.secrets = append(f.secrets, cloud.Secrets()...)
		run.requireExit(0, "after 2 kills")
	}
	t.Run("AWS", func(t *testing.T) {
		t.Parallel()
		f, aws := newTestedFleet(t), testnet.NewAWS(t, time.Hour)
		f.useIAM(aws)
		f.useIRSA(aws)
		passes(f, aws)
	})
	forEachCloud(t, func(t *testing.T, provider string) {
		t.Helper()
		f := newTestedFleet(t)
		passes(f, f.useCloud(provider, time.Hour).cloud)
	})
}

func TestSelftestNamesTheRightsThatKafkaDenies(t *testing.T) {
	t.Parallel()
	needServers(t)
	cluster := kafka.StartForTest(t, kafka.Options{Settings: map[string]string{
		"auto.create.topics.enable":      "true",
		"authorizer.class.name":          "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"allow.everyone.if.no.acl.found": "true",
	}})
	f := newTestedFleet(t)
	f.Settings.Kafka.BootstrapServers = cluster.Addresses()
	for right, operation := range map[string]sarama.AclOperation{
		"Read": sarama.AclOperationRead, "Write": sarama.AclOperationWrite, "Describe": sarama.AclOperationDescribe,
	} {
		require.NoError(t, cluster.Admin().CreateTopic(t.Context(), admin.Topic{Name: right, Partitions: 1, Replicas: 1}))
		require.NoError(t, cluster.Admin().Forbid("ANONYMOUS", right, operation))
	}
	// The broker applies its log in order, so it knows the ACLs once it knows a later topic.
	require.NoError(t, cluster.Admin().CreateTopic(t.Context(), admin.Topic{Name: "later", Partitions: 1, Replicas: 1}))
	for _, right := range []string{"Read", "Write", "Describe"} {
		run := f.startSelftest("--scratch-topic", right, "--owner-uri-file=").requireExit(1, "lacks "+right+" on topic", "lacks CREATE on database")
		require.NotContains(t, run.stderr.String(), "creating")
	}
	f.startSelftest("--scratch-topic=absent").requireExit(1, "does not exist")
	_, err := cluster.Admin().TopicID("absent")
	require.Error(t, err)
}
