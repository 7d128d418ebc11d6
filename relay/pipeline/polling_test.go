package pipeline

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/relayfleet/relayfleet/relay/event"
)

func TestNextStep(t *testing.T) {
	const ms = time.Millisecond
	for name, test := range map[string]struct {
		given situation
		sleep time.Duration
		then  step
	}{
		"a signal is followed at once":           {situation{isSignalled: true, batchWait: 7 * ms, sinceClaim: 20 * ms}, 0, claim},
		"a signal waits for the batch to gather": {situation{isSignalled: true, batchWait: 7 * ms, sinceClaim: 2 * ms}, 5 * ms, claim},
		"a spare follows a signal of the store":  {situation{isSignalled: true, isSpare: true}, 0, claim},
		"a spare never peeks":                    {situation{isSpare: true, canPeek: true, sinceClaim: 500 * ms}, 1000 * ms, claim},

		"without a sequence the relay polls":   {situation{pollInterval: 20 * ms, isDrained: true}, 20 * ms, claim},
		"a poll waits for the batch to gather": {situation{pollInterval: 3 * ms, batchWait: 7 * ms}, 7 * ms, claim},
		"an overdue poll does not wait":        {situation{pollInterval: 20 * ms, sinceClaim: 30 * ms, canPeek: true}, 0, claim},
		"the slowest polls are at the ticks":   {situation{pollInterval: 125 * ms}, 40 * ms, claim},

		"peeks come between polls":             {situation{canPeek: true, pollInterval: 20 * ms}, 4 * ms, peek},
		"a peek waits for the batch to gather": {situation{canPeek: true, isDrained: true, batchWait: 9 * ms}, 7 * ms, peek},
		"an insert gets time to commit":        {situation{canPeek: true, isDrained: true, hasDrawn: true}, 2 * ms, claim},
		"peeks slow down with the silence":     {situation{canPeek: true, isDrained: true, sinceInsert: time.Second}, 50 * ms, peek},
		"the slowest peeks are at the ticks":   {situation{canPeek: true, isDrained: true, sinceInsert: time.Hour}, 40 * ms, peek},
		"an open writer needs polls":           {situation{canPeek: true, pollInterval: 125 * ms, sinceInsert: time.Hour}, 40 * ms, claim},
		"a drained table is still checked":     {situation{canPeek: true, isDrained: true, sinceClaim: 1499 * ms}, 4 * ms, claim},

		"a notified relay polls for silent writers": {situation{expectsSignals: true, pollInterval: 3 * ms, canPeek: true}, 165 * ms, claim},
		"a peek is enough for that once drained":    {situation{expectsSignals: true, canPeek: true, isDrained: true}, 165 * ms, peek},
	} {
		test.given.untilTick = 40 * ms
		sleep, then := nextStep(test.given)
		assert.Equal(t, test.sleep, sleep, name)
		assert.Equal(t, test.then, then, name)
	}
}

// A relay loses its shards after twice IdleClaimEvery without a claim. The test follows a whole
// wait, in which anything but the time since the last claim may change between two steps.
func TestNextStepClaimsBeforeARelayLosesItsShards(t *testing.T) {
	const latestClaim = event.IdleClaimEvery + 2*event.Tick
	require.Less(t, latestClaim, 2*event.IdleClaimEvery)
	situations := rapid.Custom(func(t *rapid.T) situation {
		between := func(name string, low, high time.Duration) time.Duration {
			return time.Duration(rapid.Int64Range(int64(low), int64(high)).Draw(t, name))
		}
		flag := func(name string) bool { return rapid.Bool().Draw(t, name) }
		return situation{
			sinceInsert: between("sinceInsert", 0, time.Hour), untilTick: between("untilTick", time.Millisecond, event.Tick),
			batchWait: between("batchWait", 0, shardBatchWait), pollInterval: between("pollInterval", 0, longestPoll),
			isSignalled: flag("isSignalled"), hasDrawn: flag("hasDrawn"), isSpare: flag("isSpare"),
			expectsSignals: flag("expectsSignals"), canPeek: flag("canPeek"), isDrained: flag("isDrained"),
		}
	})
	rapid.Check(t, func(t *rapid.T) {
		// Few random situations lead to a peek, so this one is made to keep the relay peeking.
		idle := situations.Draw(t, "idle")
		idle.isSignalled, idle.hasDrawn, idle.isSpare, idle.canPeek, idle.isDrained = false, false, false, true, true
		changes := rapid.SliceOfN(situations, 20, 20).Draw(t, "changes")
		for then := peek; then == peek; {
			for _, s := range append(changes, idle) {
				s.sinceClaim = idle.sinceClaim
				sleep, next := nextStep(s)
				if s.sinceClaim+sleep > latestClaim || (next == peek && sleep <= 0) {
					t.Fatalf("the claimer sleeps for %s in %+v", sleep, s)
				}
			}
			var sleep time.Duration
			sleep, then = nextStep(idle)
			idle.sinceClaim += sleep
		}
	})
}
