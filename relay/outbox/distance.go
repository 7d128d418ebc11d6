package outbox

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// farAway is the round-trip time from which distance is a likely cause of timeouts: a start takes dozens of round trips.
const farAway = 100 * time.Millisecond

// distance is the round-trip time to the database, as the latest login has measured it.
type distance struct{ nanoseconds atomic.Int64 }

func (d *distance) roundTrip() time.Duration { return time.Duration(d.nanoseconds.Load()) }

// measure times the first response of a login. The driver asks for the reader just before it sends the first request.
func (d *distance) measure(responses io.Reader) io.Reader {
	return &loginTimer{Reader: responses, distance: d, started: time.Now()}
}

type loginTimer struct {
	io.Reader
	distance *distance
	// started is zero after the first response.
	started time.Time
}

func (t *loginTimer) Read(p []byte) (int, error) {
	n, err := t.Reader.Read(p)
	if n > 0 && !t.started.IsZero() {
		t.distance.nanoseconds.Store(int64(time.Since(t.started)))
		t.started = time.Time{}
	}
	return n, err
}

// farError is a timeout while the database is far away.
type farError struct {
	cause     error
	roundTrip time.Duration
}

func (e farError) Unwrap() error { return e.cause }

func (e farError) Error() string {
	return fmt.Sprintf("%v (the likely cause is the distance: a round trip to the database took %d ms; run relays closer to it)",
		e.cause, e.roundTrip.Milliseconds())
}

// Classify is the function Classify, but a timeout names the round-trip time if that is long.
func (db *DB) Classify(err error) *problem.Problem {
	p, roundTrip := Classify(err), db.config.distance.roundTrip()
	if p != nil && p.Code == problem.AuthenticationFailed {
		db.config.cloud.Refused()
	}
	if p == nil || roundTrip < farAway {
		return p
	}
	_, isNamed := errors.AsType[farError](err)
	isTimeout := errors.Is(err, context.DeadlineExceeded) || pgconn.Timeout(err) && !errors.Is(err, context.Canceled)
	if isTimeout && !isNamed {
		p.Err = farError{p.Err, roundTrip}
	}
	return p
}
