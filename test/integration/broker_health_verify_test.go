//go:build verify

//verify:check publishing/relays

package integration

import (
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// untilNextHealthCheck is longer than the interval at which a relay checks the broker.
const untilNextHealthCheck = 18 * time.Second

func TestAuthorizerDeniesAHealthyFleetNothing(t *testing.T) {
	f := newProtectedFleet(t)
	t.Setenv("JDK_JAVA_OPTIONS", "-Dlog4j2.level=INFO") // Kafka logs denials at that level.
	const password = secretPrefix + "Scram"
	cluster := kafka.StartForTest(t, kafka.Options{
		Listeners: []kafka.Listener{{Name: "LOGIN", Mechanisms: []string{sarama.SASLTypeSCRAMSHA512}}},
		Settings: map[string]string{
			"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users":           "User:ANONYMOUS",
		},
	})
	require.NoError(t, cluster.Admin().SetScramUser(sarama.SASLTypeSCRAMSHA512, "relay", password))
	// The broker applies its log in order, so it knows the ACLs once it knows the topic.
	require.NoError(t, cluster.Admin().Allow("relay", "topic", f.Name, []string{"Describe", "Write"}))
	require.NoError(t, cluster.Admin().CreateTopic(t.Context(), admin.Topic{Name: f.Name, Partitions: 3, Replicas: 1}))
	denials := func() []string {
		return regexp.MustCompile(`.* is Denied .*`).FindAllString(read(t, cluster.LogFile(0)), -1)
	}

	f.write("password", password)
	f.Settings.Delivery = settings.ExactlyOnce
	f.Settings.Kafka = settings.Kafka{
		BootstrapServers: cluster.ListenerAddresses("LOGIN"),
		Authentication:   &settings.Authentication{Type: settings.ScramSHA512, Username: "relay", PasswordFile: filepath.Join(f.Dir, "password")},
	}
	f.applySchema()
	f.consumeFrom(cluster.Admin())
	f.start().awaitRunning()
	f.start().awaitRunning()
	stop := f.produceSteadily(20)
	time.Sleep(untilNextHealthCheck)
	stop()
	f.requireDelivered()
	require.Empty(t, denials())

	f.Settings.Topic = "forbidden"
	f.start()
	require.Eventually(t, func() bool { return len(denials()) > 0 }, soon, often, "the log would show a denial")
}

func TestRelayStartsBesideAVerySlowBroker(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	proxy := testnet.NewKafkaProxy(t, broker.Addresses()[0])
	proxy.OnRequest(func(string, string) { time.Sleep(1500 * time.Millisecond) })
	f.Settings.Kafka.BootstrapServers = []string{proxy.Address()}
	f.SetLease(30 * time.Second)
	f.produce(1)
	f.start()
	require.True(t, f.becomesTrue("SELECT count(*) = 0 FROM outbox WHERE sent_at IS NULL", 70*time.Second))
}
