package wire

import (
	"encoding/binary"
	"net"
	"sync"
	"time"
)

// mskLoginInterval gives three logins a second. MSK's smallest brokers take four, and the rest is a
// margin for the delays of the network, which can move logins closer together.
const mskLoginInterval = time.Second / 3

// loginSpacing keeps the logins of all of a relay's clients apart, for each broker on its own. It
// is safe for concurrent use.
type loginSpacing struct {
	interval time.Duration

	mu sync.Mutex
	// turns has a channel for each broker address, which is full for the interval after a login. A
	// client that stops waiting has reserved nothing, so it does not delay the others.
	turns map[string]chan struct{}
}

// newLoginSpacing returns nil, which never waits, unless the login is that of AWS.
func newLoginSpacing(c Config) *loginSpacing {
	if a := c.Authentication; a == nil || a.Identity == nil || a.Identity.AWS == nil {
		return nil
	}
	return &loginSpacing{interval: mskLoginInterval, turns: map[string]chan struct{}{}}
}

// wait blocks until the broker may get the next login, and fails if the channel closed is closed
// first. The caller calls giveBack if its login has not reached the broker. The next client can
// then go on at once, so that a broker which is down is detected without delay.
func (s *loginSpacing) wait(address string, closed <-chan struct{}) (giveBack func(), err error) {
	if s == nil {
		return func() {}, nil
	}
	turn := s.turnAt(address)
	select {
	case turn <- struct{}{}:
	case <-closed:
		return nil, errDialerClosed
	}
	timer := time.AfterFunc(s.interval, func() { <-turn })
	return func() {
		if timer.Stop() {
			<-turn
		}
	}, nil
}

func (s *loginSpacing) turnAt(address string) chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.turns[address] == nil {
		s.turns[address] = make(chan struct{}, 1)
	}
	return s.turns[address]
}

// spacedConn makes a reauthentication wait for its turn. The first login has had its turn before
// the dial. The wait comes before the SASL handshake, and that is safe: sarama signs the token only
// after the handshake, so the token does not age, and it writes no records until the login is done,
// so no outcome becomes unknown.
type spacedConn struct {
	net.Conn
	dialer      *dialer
	address     string
	hasLoggedIn bool
}

func (c *spacedConn) Write(p []byte) (int, error) {
	if len(p) < lengthBytes+2 || binary.BigEndian.Uint16(p[lengthBytes:]) != apiSASLHandshake {
		return c.Conn.Write(p)
	}
	if c.hasLoggedIn {
		if _, err := c.dialer.spacing.wait(c.address, c.dialer.done); err != nil {
			return 0, err
		}
		// The wait has used up some of sarama's timeout for this write.
		if err := c.SetWriteDeadline(time.Now().Add(c.dialer.timeout + ResponseMargin)); err != nil {
			return 0, err
		}
	}
	c.hasLoggedIn = true
	return c.Conn.Write(p)
}
