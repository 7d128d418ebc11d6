package publish_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// brokerGuideExamples publishes with the settings of docs/guides/brokers.md. It replaces only the
// brokers' addresses and the directory of the files.
func brokerGuideExamples(t *testing.T, s *secureCluster) {
	t.Helper()
	blocks, err := docs.NamedBlocks("../..")
	require.NoError(t, err)
	withoutKafka, _, found := strings.Cut(blocks["standalone/settings"].Code, "kafka:")
	require.True(t, found)
	dir, client := t.TempDir(), issue(t, s.clients, authority.Request{CommonName: "orders"})
	for name, content := range map[string]string{
		"kafka-ca.crt": string(s.ca.PEM()), "kafka-password": password + "\n",
		"kafka-client.crt": string(client.Certificate), "kafka-client.key": string(client.Key),
	} {
		rewrite(t, filepath.Join(dir, name), content)
	}
	for example, listener := range map[string]string{"scram": passwords, "private-ca": tlsOnly, "certificate": mutual} {
		t.Run(example, func(t *testing.T) {
			if example == "scram" {
				s.NeedScram(t)
				require.NoError(t, s.Admin().SetScramUser("SCRAM-SHA-512", "orders", password))
			}
			block := strings.ReplaceAll(blocks["brokers/"+example+"-settings"].Code, "/etc/relay", dir)
			parsed, err := settings.Parse([]byte(withoutKafka + block))
			require.NoError(t, err)
			parsed.Kafka.BootstrapServers = s.servers(listener)

			topic := "guide." + example
			createTopic(t, s.Cluster, admin.Topic{Name: topic, Partitions: 3})
			p := newProducer(t, nil, to(topic), func(c *publish.Config) { c.Kafka = parsed.Kafka })
			require.NoError(t, p.Probe(t.Context()))
			requirePublished(t, p, numbered(10))
			require.Len(t, consume(t, s.Addresses(), topic), 10)
		})
	}
}
