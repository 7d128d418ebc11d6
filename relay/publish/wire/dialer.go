package wire

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay/address"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
)

var (
	errDialerClosed = errors.New("the session is closed or past its deadline")
	errNotOpen      = errors.New("no connection to the broker is open")
)

// dialer opens all connections of a client and enforces its deadline. After the deadline or close,
// every dial and write fails. Closing is final, so leftover sarama goroutines cannot send anything.
type dialer struct {
	timeout time.Duration
	// tls is nil for plaintext connections.
	tls       *tls.Config
	throttles *throttles
	onAnswer  func()
	// spacing is nil unless the brokers limit the rate of logins. done is closed with the dialer,
	// which ends any wait for a turn to log in.
	spacing *loginSpacing
	done    chan struct{}
	history address.History
	lookUp  func(ctx context.Context, host string) ([]string, error)
	// pinned replaces the lookup, for a dialer that serves one address of a name.
	pinned *endpoint
	// waitsLonger gives each lookup and handshake slowStepTimeout.
	waitsLonger bool
	// While openOnly is set, every dial fails, which makes sarama move on to a broker that is already
	// connected.
	openOnly atomic.Bool

	mu          sync.Mutex
	closed      bool
	deadline    *event.Deadline
	readTimeout time.Duration
	conns       map[*deadlineConn]struct{}
	dials       map[*context.CancelFunc]struct{}
	// written has the size of the last request, by broker address.
	written map[string]int
	// dialCounts and produceCounts are by broker address. A produce request counts before its first
	// byte is written.
	dialCounts, produceCounts map[string]int
}

func newDialer(timeout time.Duration, tlsConfig *tls.Config, p *throttles) *dialer {
	return &dialer{
		timeout: timeout, tls: tlsConfig, throttles: p, onAnswer: func() {}, done: make(chan struct{}),
		history: address.HistoryOf(nil, nil), lookUp: net.DefaultResolver.LookupHost,
		conns: map[*deadlineConn]struct{}{}, dials: map[*context.CancelFunc]struct{}{}, written: map[string]int{},
		dialCounts: map[string]int{}, produceCounts: map[string]int{},
	}
}

func (d *dialer) setDeadline(deadline *event.Deadline) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.deadline = deadline
}

// setReadTimeout overrides sarama's read timeout, which is the same for all request types. 0
// removes the override.
func (d *dialer) setReadTimeout(readTimeout time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.readTimeout = readTimeout
}

func (d *dialer) isOpen() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return !d.closed && !d.isExpired()
}

// hasClosedConnection reports whether a broker has closed a connection, as it does with one that is
// idle for connections.max.idle.ms. No request may be in flight.
func (d *dialer) hasClosedConnection() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	for c := range d.conns {
		if hasHungUp(c.Conn) {
			return true
		}
	}
	return false
}

func (d *dialer) isExpired() bool { return d.deadline == nil || d.deadline.Passed() }

// close resets all connections. The reset discards the kernel's send buffers, which could otherwise
// be delivered after the deadline, when an interrupted network recovers.
func (d *dialer) close() {
	d.mu.Lock()
	if !d.closed {
		close(d.done)
	}
	d.closed = true
	conns, dials := d.conns, d.dials
	d.conns, d.dials = nil, nil
	d.mu.Unlock()
	for cancel := range dials {
		(*cancel)()
	}
	for c := range conns {
		c.reset()
	}
}

// Dial implements sarama's proxy dialer. The wait for a turn to log in does not count towards the
// timeout of the connection.
func (d *dialer) Dial(network, address string) (net.Conn, error) {
	if d.openOnly.Load() {
		return nil, errNotOpen
	}
	giveBack, err := d.spacing.wait(address, d.done)
	if err != nil {
		return nil, err
	}
	conn, err := d.open(network, address)
	if IsDialError(err) || errors.Is(err, errDialerClosed) {
		giveBack()
	}
	if err != nil || d.spacing == nil {
		return conn, err
	}
	return &spacedConn{Conn: conn, dialer: d, address: address}, nil
}

// beginStep returns the context of one step of a dial, which ends at the timeout or with the
// dialer.
func (d *dialer) beginStep(timeout time.Duration) (_ context.Context, end func(), _ error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed || d.isExpired() {
		return nil, nil, errDialerClosed
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	d.dials[&cancel] = struct{}{}
	return ctx, func() { cancel(); d.forget(&cancel) }, nil
}

func (d *dialer) open(network, address string) (net.Conn, error) {
	if !d.isOpen() {
		return nil, errDialerClosed
	}
	d.mu.Lock()
	d.dialCounts[address]++
	d.mu.Unlock()
	at, err := d.locate(network, address)
	if err != nil {
		return nil, err
	}
	return d.openAt(network, at)
}

// openAt connects to one address. It does the TLS handshake itself instead of leaving it to sarama,
// to limit its time and identify its errors.
func (d *dialer) openAt(network string, at endpoint) (net.Conn, error) {
	ctx, end, err := d.beginStep(d.timeout)
	if err != nil {
		return nil, err
	}
	defer end()
	address := at.server
	conn, err := d.connect(ctx, network, at)
	if err == nil && d.tls != nil {
		conn, err = d.secure(conn, network, at)
	}
	if err != nil {
		d.noteTimeout(at, err)
		return nil, err
	}
	conn = &watchedConn{Conn: conn, dialer: d, endpoint: at}
	onThrottle := func(wait time.Duration) { d.throttles.add(address, wait) }
	onRequest := func(size int, isProduce bool) { d.noteWritten(address, size, isProduce) }
	return &checkedConn{Conn: conn, secure: d.tls != nil, onRequest: onRequest, filter: throttleFilter{onThrottle: onThrottle}}, nil
}

// secure adds TLS to a connection, and closes it when that fails.
func (d *dialer) secure(plain net.Conn, network string, at endpoint) (conn net.Conn, err error) {
	step := func(ctx context.Context) (err error) {
		conn, err = handshake(ctx, plain, d.tls, at.server)
		return err
	}
	err = d.runSlowStep(at.resolved, step, func(own *dialer) { _, _ = own.openAt(network, at) })
	if err != nil {
		_ = plain.Close()
	}
	return conn, err
}

func (d *dialer) noteWritten(address string, size int, isProduce bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.written[address] = size
	if isProduce {
		d.produceCounts[address]++
	}
}

func (d *dialer) producesTo(address string) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.produceCounts[address]
}

