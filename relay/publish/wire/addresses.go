package wire

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
)

// sarama picks a bootstrap server or a broker at random, and one that is silent uses up the time
// of the whole request. This file makes the choice instead, wherever any broker would do.

// headStart is how long the address that worked last is tried before the others are tried too.
const headStart = 500 * time.Millisecond

// refreshMetadata prefers the open connections, because a new one may be silent or refused.
func (c *Client) refreshMetadata(topics ...string) error {
	began, timeLimit := time.Now(), c.config.RequestTimeout
	if len(c.sarama.Brokers()) > 1 { // Leave time to ask another broker after one has timed out.
		timeLimit += c.config.RequestTimeout + ResponseMargin
	}
	for c.isCurrent() && len(c.sarama.Brokers()) > 0 {
		// sarama forgets each broker that fails, until a response names it again.
		c.dialer.openOnly.Store(true)
		err := c.sarama.RefreshMetadata(topics...)
		c.dialer.openOnly.Store(false)
		if !errors.Is(err, sarama.ErrOutOfBrokers) || time.Since(began) >= timeLimit {
			return err
		}
	}
	if err := c.bootstrap(); err != nil {
		return err
	}
	return c.sarama.RefreshMetadata(topics...)
}

// shuffledBrokers returns the brokers in random order, except that those which have timed out since
// their last answer come last.
func (c *Client) shuffledBrokers() []*sarama.Broker {
	brokers := c.sarama.Brokers()
	rand.Shuffle(len(brokers), func(i, j int) { brokers[i], brokers[j] = brokers[j], brokers[i] })
	var answering, silent []*sarama.Broker
	for _, broker := range brokers {
		if c.dialer.history.IsSilent(broker.Addr()) {
			silent = append(silent, broker)
		} else {
			answering = append(answering, broker)
		}
	}
	return append(answering, silent...)
}

// endpoint is one address of a server.
type endpoint struct {
	// server is the host and port by which sarama knows it, and resolved the IP address and port.
	server, resolved string
	// name is the key of the endpoint in the dialer's history. It equals server, or resolved if the
	// server has several addresses.
	name string
}

// resolve returns all addresses of a server.
func (d *dialer) resolve(network, server string) ([]endpoint, error) {
	host, port, err := net.SplitHostPort(server)
	var ips []string
	if err == nil {
		step := func(ctx context.Context) (err error) {
			ips, err = d.lookUp(ctx, host)
			return err
		}
		err = d.runSlowStep(host, step, func(own *dialer) { _, _ = own.resolve(network, server) })
	}
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	endpoints := make([]endpoint, len(ips))
	for i, ip := range ips {
		at := net.JoinHostPort(ip, port)
		endpoints[i] = endpoint{server, at, at}
	}
	if len(endpoints) == 1 {
		endpoints[0].name = server
	}
	return endpoints, nil
}

// locate resolves the server's name. Of several addresses it takes the first that answers.
func (d *dialer) locate(network, server string) (endpoint, error) {
	if d.pinned != nil {
		return *d.pinned, nil
	}
	endpoints, err := d.resolve(network, server)
	if err != nil {
		return endpoint{}, err
	}
	if len(endpoints) == 1 {
		return endpoints[0], nil
	}
	addresses := make([]string, len(endpoints))
	for i, at := range endpoints {
		addresses[i] = at.resolved
	}
	found, err := d.firstToAnswer(addresses, func(d *dialer, at string) (net.Conn, error) {
		return d.openAt(network, endpoint{server, at, at})
	})
	return endpoint{server, found, found}, err
}

func openServer(d *dialer, server string) (net.Conn, error) { return d.open("tcp", server) }

// firstToAnswer pings the addresses concurrently and returns the first that answers. One that has
// worked before gets a head start. If there is only one address, it is returned without a ping.
func (d *dialer) firstToAnswer(addresses []string, open func(*dialer, string) (net.Conn, error)) (string, error) {
	if len(addresses) == 1 {
		return addresses[0], nil
	}
	if !d.isOpen() {
		return "", errDialerClosed
	}
	d.history.Sort(addresses)
	type result struct {
		address string
		err     error
	}
	results, started := make(chan result, len(addresses)), 0
	startUpTo := func(n int) {
		for ; started < n; started++ {
			go func(at string) { results <- result{at, d.ping(at, open)} }(addresses[started])
		}
	}
	if d.history.Works(addresses[0]) {
		startUpTo(1)
	} else {
		startUpTo(len(addresses))
	}
	var failures []error
	for others := time.After(headStart); len(failures) < len(addresses); startUpTo(len(addresses)) {
		select {
		case r := <-results:
			if r.err == nil {
				return r.address, nil
			}
			failures = append(failures, fmt.Errorf("connect to %s: %w", r.address, r.err))
		case <-others:
		case <-d.done:
			return "", errDialerClosed
		}
	}
	return "", unsentError{errors.Join(failures...)}
}

// apiVersionsRequest is version 0 of the one request that needs no login, without a client id.
const apiVersionsRequest = "\x00\x00\x00\x0a" + "\x00\x12\x00\x00" + "\x00\x00\x00\x00" + "\xff\xff"

// detached returns a dialer for one connection that may outlast its client, so that it can run into
// its timeout and record the address as silent.
func (d *dialer) detached() *dialer {
	own := newDialer(d.timeout, d.tls, new(throttles))
	own.spacing, own.history, own.lookUp = d.spacing, d.history, d.lookUp
	own.setDeadline(event.NewDeadline(time.Now().Add(d.timeout + 2*max(d.timeout, slowStepTimeout) + headStart)))
	return own
}

// ping checks that an address answers an ApiVersions request. It uses a connection of its own,
// because a broker accepts that request only once before a login, and sarama sends it too.
func (d *dialer) ping(at string, open func(*dialer, string) (net.Conn, error)) error {
	own := d.detached()
	defer own.close()
	conn, err := open(own, at)
	if err != nil {
		return err
	}
	defer conn.Close() //nolint:errcheck // The result is already known.
	if err := conn.SetDeadline(time.Now().Add(d.timeout)); err != nil {
		return err
	}
	if _, err := io.WriteString(conn, apiVersionsRequest); err != nil {
		return err
	}
	var length uint32
	if err := binary.Read(conn, binary.BigEndian, &length); err != nil {
		return err
	}
	_, err = io.CopyN(io.Discard, conn, int64(length))
	return err
}

// watchedConn tells the history whether its address answers.
type watchedConn struct {
	net.Conn
	dialer      *dialer
	endpoint    endpoint
	hasAnswered bool
}

func (c *watchedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.dialer.onAnswer()
	}
	if n > 0 && !c.hasAnswered {
		c.hasAnswered = true
		c.dialer.history.Worked(c.endpoint.server)
		c.dialer.history.Worked(c.endpoint.name)
	}
	c.dialer.noteTimeout(c.endpoint, err)
	return n, err
}

func (d *dialer) noteTimeout(at endpoint, err error) {
	if isTimeout(err) {
		host, _, _ := net.SplitHostPort(at.server) // It has been resolved.
		d.history.TimedOut(at.name, host)
	}
}

func isTimeout(err error) bool {
	failure, ok := errors.AsType[net.Error](err)
	return ok && failure.Timeout()
}
