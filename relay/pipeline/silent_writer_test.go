package pipeline

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// silentWait is the longest wait of an event whose commit sends no notification.
const silentWait = 250*time.Millisecond + commitWait

// A writer with a lock_timeout does not notify. Once the relay has met it, it stops relying on
// notifications, however rarely that writer commits.
func TestSilentWriterAloneWaitsNoLongerThanAPoll(t *testing.T) {
	const commits, learning = 30, 1
	for _, gap := range []time.Duration{970 * time.Millisecond, 10 * time.Second, 10030 * time.Millisecond, 61 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			s, stop := startWithSequence(t, listening(make(chan struct{}), new(bool)))
			defer stop()
			for range commits {
				s.insert()(true)
				time.Sleep(gap)
			}
			waits, _, _ := s.take()
			require.Len(t, waits, commits)
			require.LessOrEqual(t, slices.Max(waits), silentWait, gap)
			require.LessOrEqual(t, slices.Max(waits[learning:]), longestPoll+commitWait, gap)
		})
	}
}
