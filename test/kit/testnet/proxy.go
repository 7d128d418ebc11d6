package testnet

import (
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// Proxy forwards TCP connections to one server.
type Proxy struct {
	listener
	upstream   atomic.Pointer[string]
	dropping   atomic.Bool
	refusing   atomic.Bool
	roundTrips atomic.Int64
	// released is closed when the latest HoldRequests ends.
	released  atomic.Pointer[chan struct{}]
	testEnded <-chan struct{}

	faultsMu sync.Mutex
	faults   faults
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
	p.startProxy(t, address, upstream, p.pipeWithFaults)
	return p
}

func (p *Proxy) startProxy(t testing.TB, address, upstream string, forward func(client, server net.Conn)) {
	t.Helper()
	p.testEnded = t.Context().Done()
	require.NoError(t, p.start(address, upstream, forward))
	t.Cleanup(p.Close)
}

// StartProxy starts a proxy that needs no test; the caller closes it. Connections fail until
// SetUpstream is called.
func StartProxy() (*Proxy, error) {
	address, err := reserveAddress() // Another socket could take an ephemeral port during Cut.
	if err != nil {
		return nil, err
	}
	p := &Proxy{}
	return p, p.start(address, "", p.pipeWithFaults)
}

func (p *Proxy) start(address, upstream string, forward func(client, server net.Conn)) error {
	p.upstream.Store(&upstream)
	p.faults.ended = make(chan struct{})
	p.serve = func(client net.Conn) {
		if p.refusing.Load() {
			return
		}
		if server, err := net.Dial("tcp", *p.upstream.Load()); err == nil {
			p.use(server, func(server net.Conn) { forward(clientConn{client, p, &atomic.Bool{}}, server) })
		}
	}
	return p.listen(address)
}

// SetUpstream closes the connections to the previous server and ends a Cut.
func (p *Proxy) SetUpstream(address string) error {
	if previous := p.upstream.Swap(&address); *previous != address {
		p.CloseConnections()
	}
	return p.listen(p.Address())
}

// Close stops the proxy and waits for its connections to end.
func (p *Proxy) Close() {
	p.stopListening()
	p.endFaults()
	p.running.Wait()
}

// URI replaces the upstream address in uri with the proxy's.
func (p *Proxy) URI(uri string) string {
	return strings.Replace(uri, *p.upstream.Load(), p.Address(), 1)
}

// DropResponses sets whether the server's bytes are discarded. Requests still arrive.
func (p *Proxy) DropResponses(drop bool) { p.dropping.Store(drop) }

// RefuseNewConnections closes each further connection at once, as a broker does at its connection
// limit. The open ones keep working.
func (p *Proxy) RefuseNewConnections() { p.refusing.Store(true) }

// HoldRequests delays everything that clients send until release is called. Connections stay open.
func (p *Proxy) HoldRequests() (release func()) {
	released := make(chan struct{})
	p.released.Store(&released)
	return func() { close(released) }
}

// RoundTrips counts how often a response has followed a request, over all connections.
func (p *Proxy) RoundTrips() int { return int(p.roundTrips.Load()) }

// clientConn applies HoldRequests and DropResponses, and counts round trips.
type clientConn struct {
	net.Conn
	proxy          *Proxy
	awaitsResponse *atomic.Bool
}

func (c clientConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.awaitsResponse.Store(n > 0)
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
	if c.awaitsResponse.Swap(false) {
		c.proxy.roundTrips.Add(1)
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
