package controllers

import (
	"io"
	"net"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
)

func TestManagerWaitsForAPIServer(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	server, err := url.Parse(operator.Host)
	require.NoError(t, err)
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	address := closed.Addr().String()
	require.NoError(t, closed.Close())
	f.account = rest.CopyConfig(operator)
	f.account.Host = "https://" + address

	time.AfterFunc(1500*time.Millisecond, func() { forward(t, address, server.Host) })
	f.startOperator()
	f.wait("a status", func(o *v1alpha1.OutboxRelay) bool { return o.Status.ObservedGeneration == o.Generation })
}

// forward proxies connections until the test ends.
func forward(t *testing.T, from, to string) {
	t.Helper()
	listener, err := net.Listen("tcp", from)
	if err != nil {
		t.Errorf("listen where the API server is expected: %v", err)
		return
	}
	t.Cleanup(func() { _ = listener.Close() })
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		server, err := net.Dial("tcp", to)
		if err != nil {
			_ = client.Close()
			continue
		}
		go func() { _, _ = io.Copy(server, client); _ = server.Close() }()
		go func() { _, _ = io.Copy(client, server); _ = client.Close() }()
	}
}
