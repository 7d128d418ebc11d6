package publish

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
)

// handshakeError wraps what happened to a connection that ended, or went wrong,
// before the broker's first answer where TLS is the likely reason. Nothing was
// sent that a broker acts on.
type handshakeError struct{ error }

func (e handshakeError) Unwrap() error { return e.error }

var (
	errNoTLS    = errors.New("the connection ended in the TLS handshake: the port may not speak TLS")
	errRejected = errors.New("the connection ended after the TLS handshake: the broker may want another client certificate")
	errIsTLS    = errors.New("the port speaks TLS")
	errNotKafka = errors.New("the port does not speak Kafka's protocol")

	errNoSubjectAltName = errors.New("the server's certificate has no subject alternative name, and a Common Name is not enough: reissue it with one")
)

// handshake secures a connection and closes it when that fails.
func handshake(ctx context.Context, conn net.Conn, settings *tls.Config, address string) (net.Conn, error) {
	settings = settings.Clone()
	settings.ServerName, _, _ = net.SplitHostPort(address) // Dialed already.
	secure := tls.Client(conn, settings)
	err := secure.HandshakeContext(ctx)
	if err == nil {
		return secure, nil
	}
	_ = conn.Close()
	if lacksSubjectAltName(err) {
		return nil, &Problem{
			Code: TLSFailed, Slots: []string{SlotNoSubjectAltName}, Err: fmt.Errorf("%w, or set kafka.tls.mode to VerifyCA", errNoSubjectAltName),
		}
	}
	if isBrokenOff(err) {
		err = handshakeError{fmt.Errorf("%w: %w", errNoTLS, err)}
	}
	return nil, err
}

// isBrokenOff: the other side ended the connection, without saying why.
func isBrokenOff(err error) bool {
	var op *net.OpError
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.As(err, &op) && (op.Op == "read" || op.Op == "write") && !op.Timeout() && !errors.Is(err, net.ErrClosed)
}

// checkedConn looks at the length in front of each answer, and cuts out its pause. Any
// length would be believed, and that much memory be taken.
type checkedConn struct {
	net.Conn
	secure bool
	pauses pauseCutter
	// head is the part of a length that has arrived, and rest what is still to come of
	// the answer behind it. heard: there was an answer before.
	head  []byte
	rest  int
	heard bool
	err   error
}

const (
	// lengthBytes is the length of the length in front of every answer, and minAnswer
	// the shortest answer: the number of its request.
	lengthBytes = 4
	minAnswer   = 4
	// maxAnswer is what brokers say of some 200,000 partitions.
	maxAnswer = 16 << 20
)

func (c *checkedConn) Write(p []byte) (int, error) {
	c.pauses.ask(p)
	return c.Conn.Write(p)
}

func (c *checkedConn) Read(p []byte) (int, error) {
	if c.err != nil {
		return 0, c.err
	}
	n, err := c.Conn.Read(p)
	if n == 0 && c.secure && !c.heard && len(c.head) == 0 && err != nil && isBrokenOff(err) {
		c.err = handshakeError{fmt.Errorf("%w: %w", errRejected, err)}
	} else {
		c.err = c.look(p[:n])
	}
	if c.err != nil {
		return 0, c.err
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		// sarama would ask again on this connection, and take the late answer for the next.
		err = fmt.Errorf("%w: %w", err, io.ErrUnexpectedEOF)
	}
	return n, err
}

// look follows the answers in what has arrived.
func (c *checkedConn) look(p []byte) error {
	for len(p) > 0 {
		if c.rest > 0 {
			n := min(c.rest, len(p))
			c.pauses.cut(p[:n])
			c.rest, p = c.rest-n, p[n:]
			continue
		}
		n := min(lengthBytes-len(c.head), len(p))
		c.head, p = append(c.head, p[:n]...), p[n:]
		if len(c.head) >= 2 && c.head[0] == 21 && c.head[1] == 3 { // An alert of TLS, as a length of more than 300 MiB.
			return handshakeError{fmt.Errorf("%w: %w", errIsTLS, io.ErrUnexpectedEOF)}
		}
		if len(c.head) < lengthBytes {
			return nil
		}
		length := binary.BigEndian.Uint32(c.head)
		if length < minAnswer || length > maxAnswer {
			return c.refuse(length)
		}
		c.head, c.rest, c.heard = c.head[:0], int(length), true
		if !c.pauses.begin(c.rest) {
			return fmt.Errorf("the broker answers what it was not asked: %w", io.ErrUnexpectedEOF)
		}
	}
	return nil
}

func (c *checkedConn) refuse(length uint32) error {
	if c.heard {
		return fmt.Errorf("the broker's answer has %d bytes, which is not between %d and %d: %w", length, minAnswer, maxAnswer, io.ErrUnexpectedEOF)
	}
	return fmt.Errorf("%w: %w", errNotKafka, io.ErrUnexpectedEOF)
}

// SlotNoSubjectAltName marks a TLSFailed whose certificate names no host at all.
const SlotNoSubjectAltName = "noSubjectAltName"

func lacksSubjectAltName(err error) bool {
	mismatch, ok := errors.AsType[x509.HostnameError](err)
	return ok && mismatch.Certificate != nil && len(mismatch.Certificate.DNSNames)+len(mismatch.Certificate.IPAddresses) == 0
}
