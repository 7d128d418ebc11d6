package event

import (
	"math/rand/v2"
	"time"
)

// Tick aligns the periodic work of a relay: waits for its multiples end together. Waking the process costs an idle relay
// more than the work does.
const Tick = 125 * time.Millisecond

// tickOffset keeps different relays out of step.
var tickOffset = rand.N(time.Second) //nolint:gosec // Jitter needs no secrecy.

// UntilNext returns the time to the next multiple of period.
func UntilNext(period time.Duration) time.Duration {
	now := time.Now().Add(tickOffset)
	return now.Truncate(period).Add(period).Sub(now)
}
