package suite

import (
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func TestManagerWaitsForAPIServer(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	server, err := url.Parse(operator.Host)
	require.NoError(t, err)
	address := testnet.UnusedAddress(t)
	f.account = rest.CopyConfig(operator)
	f.account.Host = "https://" + address

	time.AfterFunc(1500*time.Millisecond, func() { testnet.NewProxyAt(t, address, server.Host) })
	f.startOperator()
	f.wait("a status", func(o *v1beta1.OutboxRelay) bool { return o.Status.ObservedGeneration == o.Generation })
}
