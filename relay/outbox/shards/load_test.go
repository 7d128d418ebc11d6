package shards

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// simulatedFleet is one relay of two, whose claims come in equal steps.
type simulatedFleet struct {
	load
	now time.Time
	// relayCapacity is in events per second.
	relayCapacity, drawn, waiting float64
	isSpread                      bool
	// changes are the times at which the shards have spread or gathered.
	changes []time.Time
}

const simulatedStep = 200 * time.Millisecond

func (f *simulatedFleet) run(rate float64, length time.Duration) {
	for range length / simulatedStep {
		f.now = f.now.Add(simulatedStep)
		relays := 1.0
		if f.isSpread {
			relays = 2
		}
		f.drawn += rate * simulatedStep.Seconds()
		f.waiting += rate * simulatedStep.Seconds()
		published := min(f.waiting, relays*f.relayCapacity*simulatedStep.Seconds())
		f.waiting -= published
		f.claimed(f.now, int(published/relays), min(Count, Count*int(math.Ceil(f.waiting))), int64(f.drawn))
		if f.isOneRelayEnough(f.now) == f.isSpread {
			f.isSpread, f.changes = !f.isSpread, append(f.changes, f.now)
		}
	}
}

func TestNoSteadyLoadMovesTheShardsBackAndForth(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		start := time.Unix(0, 0)
		f := &simulatedFleet{now: start, relayCapacity: rapid.Float64Range(100, 100_000).Draw(t, "capacity")}
		share := rapid.Float64Range(0, 3).Draw(t, "load, as a share of one relay's capacity")
		f.run(share*f.relayCapacity, 20*time.Minute)
		if share <= 1 {
			require.Empty(t, f.changes)
		} else if share > 1.001 {
			require.Len(t, f.changes, 1)
			require.Less(t, f.changes[0].Sub(start), 2*behindAfter)
		}
	})
}

func TestShardsGatherMinutesAfterABurst(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := &simulatedFleet{now: time.Unix(0, 0), relayCapacity: rapid.Float64Range(100, 100_000).Draw(t, "capacity")}
		f.run(5*f.relayCapacity, time.Duration(rapid.IntRange(1, 30).Draw(t, "seconds of the burst"))*time.Second)
		calm := f.now
		f.run(rapid.Float64Range(0, 0.45).Draw(t, "later load")*f.relayCapacity, 20*time.Minute)
		require.Len(t, f.changes, 2)
		require.WithinRange(t, f.changes[1], calm.Add(calmFor), calm.Add(2*calmFor))
	})
}

func TestOutageTeachesNoCapacity(t *testing.T) {
	f := &simulatedFleet{now: time.Unix(0, 0), relayCapacity: 10_000}
	f.run(100, time.Minute)
	f.claimed(f.now, 10, Count, int64(f.drawn))
	f.interrupted()
	f.now = f.now.Add(time.Minute)
	f.run(100, time.Minute)
	require.Empty(t, f.changes)
}
