package publish_test

import (
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func realWrongPorts(t *testing.T, s *secureCluster) {
	t.Helper()
	plaintext := netip.MustParseAddrPort(s.Addresses()[0])
	controller := netip.AddrPortFrom(plaintext.Addr(), plaintext.Port()+1)
	for detail, test := range map[string]struct {
		server string
		tls    *settings.TLS
		login  *settings.Authentication
		code   problem.Code
		advice string
	}{
		"saslMissing":      {s.servers(passwords)[0], s.trusting(t), nil, problem.Unreachable, "set kafka.authentication"},
		"saslUnexpected":   {plaintext.String(), nil, plain(t, password), problem.AuthenticationFailed, "remove kafka.authentication"},
		"saslMechanism":    {s.servers(scramOnly)[0], nil, plain(t, password), problem.AuthenticationFailed, "kafka.authentication.type"},
		"brokerNeedsTLS":   {s.servers(passwords)[0], nil, nil, problem.TLSFailed, "set kafka.tls"},
		"brokerWithoutTLS": {plaintext.String(), s.trusting(t), nil, problem.TLSFailed, "remove kafka.tls"},
		"controllerPort":   {controller.String(), nil, nil, problem.BrokerFailed, "controller"},
	} {
		t.Run(detail, func(t *testing.T) {
			p := newProducer(t, []string{test.server}, func(c *publish.Config) { c.TLS, c.Authentication = test.tls, test.login })
			err := p.Probe(t.Context())
			requireDetails(t, test.code, []string{detail}, err)
			require.ErrorContains(t, err, test.advice)
		})
	}
}

// The proxy advertises itself for both brokers, and leads to the first.
func TestAddressThatLeadsToAnotherBrokerIsNamed(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t, kfake.NumBrokers(2), kfake.SeedTopics(1, "single"))
	require.NoError(t, cluster.MoveTopicPartition("single", 0, 1))
	address := testnet.NewKafkaProxy(t, cluster.ListenAddrs()[0]).Address()
	p := newProducer(t, []string{address}, to("single"), func(c *publish.Config) { c.RetryFor = time.Nanosecond })
	_, err := publishBatch(t, p, numbered(1))
	requireDetails(t, problem.BrokerFailed, []string{"notLeader"}, err)
	require.ErrorContains(t, err, "broker 1 (advertised as "+address+" by "+address+")")
	require.ErrorContains(t, err, "several brokers advertise that address")
}
