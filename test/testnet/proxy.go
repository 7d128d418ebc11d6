package testnet

import (
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// Proxy forwards TCP connections to one server.
type Proxy struct {
	listener
	upstream string
	dropping atomic.Bool
	// released is closed when the latest HoldRequests ends.
	released  atomic.Pointer[chan struct{}]
	testEnded <-chan struct{}
}

// NewProxy starts a proxy for upstream on a free port.
func NewProxy(t testing.TB, upstream string) *Proxy {
	t.Helper()
	return NewProxyAt(t, anyPort, upstream)
}

// NewProxyAt starts a proxy for upstream at address.
func NewProxyAt(t testing.TB, address, upstream string) *Proxy {
	t.Helper()
	p := &Proxy{}
	p.startProxy(t, address, upstream, pipe)
	return p
}

func (p *Proxy) startProxy(t testing.TB, address, upstream string, forward func(client, server net.Conn)) {
	t.Helper()
	p.upstream, p.testEnded = upstream, t.Context().Done()
	p.start(t, address, func(client net.Conn) {
		if server, err := net.Dial("tcp", upstream); err == nil {
			p.use(server, func(server net.Conn) { forward(clientConn{client, p}, server) })
		}
	})
}

// URI replaces the upstream address in uri with the proxy's.
func (p *Proxy) URI(uri string) string { return strings.Replace(uri, p.upstream, p.Address(), 1) }

// DropResponses sets whether the server's bytes are discarded. Requests still arrive.
func (p *Proxy) DropResponses(drop bool) { p.dropping.Store(drop) }

// HoldRequests delays everything that clients send until release is called. Connections stay open.
func (p *Proxy) HoldRequests() (release func()) {
	released := make(chan struct{})
	p.released.Store(&released)
	return func() { close(released) }
}

// clientConn applies HoldRequests and DropResponses.
type clientConn struct {
	net.Conn
	proxy *Proxy
}

func (c clientConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if released := c.proxy.released.Load(); released != nil {
		select {
		case <-*released:
		case <-c.proxy.testEnded:
		}
	}
	return n, err
}

func (c clientConn) Write(p []byte) (int, error) {
	if c.proxy.dropping.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func pipe(client, server net.Conn) {
	var responses sync.WaitGroup
	responses.Go(func() { copyAndClose(client, server) })
	copyAndClose(server, client)
	responses.Wait()
}

func copyAndClose(to, from net.Conn) {
	_, _ = io.Copy(to, from)
	_ = to.Close()
}
