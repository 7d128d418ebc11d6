package wire

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func startFake(t *testing.T, options ...kfake.Opt) *kfake.Cluster {
	t.Helper()
	cluster, err := kfake.NewCluster(append(options, kfake.NumBrokers(1))...)
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	return cluster
}

// answering returns the address of a server that sends text and hangs up.
func answering(t *testing.T, text string) string {
	t.Helper()
	server := testnet.NewFakeServer(t)
	server.Handle(func(conn net.Conn) {
		_, _ = conn.Read(make([]byte, 1<<16))
		_, _ = io.WriteString(conn, text)
	})
	return server.Address()
}

func fileWith(t *testing.T, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, content, 0o600))
	return path
}

// configOf resolves every name to the loopback address, except "unknown".
func configOf(server string, tlsConfig *settings.TLS, login *settings.Authentication) Config {
	return Config{
		Kafka:    settings.Kafka{BootstrapServers: []string{server}, TLS: tlsConfig, Authentication: login},
		ClientID: "test", RequestTimeout: time.Minute, Cluster: new(Cluster), Log: slog.New(slog.DiscardHandler),
		lookUp: func(_ context.Context, host string) ([]string, error) {
			if host == "unknown" {
				return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
			}
			return []string{"127.0.0.1"}, nil
		},
	}
}

// tryBrokers asks a bootstrap server, and then a broker that it advertises.
func tryBrokers(t *testing.T, c Config, credentials *Credentials) *problem.Problem {
	t.Helper()
	connector, err := NewConnector(c, credentials)
	require.NoError(t, err)
	defer connector.Close()
	client, err := connector.Open(t.Context(), event.NewDeadline(time.Now().Add(time.Minute)))
	if err == nil {
		defer client.Close()
		_, err = client.ClusterID(t.Context())
	}
	if err == nil {
		return nil
	}
	return ProblemOf("probe", err)
}

// advertising returns the address of a server that names one broker, at another address.
func advertising(t *testing.T, address string) string {
	t.Helper()
	host, port, _ := net.SplitHostPort(address)
	number, err := net.DefaultResolver.LookupPort(t.Context(), "tcp", port)
	require.NoError(t, err)
	cluster := startFake(t)
	cluster.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		response := r.ResponseKind().(*kmsg.MetadataResponse)
		response.Brokers = []kmsg.MetadataResponseBroker{{NodeID: 7, Host: host, Port: int32(number)}}
		return response, nil, true
	})
	return cluster.ListenAddrs()[0]
}

func TestFailedStepIsNamed(t *testing.T) {
	ca, err := authority.New("tests")
	require.NoError(t, err)
	secured := func(r authority.Request) string {
		return startFake(t, kfake.TLS(testnet.ServerTLS(t, ca, r))).ListenAddrs()[0]
	}
	trusting, loopback := &settings.TLS{CAFile: fileWith(t, ca.PEM())}, []string{"127.0.0.1"}
	withSASL := startFake(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "relay", "another")).ListenAddrs()[0]
	login := &settings.Authentication{Type: settings.Plain, Username: "relay", PasswordFile: fileWith(t, []byte(secretWord))}
	controller := startFake(t)
	controller.ControlKey(kmsg.ApiVersions.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		controller.KeepControl()
		response := r.ResponseKind().(*kmsg.ApiVersionsResponse)
		response.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: kmsg.Vote.Int16()}}
		return response, nil, true
	})
	expired := secured(authority.Request{Hosts: loopback, Lifetime: -time.Minute})
	seed := advertising(t, "unknown:9092")
	for _, test := range []struct {
		config       Config
		code         problem.Code
		detail, text string
	}{
		{configOf("unknown:9092", nil, nil), problem.Unreachable, "brokerDNS", "no such host; DNS .* kafka.bootstrapServers"},
		{configOf(testnet.UnusedAddress(t), nil, nil), problem.Unreachable, "brokerTCP", "refused; no TCP .* kafka.bootstrapServers"},
		{configOf(answering(t, ""), nil, nil), problem.Unreachable, "brokerSilent", "first Kafka request: .* kafka.tls"},
		{configOf(answering(t, "HTTP/1.1 400"), nil, nil), problem.Unreachable, "notKafka", "in HTTP; .* kafka.bootstrapServers"},
		{configOf(answering(t, "E\x00\x00\x00\x8bSFATAL"), nil, nil), problem.Unreachable, "notKafka", "like PostgreSQL; "},
		{configOf(answering(t, "\x15\x03\x03\x00\x02\x02\x50"), nil, nil), problem.TLSFailed, "brokerNeedsTLS", "set kafka.tls"},
		{configOf(answering(t, ""), trusting, nil), problem.TLSFailed, "brokerWithoutTLS", "TLS handshake: .* may not use TLS"},
		{configOf(answering(t, "HTTP/1.1 400"), trusting, nil), problem.TLSFailed, "brokerWithoutTLS", "does not use TLS"},
		{configOf(secured(authority.Request{Hosts: loopback}), &settings.TLS{}, nil), problem.TLSFailed, "brokerCA", "kafka.tls.caFile"},
		{configOf(secured(authority.Request{Hosts: []string{"other"}}), trusting, nil), problem.TLSFailed, "brokerName", "VerifyCA"},
		{configOf(expired, trusting, nil), problem.TLSFailed, "brokerExpired", "renew"},
		{configOf(withSASL, nil, nil), problem.Unreachable, "saslMissing", "request metadata .* set kafka.authentication"},
		{configOf(withSASL, nil, login), problem.Unreachable, "saslUnanswered", "SASL login: .* kafka.authentication"},
		{configOf(controller.ListenAddrs()[0], nil, nil), problem.BrokerFailed, "controllerPort", "no metadata; a KRaft controller"},
		{configOf(seed, nil, nil), problem.Unreachable, "advertised", `broker 7 \(advertised as unknown:9092 by ` + seed},
		{configOf(seed, nil, nil), problem.Unreachable, "advertised", "no such host; DNS does not know .* advertised.listeners"},
		{configOf(advertising(t, answering(t, "HTTP/1.1 400")), nil, nil), problem.Unreachable, "advertised", "advertised.listeners"},
	} {
		t.Run(test.detail, func(t *testing.T) {
			found := tryBrokers(t, test.config, NewCredentials(test.config))
			require.NotNil(t, found)
			t.Log(found)
			require.Equal(t, test.code, found.Code)
			require.Equal(t, []string{test.detail}, found.Details)
			require.Regexp(t, test.text, found.Error())
			require.NotRegexp(t, "available brokers|EOF|\n|"+secretWord, found.Error())
			isForDetail := func(v problem.Variant) bool { return v.Detail == test.detail }
			require.True(t, slices.ContainsFunc(problem.Broker.Row(found.Code).Variants, isForDetail), "the status says it too")
		})
	}
}

