package publish_test

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// The refusal ends the handshake in TLS 1.2, and follows it in TLS 1.3.
func TestRefusedClientCertificateIsNamed(t *testing.T) {
	ca := newAuthority(t)
	own := issue(t, ca, authority.Request{CommonName: "relay", Lifetime: -time.Minute})
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		config := testnet.ServerTLS(t, ca, authority.Request{Hosts: []string{"127.0.0.1"}})
		config.MaxVersion, config.ClientAuth, config.ClientCAs = version, tls.RequireAndVerifyClientCert, x509.NewCertPool()
		config.ClientCAs.AppendCertsFromPEM(ca.PEM())
		server := testnet.NewFakeServer(t)
		server.Handle(func(conn net.Conn) {
			_ = tls.Server(conn, config).Handshake()
			testnet.Discard(conn)
		})
		err := newProducer(t, []string{server.Address()}, func(c *publish.Config) {
			c.TLS = &settings.TLS{CAFile: file(t, ca.PEM()), CertificateFile: file(t, own.Certificate), PrivateKeyFile: file(t, own.Key)}
		}).Probe(t.Context())
		requireDetails(t, problem.TLSFailed, []string{problem.DetailClientCertificateExpired}, err)
		require.ErrorContains(t, err, `the relay's client certificate "CN=relay" from kafka.tls, which expired at`)
	}
}
