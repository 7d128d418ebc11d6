package publish_test

import (
	"crypto/tls"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// Each handshake takes four times the timeout, and two in a row outlast an ordinary probe.
func TestSlowHandshakesConnectLate(t *testing.T) {
	t.Parallel()
	ca := newAuthority(t)
	serverTLS := testnet.ServerTLS(t, ca, authority.Request{Hosts: []string{"127.0.0.1"}})
	slowTLS := &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		time.Sleep(1600 * time.Millisecond)
		return serverTLS, nil
	}}
	p := newProducer(t, newCluster(t, kfake.TLS(slowTLS)).ListenAddrs(), func(c *publish.Config) {
		c.TLS, c.RequestTimeout = &settings.TLS{CAFile: file(t, ca.PEM())}, 400*time.Millisecond
	})
	require.Eventually(t, func() bool { return p.Probe(t.Context()) == nil }, timeout, 500*time.Millisecond)
	requirePublished(t, p, numbered(10))
}
