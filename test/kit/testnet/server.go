package testnet

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// FakeServer stands in for a server that is silent, untrusted or uses the wrong protocol.
type FakeServer struct {
	listener

	mu       sync.Mutex
	handler  func(net.Conn)
	received bytes.Buffer
}

// NewFakeServer starts a server that never responds until Handle is called.
func NewFakeServer(t testing.TB) *FakeServer {
	t.Helper()
	s := &FakeServer{handler: Discard}
	s.serve = func(conn net.Conn) {
		s.mu.Lock()
		handler := s.handler
		s.mu.Unlock()
		handler(recordingConn{conn, s})
	}
	require.NoError(t, s.listen(anyPort))
	t.Cleanup(func() {
		s.stopListening()
		s.running.Wait()
	})
	return s
}

// Handle sets the handler for new connections and clears Received.
func (s *FakeServer) Handle(handler func(net.Conn)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.handler = handler
	s.received.Reset()
}

// Received returns all bytes that handlers have read, including those that DiscardTLS decrypted.
func (s *FakeServer) Received() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.received.String()
}

type recordingConn struct {
	net.Conn
	server *FakeServer
}

func (c recordingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	c.server.received.Write(p[:n])
	return n, err
}

// Discard is a handler that reads until the client disconnects.
func Discard(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }

// DiscardTLS is Discard after a TLS handshake, for a connection of a FakeServer.
func DiscardTLS(conn net.Conn, config *tls.Config) {
	secure := tls.Server(conn, config)
	Discard(recordingConn{secure, conn.(recordingConn).server})
	_ = secure.Close()
}

// Forward returns a handler that connects clients to the real server at address.
func Forward(address string) func(net.Conn) {
	return func(client net.Conn) {
		if server, err := net.Dial("tcp", address); err == nil {
			pipe(client, server)
		}
	}
}
