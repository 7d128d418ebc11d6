package publish_test

import (
	"crypto/tls"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func TestCertificateWithoutSubjectAltNameIsExplained(t *testing.T) {
	ca := newAuthority(t)
	serverTLS := testnet.ServerTLS(t, ca, authority.Request{CommonName: "127.0.0.1"})
	cluster := newCluster(t, kfake.TLS(serverTLS))
	p := newProducer(t, cluster.ListenAddrs(), func(c *publish.Config) { c.TLS = &settings.TLS{CAFile: file(t, ca.PEM())} })
	err := p.Probe(t.Context())
	requireDetails(t, problem.TLSFailed, []string{problem.DetailNoSubjectAltName}, err)
	require.ErrorContains(t, err, "no subject alternative name")
}

func TestUntrustedCertificate(t *testing.T) {
	server := testnet.NewTokenEndpoint(t, nil)
	require.Equal(t, wire.ClassConfig, wire.Classify(dialTLS(server.Listener.Addr().String())).Class)
}

func dialTLS(address string) error {
	conn, err := tls.Dial("tcp", address, nil)
	if err == nil {
		conn.Close()
	}
	return err
}
