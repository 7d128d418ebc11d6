package wire

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

func listen(t *testing.T) net.Listener {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	return listener
}

func dialThrough(t *testing.T, d *dialer, listener net.Listener) (client, server net.Conn) {
	t.Helper()
	client, err := d.Dial("tcp", listener.Addr().String())
	require.NoError(t, err)
	server, err = listener.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { client.Close(); server.Close() })
	return client, server
}

func TestClosedDialerSendsNothing(t *testing.T) {
	d, listener := newDialer(time.Second, nil, new(throttles)), listen(t)
	d.setDeadline(event.NewDeadline(time.Now().Add(time.Hour)))
	client, server := dialThrough(t, d, listener)
	_, err := client.Write([]byte("before"))
	require.NoError(t, err)
	require.True(t, d.isOpen())

	d.close()
	require.False(t, d.isOpen())
	_, err = client.Write([]byte("after"))
	require.ErrorIs(t, err, errDialerClosed)
	_, err = client.Read(make([]byte, 1))
	require.Error(t, err)
	_, err = d.Dial("tcp", listener.Addr().String())
	require.ErrorIs(t, err, errDialerClosed)
	got, _ := io.ReadAll(server)
	require.NotContains(t, string(got), "after")

	d.setDeadline(event.NewDeadline(time.Now().Add(time.Hour)))
	require.False(t, d.isOpen(), "closing is final")
	d.close()
}

// No timer is needed for the deadline to hold.
func TestDialerSendsNothingAfterDeadline(t *testing.T) {
	d, listener := newDialer(time.Second, nil, new(throttles)), listen(t)
	d.setDeadline(event.NewDeadline(time.Now().Add(time.Hour)))
	client, _ := dialThrough(t, d, listener)
	d.setDeadline(event.NewDeadline(time.Now().Add(-time.Nanosecond)))
	_, err := client.Write([]byte("late"))
	require.ErrorIs(t, err, errDialerClosed)
	_, err = d.Dial("tcp", listener.Addr().String())
	require.ErrorIs(t, err, errDialerClosed)

	d.setDeadline(event.NewDeadline(time.Now().Add(time.Hour)))
	_, err = client.Write([]byte("the next batch"))
	require.NoError(t, err)
}

func TestDialerForgetsClosedConnections(t *testing.T) {
	d, listener := newDialer(time.Second, nil, new(throttles)), listen(t)
	d.setDeadline(event.NewDeadline(time.Now().Add(time.Hour)))
	client, _ := dialThrough(t, d, listener)
	require.NoError(t, client.Close())
	require.Empty(t, d.conns)
	require.Empty(t, d.dials)
}
