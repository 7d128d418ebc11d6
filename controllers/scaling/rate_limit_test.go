package scaling

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func atRateLimit(s *Sample, _ *History) { s.RateLimited = true }

func TestRateLimitHoldsOnlyScaleUps(t *testing.T) {
	t.Parallel()
	limited := policy
	limited.MaxRate = 100
	withinTarget := fleet{relays: 3, age: 12 * time.Second, arrive: 90, publish: 100, waiting: 1000, perRelay: 50, watched: time.Hour}
	for _, f := range []fleet{overloaded, withinTarget} {
		s, h := f.atNoon(atRateLimit)
		d := Decide(noon, limited, s, h)
		require.Equal(t, []any{RateLimited, f.relays}, []any{d.Reason, d.Desired})
		require.Contains(t, d.Message, "rate limit of 100 events a second")
	}
	s, h := oversized.atNoon(atRateLimit)
	require.Equal(t, BacklogLow, Decide(noon, limited, s, h).Reason)
}

// Relays that wait for a low limit are not busy, and a long wait takes only a few rows.
func TestLowRateLimitIsNamedAsTheCauseOfTheAge(t *testing.T) {
	t.Parallel()
	limited := policy
	limited.MaxRate = 1
	s, h := fleet{relays: 1, age: 90 * time.Second, arrive: 1, publish: 1, waiting: 90, watched: time.Hour}.atNoon(func(s *Sample, _ *History) {
		s.RateLimited, s.Backlog.Busy = true, &Busy{Total: time.Second, Longest: time.Second, Published: 60}
	})
	d := Decide(noon, limited, s, h)
	require.Equal(t, RateLimited, d.Reason, d.Message)
}

func TestFleetGrowsOnlyAsFarAsItsRateLimitNeeds(t *testing.T) {
	t.Parallel()
	limited := policy
	limited.MaxRate = 150
	s, h := overloaded.atNoon(nil)
	require.EqualValues(t, 4, Decide(noon, limited, s, h).Desired, "6 without a limit")
}

func TestRateLimitedFleetIsNotMeasured(t *testing.T) {
	t.Parallel()
	_, h := overloaded.atNoon(func(s *Sample, h *History) {
		s.RateLimited, s.Backlog.PublishedPerMinute = true, new(int64(60))
		h.LastScale, h.From, h.To, h.BaselineRate = noon.Add(-2*time.Minute), 1, 2, 100
	})
	require.InDelta(t, overloaded.perRelay, h.PerRelay, 0.01)
	require.Zero(t, h.BlockedUntil, "the scale-up does not count as ineffective")
	require.Positive(t, h.BaselineRate, "nor as effective")
}

func TestBrokerQuotaAddsNoRelays(t *testing.T) {
	t.Parallel()
	s, h := overloaded.atNoon(func(s *Sample, _ *History) { s.Throttled = true })
	d := Decide(noon, policy, s, h)
	require.Equal(t, []any{RateLimited, overloaded.relays}, []any{d.Reason, d.Desired})
	require.Contains(t, d.Message, "quota")
}
