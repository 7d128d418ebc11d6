package relay

import (
	"context"
	"time"

	"github.com/relayfleet/relayfleet/relay/report"
)

const (
	// confirmEvery must fit several times into the idle timeout of the session that holds the ownership lock.
	confirmEvery = 4 * time.Second
	// handoverEvery polls for the exit of relays with the previous configuration. It is short: the table has no active
	// relay until the next poll.
	handoverEvery = 500 * time.Millisecond
	// standbyEvery polls for the exit of another fleet. Each poll reads all locks of the server.
	standbyEvery       = 5 * time.Second
	ownershipRetryWait = time.Second
)

// keepOwnership holds the table for this fleet from the first claim to the last settle (guarantee I11).
func (r *Relay) keepOwnership(ctx context.Context) {
	if r.config.CheckOwnership == nil {
		r.table.reset()
		return
	}
	for ctx.Err() == nil {
		if !r.table.isHealthy() && (Sleep(ctx, r.table.probeWait()) != nil || r.database.waitHealthy(ctx) != nil) {
			return
		}
		err := runCheck(ctx, r.config.CheckOwnership)
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			r.table.reset()
			confirmed, cancel := context.WithTimeout(ctx, confirmEvery)
			_ = r.table.waitTripped(confirmed) // A timeout also calls for the next check.
			cancel()
		default:
			_ = Sleep(ctx, r.ownershipFailed(err)) // The loop sees that ctx has ended.
		}
	}
}

// ownershipFailed trips the table's breaker and returns the wait until the next try.
func (r *Relay) ownershipFailed(err error) time.Duration {
	r.table.trip(err)
	switch r.config.Diagnose(Table, err).Code {
	case report.TableOwnedBy:
		return standbyEvery
	case report.RelaysOfBefore:
		r.awaitedHandover.Store(true)
		return handoverEvery
	case report.Unreachable:
		r.database.trip(err) // No claim runs without ownership, so no claim would notice.
		return ownershipRetryWait
	default:
		return ownershipRetryWait
	}
}

// storeFailed trips the breaker that a claim or renewal error belongs to.
func (r *Relay) storeFailed(err error) {
	if r.config.Diagnose(Table, err).Code != report.TableNotOwned {
		r.database.trip(err)
		return
	}
	if r.table.isHealthy() { // A tripped breaker may have a more precise cause.
		r.table.trip(err)
	}
}