func TestVerifyCAChecksTheHostUnlessTheCAIsTheUsers(t *testing.T) {
	ca := testnet.PublicCA(t)
	try := func(caFile string, hosts ...string) *problem.Problem {
		cluster := startFake(t, kfake.TLS(testnet.ServerTLS(t, ca, authority.Request{Hosts: hosts})))
		c := configOf(cluster.ListenAddrs()[0], &settings.TLS{Mode: settings.TLSVerifyCA, CAFile: caFile}, nil)
		return tryBrokers(t, c, NewCredentials(c))
	}
	require.Nil(t, try("", "127.0.0.1"))
	for advice, hosts := range map[string][]string{"use a name": {"other.example"}, "reissue it with one": nil} {
		found := try("", hosts...)
		require.NotNil(t, found)
		require.Equal(t, problem.TLSFailed, found.Code)
		require.Regexp(t, advice+".* your own CA in kafka.tls.caFile", found.Error())
		require.Nil(t, try(fileWith(t, ca.PEM()), hosts...))
	}
}

func TestFailureAfterASuccessIsAnOutage(t *testing.T) {
	ca, err := authority.New("tests")
	require.NoError(t, err)
	serverTLS := testnet.ServerTLS(t, ca, authority.Request{Hosts: []string{"127.0.0.1"}})
	upstream := startFake(t, kfake.TLS(serverTLS))
	withSASL := startFake(t, kfake.TLS(serverTLS), kfake.EnableSASL(), kfake.Superuser("PLAIN", "relay", "another"))
	server := testnet.NewFakeServer(t)
	server.Handle(testnet.Forward(upstream.ListenAddrs()[0]))
	c := configOf(server.Address(), &settings.TLS{CAFile: fileWith(t, ca.PEM())}, nil)
	credentials := NewCredentials(c)
	require.Nil(t, tryBrokers(t, c, credentials))
	upstream.Close()
	for step, hangUp := range map[string]func(net.Conn){
		"TLS handshake":    func(net.Conn) {},
		"first request":    func(conn net.Conn) { _, _ = tls.Server(conn, serverTLS).Read(make([]byte, 1<<10)) },
		"request metadata": testnet.Forward(withSASL.ListenAddrs()[0]),
	} {
		server.Handle(hangUp)
		found := tryBrokers(t, c, credentials)
		require.NotNil(t, found, step)
		require.Equal(t, problem.Unreachable, found.Code, "%v", found)
		require.Empty(t, found.Details, step)
		require.NotRegexp(t, `kafka\.|certificate|available brokers`, found.Error())
	}
}

func TestAdvertisedAddressThatHasWorkedIsNotBlamed(t *testing.T) {
	broker := testnet.NewFakeServer(t)
	broker.Handle(testnet.Forward(startFake(t).ListenAddrs()[0]))
	c := configOf(advertising(t, broker.Address()), nil, nil)
	require.Nil(t, tryBrokers(t, c, NewCredentials(c)))
	broker.Handle(func(net.Conn) {})
	found := tryBrokers(t, c, NewCredentials(c))
	require.NotNil(t, found)
	require.ErrorContains(t, found, "advertised as "+broker.Address())
	require.NotContains(t, found.Error(), "advertised.listeners")
	require.Empty(t, found.Details)
}

func TestSaramaIsNeverOutOfBrokers(t *testing.T) {
	for _, err := range []error{sarama.ErrOutOfBrokers, sarama.Wrap(sarama.ErrOutOfBrokers), sarama.Wrap(sarama.ErrOutOfBrokers, io.EOF)} {
		require.NotContains(t, ProblemOf("probe", err).Error(), "available brokers")
	}
}
