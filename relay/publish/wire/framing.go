package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
)

// checkedConn validates the length prefix of each response, because sarama allocates any length
// that it reads. It also passes the responses through a throttleFilter.
type checkedConn struct {
	net.Conn
	secure bool
	filter throttleFilter
	// onRequest is called before each request is written, and may be nil.
	onRequest func(size int, isProduce bool)
	// prefix is the partly read length prefix, and remaining counts the unread bytes of the current
	// response.
	prefix      []byte
	remaining   int
	sawResponse bool
	err         error
}

const (
	// A response starts with its length and a correlation id.
	lengthBytes      = 4
	minResponseBytes = 4
	// maxResponseBytes fits the metadata of about 200,000 partitions.
	maxResponseBytes = 16 << 20
)

func (c *checkedConn) Write(p []byte) (int, error) {
	c.filter.trackRequest(p)
	if c.onRequest != nil {
		c.onRequest(len(p), len(p) >= lengthBytes+2 && binary.BigEndian.Uint16(p[lengthBytes:]) == apiProduce)
	}
	return c.Conn.Write(p)
}

func (c *checkedConn) Read(p []byte) (int, error) {
	if c.err != nil {
		return 0, c.err
	}
	n, err := c.Conn.Read(p)
	receivedNothing := n == 0 && !c.sawResponse && len(c.prefix) == 0
	closedBeforeFirstByte := receivedNothing && err != nil && isClosedByPeer(err)
	if c.secure && closedBeforeFirstByte {
		c.err = handshakeError{fmt.Errorf("%w: %w", errClientCertificate, err)}
	} else {
		c.err = c.scan(p[:n])
	}
	if c.err != nil {
		return 0, c.err
	}
	isTimeout := errors.Is(err, os.ErrDeadlineExceeded)
	if isTimeout || isClosedByPeer(err) {
		err = c.withStep(err, isTimeout)
	}
	if isTimeout {
		// After a plain timeout sarama would reuse the connection and match the late response to its next
		// request.
		err = marked(err, io.ErrUnexpectedEOF)
	}
	return n, err
}

// withStep adds to a timeout or a hang-up how far a new connection has come. A listener with SASL
// answers ApiVersions, and hangs up on any other request that comes before a login.
func (c *checkedConn) withStep(err error, isTimeout bool) error {
	switch answered, awaited := c.filter.lastAndNext(); {
	case !c.sawResponse:
		return fmt.Errorf("%w: %w", errFirstRequest, err)
	case awaited == apiSASLHandshake, awaited == apiSASLAuthenticate:
		return fmt.Errorf("%w: %w", errLogin, err)
	case answered == apiVersions && awaited == apiMetadata && !isTimeout:
		return marked(err, errNoLogin)
	default:
		return err
	}
}

// scan tracks response boundaries across reads.
func (c *checkedConn) scan(p []byte) error {
	for len(p) > 0 {
		if c.remaining > 0 {
			n := min(c.remaining, len(p))
			c.filter.strip(p[:n])
			c.remaining, p = c.remaining-n, p[n:]
			continue
		}
		n := min(lengthBytes-len(c.prefix), len(p))
		c.prefix, p = append(c.prefix, p[:n]...), p[n:]
		if len(c.prefix) >= 2 && c.prefix[0] == 21 && c.prefix[1] == 3 {
			// A TLS alert. As a length it would exceed 300 MiB.
			return handshakeError{marked(errTLSRequired, io.ErrUnexpectedEOF)}
		}
		if len(c.prefix) < lengthBytes {
			return nil
		}
		length := binary.BigEndian.Uint32(c.prefix)
		if length < minResponseBytes || length > maxResponseBytes {
			return c.lengthError(length)
		}
		c.prefix, c.remaining, c.sawResponse = c.prefix[:0], int(length), true
		if !c.filter.beginResponse(c.remaining) {
			return fmt.Errorf("unsolicited response from the broker: %w", io.ErrUnexpectedEOF)
		}
	}
	return nil
}

func (c *checkedConn) lengthError(length uint32) error {
	if c.sawResponse {
		return fmt.Errorf("the broker's response has %d bytes, which is not between %d and %d: %w",
			length, minResponseBytes, maxResponseBytes, io.ErrUnexpectedEOF)
	}
	return marked(fmt.Errorf("%w%s", errNotKafka, otherProtocols[string(c.prefix)]), io.ErrUnexpectedEOF)
}

// otherProtocols has the first bytes with which other servers refuse a Kafka request.
var otherProtocols = map[string]string{"HTTP": ", but answers in HTTP", "E\x00\x00\x00": ", but answers like PostgreSQL"}
