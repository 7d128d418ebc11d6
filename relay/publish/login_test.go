package publish_test

import (
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// The same producer works once the real broker is back.
func TestUntrustedBrokerReceivesNoCredentials(t *testing.T) {
	ca := newAuthority(t)
	serverTLS := testnet.ServerTLS(t, ca, authority.Request{Hosts: []string{"127.0.0.1"}})
	broker := newCluster(t, kfake.TLS(serverTLS),
		kfake.EnableSASL(), kfake.Superuser("PLAIN", "relay", password))
	server := testnet.NewFakeServer(t)
	handlers := map[string]func(net.Conn){
		"no TLS": func(conn net.Conn) {
			_, _ = conn.Read(make([]byte, 1))
			_, _ = io.WriteString(conn, "\x00\x00\x00\x04\x00\x00\x00\x00")
			testnet.Discard(conn)
		},
	}
	for name, tlsConfig := range testnet.UntrustedTLS(t, ca) {
		handlers[name] = func(conn net.Conn) { testnet.DiscardTLS(conn, tlsConfig) }
	}
	for name, handler := range handlers {
		t.Run(name, func(t *testing.T) {
			p := newProducer(t, []string{server.Address()}, func(c *publish.Config) {
				c.TLS, c.Authentication = &settings.TLS{CAFile: file(t, ca.PEM())}, plain(t, password)
			})
			server.Handle(handler)
			requireRefused(t, problem.TLSFailed, p.Probe(t.Context()))
			require.NotContains(t, server.Received(), "PLAIN")
			require.NotContains(t, server.Received(), password)
			server.Handle(testnet.Forward(broker.ListenAddrs()[0]))
			requirePublished(t, p, numbered(10))
		})
	}
}

func TestByteOrderMarkIsNotPartOfTheLogin(t *testing.T) {
	cluster := newCluster(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "relay", password))
	requirePublished(t, newProducer(t, cluster.ListenAddrs(), func(c *publish.Config) {
		c.Authentication = &settings.Authentication{
			Type: settings.Plain, UsernameFile: secret(t, "\uFEFFrelay"), PasswordFile: secret(t, "\uFEFF"+password),
		}
	}), numbered(1))
}

// A broker may echo the credentials with any error code.
func TestLoginErrorOmitsBrokerMessage(t *testing.T) {
	ca := newAuthority(t)
	serverTLS := testnet.ServerTLS(t, ca, authority.Request{Hosts: []string{"127.0.0.1"}})
	const policyViolation = 44 // Has another meaning in produce responses.
	for _, code := range []int16{-1, 34, policyViolation, 58} {
		broker := newCluster(t, kfake.TLS(serverTLS),
			kfake.EnableSASL(), kfake.Superuser("PLAIN", "relay", password))
		broker.ControlKey(int16(kmsg.SASLAuthenticate), func(r kmsg.Request) (kmsg.Response, error, bool) {
			broker.KeepControl()
			request := r.(*kmsg.SASLAuthenticateRequest)
			response := request.ResponseKind().(*kmsg.SASLAuthenticateResponse)
			response.ErrorCode, response.ErrorMessage = code, new(string(request.SASLAuthBytes))
			return response, nil, true
		})
		p := newProducer(t, broker.ListenAddrs(), func(c *publish.Config) {
			c.TLS, c.Authentication = &settings.TLS{CAFile: file(t, ca.PEM())}, plain(t, password)
		})
		requireRefused(t, problem.AuthenticationFailed, p.Probe(t.Context()))
	}
}
