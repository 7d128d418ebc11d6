package publish_test

import (
	"crypto/tls"
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/hack/authority"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/test/impostor"
)

// The same producer works once the real broker is back.
func TestUntrustedBrokerReceivesNoCredentials(t *testing.T) {
	ca := newAuthority(t)
	pair := issue(t, ca, authority.Request{Hosts: []string{"127.0.0.1"}})
	own, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	require.NoError(t, err)
	broker := newCluster(t, kfake.TLS(&tls.Config{Certificates: []tls.Certificate{own}, MinVersion: tls.VersionTLS12}),
		kfake.EnableSASL(), kfake.Superuser("PLAIN", "relay", password))
	way := impostor.New(t)
	handlers := map[string]func(net.Conn){
		"no TLS": func(conn net.Conn) {
			_, _ = conn.Read(make([]byte, 1))
			_, _ = io.WriteString(conn, "\x00\x00\x00\x04\x00\x00\x00\x00")
			impostor.Listen(conn)
		},
	}
	for name, settings := range impostor.Unacceptable(t, ca) {
		handlers[name] = func(conn net.Conn) { impostor.Encrypt(conn, settings) }
	}
	for name, response := range handlers {
		t.Run(name, func(t *testing.T) {
			p := newProducer(t, []string{way.Address()}, func(c *publish.Config) {
				c.TLS, c.Authentication = &publish.TLS{CAFile: file(t, ca.PEM())}, plain(t, password)
			})
			way.Answer(response)
			requireRefused(t, publish.TLSFailed, p.Probe(t.Context()))
			require.NotContains(t, way.Heard(), "PLAIN")
			require.NotContains(t, way.Heard(), password)
			way.Answer(impostor.Forward(broker.ListenAddrs()[0]))
			requirePublished(t, p, numbered(10))
		})
	}
}

// A broker may echo the credentials with any error code.
func TestLoginErrorOmitsBrokerMessage(t *testing.T) {
	ca := newAuthority(t)
	pair := issue(t, ca, authority.Request{Hosts: []string{"127.0.0.1"}})
	own, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	require.NoError(t, err)
	const policyViolation = 44 // Has another meaning in produce responses.
	for _, code := range []int16{-1, 34, policyViolation, 58} {
		broker := newCluster(t, kfake.TLS(&tls.Config{Certificates: []tls.Certificate{own}, MinVersion: tls.VersionTLS12}),
			kfake.EnableSASL(), kfake.Superuser("PLAIN", "relay", password))
		broker.ControlKey(int16(kmsg.SASLAuthenticate), func(r kmsg.Request) (kmsg.Response, error, bool) {
			broker.KeepControl()
			request := r.(*kmsg.SASLAuthenticateRequest)
			response := request.ResponseKind().(*kmsg.SASLAuthenticateResponse)
			response.ErrorCode, response.ErrorMessage = code, new(string(request.SASLAuthBytes))
			return response, nil, true
		})
		p := newProducer(t, broker.ListenAddrs(), func(c *publish.Config) {
			c.TLS, c.Authentication = &publish.TLS{CAFile: file(t, ca.PEM())}, plain(t, password)
		})
		requireRefused(t, publish.AuthenticationFailed, p.Probe(t.Context()))
	}
}
