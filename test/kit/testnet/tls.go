package testnet

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// ServerTLS returns a server configuration with a new certificate from ca.
func ServerTLS(t testing.TB, ca *authority.Authority, request authority.Request) *tls.Config {
	t.Helper()
	pair, err := ca.Issue(request)
	require.NoError(t, err)
	certificate, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	require.NoError(t, err)
	return &tls.Config{Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS12}
}

// UntrustedTLS returns, by defect, server configurations that a client must refuse although it
// trusts ca.
func UntrustedTLS(t testing.TB, ca *authority.Authority) map[string]*tls.Config {
	t.Helper()
	otherCA, err := authority.New("other")
	require.NoError(t, err)
	hosts := []string{service.Loopback}
	obsolete := ServerTLS(t, ca, authority.Request{Hosts: hosts})
	obsolete.MinVersion, obsolete.MaxVersion = tls.VersionTLS10, tls.VersionTLS11
	return map[string]*tls.Config{
		"unknown authority":    ServerTLS(t, otherCA, authority.Request{Hosts: hosts}),
		"wrong host":           ServerTLS(t, ca, authority.Request{Hosts: []string{"other.example", "127.0.0.2"}}),
		"expired":              ServerTLS(t, ca, authority.Request{Hosts: hosts, Lifetime: -time.Minute}),
		"not yet valid":        ServerTLS(t, ca, authority.Request{Hosts: hosts, Begin: time.Hour}),
		"obsolete TLS version": obsolete,
	}
}

// PublicCA returns a CA that stands in for the public ones. It replaces the system's roots for the
// rest of the process. The calling test cannot be parallel.
func PublicCA(t testing.TB) *authority.Authority {
	t.Helper()
	t.Setenv("GODEBUG", os.Getenv("GODEBUG")+",x509usefallbackroots=1")
	ca, err := installPublicCA()
	require.NoError(t, err)
	return ca
}

var installPublicCA = sync.OnceValues(func() (*authority.Authority, error) {
	ca, err := authority.New("public")
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca.PEM())
	x509.SetFallbackRoots(roots)
	return ca, nil
})
