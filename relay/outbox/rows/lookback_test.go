package rows

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A snapshot is held for an hour, and a scan costs 2 ms for each second of dead entries.
func TestLookbackFollowsItsBudget(t *testing.T) {
	const claim, slowdown = 300 * time.Millisecond, 500
	var l lookback
	now := time.Now()
	look := func(held time.Duration) (extra time.Duration) {
		now = now.Add(lookbackPace.Max)
		extra = min(now.Sub(l.below(now)), held) / slowdown
		l.finished(recentScan, now, claim)
		l.finished(lookbackScan, now, claim+extra)
		return extra
	}
	l.finished(fullScan, now, time.Millisecond)
	look(0)
	require.Zero(t, l.below(now), "a claim that is slow by itself does not limit the depth")
	for held := time.Duration(0); held < time.Hour; held += lookbackPace.Max {
		require.Less(t, look(held), 2*lookbackBudget)
		require.GreaterOrEqual(t, l.depth, slowdown*lookbackBudget/2)
	}
	for range 10 {
		look(0)
	}
	require.Zero(t, l.below(now))

	l.failed(now, time.Millisecond)
	look(0)
	require.Equal(t, minLookback, now.Sub(l.below(now)))
}
