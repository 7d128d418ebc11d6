package wire

import (
	"context"
	"errors"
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

// WithTimeout limits a call that may have to connect. The call gets more than the usual time only
// if a slow lookup or handshake has run during it, so an address that is no longer dialed prolongs
// nothing. The context's deadline is the later of the two ends, and its cause shows a timeout.
func (c Config) WithTimeout(ctx context.Context, usual time.Duration) (context.Context, context.CancelFunc) {
	since := time.Now().Add(-slowStepTimeout) // The call may wait for a step that began before it.
	ctx, stop := context.WithTimeout(ctx, usual+connectionsInARow*slowStepTimeout)
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(usual, func() {
		if !address.HistoryOf(c.BootstrapServers, c.Log).HasSlowSince(since) {
			cancel(context.DeadlineExceeded)
		}
	})
	return ctx, func() { timer.Stop(); cancel(nil); stop() }
}

// runSlowStep runs the lookup of a host or the handshake with an address, whose name is subject.
// After a timeout, it calls repeat in the background with a dialer that waits longer.
func (d *dialer) runSlowStep(subject string, step func(context.Context) error, repeat func(*dialer)) error {
	wasSlow := d.history.IsSlow(subject)
	timeout, waitsLonger := d.timeout, d.waitsLonger || wasSlow
	if waitsLonger {
		timeout = max(timeout, slowStepTimeout)
	}
	ctx, end, err := d.beginStep(timeout)
	if err != nil {
		return err
	}
	defer end()
	if wasSlow { // The caller's usual time may end before this step does.
		d.history.SetSlow(subject, true)
	}
	began := time.Now()
	err = step(ctx)
	switch {
	case err == nil: // Half the timeout leaves room for the next attempt to be slower.
		d.history.SetSlow(subject, time.Since(began) > d.timeout/2)
	case wasSlow && !errors.Is(ctx.Err(), context.Canceled): // More time has not helped.
		d.history.SetSlow(subject, false)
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
