package wire

import (
	"context"
	"time"

	"github.com/relayfleet/relayfleet/relay/address"
)

// A slow TLS handshake looks like a hung broker until it ends, and a longer timeout for all would
// delay every failover. So a lookup or handshake that has timed out is repeated in the background
// with more time. Only if that succeeds do later connections wait as long for the same step.

const (
	// slowStepTimeout lets a resolver turn to its second name server, which it does after 5 s.
	slowStepTimeout = 10 * time.Second
	// connectionsInARow is how many connections a new client may open one after the other: a ping,
	// the bootstrap server, a broker for the producer id, and then all leaders at once.
	connectionsInARow = 4
)

// ExtraConnectTime is what a caller must add to the timeout of a call that may have to connect. It
// is zero unless a lookup or handshake has been slow.
func (c Config) ExtraConnectTime() time.Duration {
	if address.HistoryOf(c.BootstrapServers, c.Log).HasSlow() {
		return connectionsInARow * slowStepTimeout
	}
	return 0
}

// runSlowStep runs the lookup of a host or the handshake with an address, whose name is subject.
// After a timeout, it calls repeat in the background with a dialer that waits longer.
func (d *dialer) runSlowStep(subject string, step func(context.Context) error, repeat func(*dialer)) error {
	timeout, waitsLonger := d.timeout, d.waitsLonger || d.history.IsSlow(subject)
	if waitsLonger {
		timeout = max(timeout, slowStepTimeout)
	}
	ctx, end, err := d.beginStep(timeout)
	if err != nil {
		return err
	}
	defer end()
	began := time.Now()
	err = step(ctx)
	switch {
	case err == nil: // Half the timeout leaves room for the next attempt to be slower.
		d.history.SetSlow(subject, time.Since(began) > d.timeout/2)
	case !waitsLonger && isTimeout(err):
		own := d.detached()
		own.waitsLonger = true
		go func() {
			defer own.close()
			repeat(own)
		}()
	}
	return err
}