func (d *dialer) lastWritten(address string) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.written[address]
}

func (d *dialer) dialsTo(address string) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.dialCounts[address]
}

func (d *dialer) connectionsTo(address string) (found []*deadlineConn) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for c := range d.conns {
		if c.address == address {
			found = append(found, c)
		}
	}
	return found
}

func (d *dialer) forget(dial *context.CancelFunc) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.dials, dial)
}

func (d *dialer) connect(ctx context.Context, network string, at endpoint) (net.Conn, error) {
	raw, err := (&net.Dialer{}).DialContext(ctx, network, at.resolved)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		_ = raw.Close()
		return nil, errDialerClosed
	}
	c := &deadlineConn{Conn: raw, dialer: d, address: at.server}
	d.conns[c] = struct{}{}
	return c, nil
}

type deadlineConn struct {
	net.Conn
	dialer  *dialer
	address string
}

// Write checks the clock itself: after a process stall it may run before any timer has fired.
func (c *deadlineConn) Write(p []byte) (int, error) {
	if !c.dialer.isOpen() {
		return 0, errDialerClosed
	}
	n, err := c.Conn.Write(p)
	c.discardAfterTimeout(err)
	return n, err
}

func (c *deadlineConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.discardAfterTimeout(err)
	return n, err
}

// discardAfterTimeout drops the rest of a request that has timed out. After a plain close, the
// kernel would go on sending it, in competition with the retry.
func (c *deadlineConn) discardAfterTimeout(err error) {
	if errors.Is(err, os.ErrDeadlineExceeded) && sendQueueOf(c.Conn).hasUnsent {
		c.reset()
	}
}

func (c *deadlineConn) reset() {
	if tcp, ok := c.Conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // An error means that it is closed already.
	}
	_ = c.Conn.Close()
}

func (c *deadlineConn) SetReadDeadline(t time.Time) error {
	c.dialer.mu.Lock()
	readTimeout := c.dialer.readTimeout
	c.dialer.mu.Unlock()
	if readTimeout > 0 {
		t = time.Now().Add(readTimeout)
	}
	// The broker reads the request only when its throttling ends.
	t = t.Add(max(0, time.Until(c.dialer.throttles.end(c.address))))
	return c.Conn.SetReadDeadline(t)
}

func (c *deadlineConn) Close() error {
	c.dialer.mu.Lock()
	delete(c.dialer.conns, c)
	c.dialer.mu.Unlock()
	return c.Conn.Close()
}

// handshakeError marks a failure before the broker's first response whose cause may be TLS.
type handshakeError struct{ error }

func (e handshakeError) Unwrap() error { return e.error }

var (
	errNoTLS             = errors.New("the connection ended in the TLS handshake")
	errClientCertificate = errors.New("first Kafka request after the TLS handshake")
	errTLSRequired       = errors.New("the port requires TLS")
	errNotKafka          = errors.New("the port does not use the Kafka protocol")
)

// handshake secures a connection, and explains a failure.
func handshake(ctx context.Context, conn net.Conn, tlsConfig *tls.Config, address string) (net.Conn, error) {
	tlsConfig = tlsConfig.Clone()
	tlsConfig.ServerName, _, _ = net.SplitHostPort(address) // Dialed already.
	secure := tls.Client(conn, tlsConfig)
	client := secret.ClientOf(tlsConfig, "kafka.tls")
	err := client.Explain(secure.HandshakeContext(ctx))
	if err == nil {
		return alertConn{secure, client}, nil
	}
	if secret.CertificateFault(err) == problem.DetailNoSubjectAltName {
		cause := fmt.Errorf("%w, or %s", secret.ErrNoSubjectAltName, useOwnCA)
		return nil, problem.WithCode(problem.TLSFailed, cause, problem.DetailNoSubjectAltName)
	}
	err = fmt.Errorf("%w: %w", errTLSHandshake, err)
	if isClosedByPeer(err) {
		err = handshakeError{marked(err, errNoTLS)}
	}
	return nil, err
}

func isClosedByPeer(err error) bool {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return true
	}
	var op *net.OpError
	failedInTransfer := errors.As(err, &op) && (op.Op == "read" || op.Op == "write")
	return failedInTransfer && !op.Timeout() && !errors.Is(err, net.ErrClosed)
}
