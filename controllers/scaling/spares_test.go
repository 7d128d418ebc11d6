package scaling

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// observeWithSpares adds the polls of a period that begins at from.
func (f fleet) observeWithSpares(h History, spares int32, from time.Time, period time.Duration) History {
	for at := from; at.Before(from.Add(period)); at = at.Add(poll) {
		s := f.sample(at)
		s.Spares = spares
		h = Observe(at, policy, s, h)
	}
	return h
}

func TestCapacityIsThatOfAWorkingRelay(t *testing.T) {
	t.Parallel()
	f := fleet{relays: 4, age: 20 * time.Second, arrive: 100, publish: 100, waiting: 2000}
	h := f.observeWithSpares(History{}, 3, noon.Add(-5*time.Minute), 5*time.Minute)
	require.InDelta(t, 100, h.PerRelay, 0.01)

	// The shards spread, but the reported rate is still mostly that of one relay.
	h = f.observeWithSpares(h, 0, noon, rateWindow)
	require.InDelta(t, 100, h.PerRelay, 0.01)

	f.publish = 200
	h = f.observeWithSpares(h, 0, noon.Add(rateWindow), 10*time.Minute)
	require.InDelta(t, 50, h.PerRelay, 0.01)
}

func TestCapacityFollowsBusyTimeWhileTheShardsSpread(t *testing.T) {
	t.Parallel()
	f := overloaded
	f.perRelay, f.watched = 0, 0
	_, h := f.atNoon(func(s *Sample, h *History) {
		h.Spares, h.Since = 1, noon.Add(-time.Hour)
		// The owner has been busy for 10 s, and the former spare for 4 s.
		s.Backlog.Busy = &Busy{Total: 14 * time.Second, Longest: 10 * time.Second, Published: 14 * 50}
	})
	require.InDelta(t, 50, h.PerRelay, 0.01)
}

func TestFleetWithASpareShrinksButGrowsOnlyInALastingBacklog(t *testing.T) {
	t.Parallel()
	withSpare := func(s *Sample, _ *History) { s.Spares = 1 }
	s, h := overloaded.atNoon(withSpare)
	require.Equal(t, BacklogOverTarget, Decide(noon, policy, s, h).Reason)

	h.BehindSince = noon.Add(-poll)
	d := Decide(noon, policy, s, h)
	require.Equal(t, overloaded.relays, d.Desired)
	require.Contains(t, d.Message, "1 spare is ready to take over")

	s, h = oversized.atNoon(withSpare)
	require.Equal(t, BacklogLow, Decide(noon, policy, s, h).Reason)
}

func TestSparesForAWholeWindowOutweighTheCapacity(t *testing.T) {
	t.Parallel()
	f := fleet{relays: 3, arrive: 100, publish: 100}
	for period, want := range map[time.Duration]int32{4 * time.Minute: 3, 6 * time.Minute: 2} {
		h := f.observeWithSpares(History{PerRelay: 10}, 0, noon.Add(-period-2*poll), 2*poll)
		h = f.observeWithSpares(h, 2, noon.Add(-period), period)
		s := f.sample(noon)
		s.Spares = 2
		require.Equal(t, want, Decide(noon, policy, s, Observe(noon, policy, s, h)).Desired)
	}
}

func TestScaleUpWhoseRelaysStaySparesIsReverted(t *testing.T) {
	t.Parallel()
	f := overloaded
	f.relays = 2
	// Even a gain is no effect of relays that have no shards.
	scaled := History{LastScale: noon, From: 1, To: 2, BaselineRate: float64(f.publish) / 2}
	require.Zero(t, f.observeWithSpares(scaled, 0, noon, 5*time.Minute).RevertTo)
	require.EqualValues(t, 1, f.observeWithSpares(scaled, 1, noon, 5*time.Minute).RevertTo)

	f.age = policy.TargetBacklogAge / 2
	require.EqualValues(t, 1, f.observeWithSpares(scaled, 1, noon, 4*time.Minute).RevertTo, "this age allows no scale-down")
	f.age = 0
	require.Zero(t, f.observeWithSpares(scaled, 1, noon, 4*time.Minute).BlockedUntil, "the load has passed")
}

func TestBacklogInOneShardKeepsNoAddedRelays(t *testing.T) {
	t.Parallel()
	for _, relays := range []int{1, 2} {
		tell(t, scenario{arrivals: constant(1.3 * linkRate), perRelay: linkRate, relays: relays, keys: 1, hasSpares: true}, func(s story) {
			sizes := s.sizes()
			assert.True(t, s.hasIneffectiveScaleUp())
			for i := 2; i < len(sizes); i += 2 {
				assert.Equal(t, sizes[0], sizes[i], "each step is reverted")
			}
			assert.Less(t, s.relayMinutes, float64(50*relays+50))
		})
	}
}

func TestBacklogInThreeShardsKeepsTheRelaysThatHelp(t *testing.T) {
	t.Parallel()
	tell(t, scenario{arrivals: constant(1.5 * linkRate), perRelay: linkRate, keys: 3, keysReported: true, hasSpares: true}, func(s story) {
		assert.False(t, s.hasIneffectiveScaleUp())
		assert.LessOrEqual(t, s.decisions[len(s.decisions)-1].age, float64(simulatedTarget))
	})
}
