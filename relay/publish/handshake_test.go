package publish_test

import (
	"crypto/tls"
	"io"
	"log"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/hack/authority"
	"github.com/relayfleet/relayfleet/relay/publish"
)

func TestCertificateWithoutSubjectAltNameIsExplained(t *testing.T) {
	ca := newAuthority(t)
	pair := issue(t, ca, authority.Request{CommonName: "127.0.0.1"})
	certificate, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	require.NoError(t, err)
	cluster := newCluster(t, kfake.TLS(&tls.Config{Certificates: []tls.Certificate{certificate}}))
	p := newProducer(t, cluster.ListenAddrs(), func(c *publish.Config) { c.TLS = &publish.TLS{CAFile: file(t, ca.PEM())} })
	err = p.Probe(t.Context())
	requireSlots(t, publish.TLSFailed, []string{publish.SlotNoSubjectAltName}, err)
	require.ErrorContains(t, err, "no subject alternative name")
}

func TestUntrustedCertificate(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	require.Equal(t, publish.ClassConfig, publish.Classify(dialTLS(server.Listener.Addr().String())))
}

func dialTLS(address string) error {
	conn, err := tls.Dial("tcp", address, nil)
	if err == nil {
		conn.Close()
	}
	return err
}
