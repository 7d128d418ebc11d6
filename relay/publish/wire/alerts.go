package wire

import (
	"net"

	"github.com/relayfleet/relayfleet/relay/secret"
)

// alertConn explains a broker's TLS alerts. In TLS 1.3, the refusal of a client certificate arrives
// after the handshake, in place of the first response.
type alertConn struct {
	net.Conn
	client secret.TLSClient
}

func (c alertConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	return n, c.client.Explain(err)
}
