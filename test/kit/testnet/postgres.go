package testnet

import (
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
)

// PostgresMessage is a message from a PostgreSQL server.
type PostgresMessage struct {
	// Kind is the type byte, such as 'D' for a row.
	Kind byte
	Body []byte
}

// Send writes the message in wire format.
func (m PostgresMessage) Send(w io.Writer) error {
	header := binary.BigEndian.AppendUint32([]byte{m.Kind}, uint32(len(m.Body)+4))
	_, err := w.Write(append(header, m.Body...))
	return err
}

// PostgresHandler writes a replacement for m to the client. An error closes the connection.
type PostgresHandler func(client io.Writer, m PostgresMessage) error

// PostgresProxy can replace a server's messages. Clients must connect without TLS.
type PostgresProxy struct {
	Proxy
	onResponse atomic.Pointer[PostgresHandler]
}

// NewPostgresProxy starts a proxy for a server that accepts TLS.
func NewPostgresProxy(t testing.TB, upstream string) *PostgresProxy {
	t.Helper()
	p := &PostgresProxy{}
	p.OnResponse(nil)
	p.startProxy(t, anyPort, upstream, p.forward)
	return p
}

// OnResponse sets the handler for the server's messages. nil forwards them unchanged.
func (p *PostgresProxy) OnResponse(handler PostgresHandler) {
	if handler == nil {
		handler = func(client io.Writer, m PostgresMessage) error { return m.Send(client) }
	}
	p.onResponse.Store(&handler)
}

func (p *PostgresProxy) forward(client, plaintext net.Conn) {
	server, err := startPostgresTLS(plaintext)
	if err != nil {
		return
	}
	go copyAndClose(server, client)
	for {
		m, err := readPostgresMessage(server)
		if err != nil || (*p.onResponse.Load())(client, m) != nil {
			return
		}
	}
}

func startPostgresTLS(server net.Conn) (net.Conn, error) {
	sslRequest, response := []byte{0, 0, 0, 8, 4, 210, 22, 47}, make([]byte, 1)
	if _, err := server.Write(sslRequest); err != nil {
		return nil, err
	}
	if _, err := io.ReadFull(server, response); err != nil || response[0] != 'S' {
		return nil, errors.Join(err, errors.New("the server refused TLS"))
	}
	return tls.Client(server, &tls.Config{InsecureSkipVerify: true}), nil
}

func readPostgresMessage(server io.Reader) (PostgresMessage, error) {
	header := make([]byte, 5)
	if _, err := io.ReadFull(server, header); err != nil {
		return PostgresMessage{}, err
	}
	m := PostgresMessage{header[0], make([]byte, binary.BigEndian.Uint32(header[1:])-4)}
	_, err := io.ReadFull(server, m.Body)
	return m, err
}
