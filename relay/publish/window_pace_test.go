package publish

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

func (w *window) bytes() int {
	bytes, _ := w.state()
	return bytes
}

// drive gives a window twenty full rounds with the default timeout, and returns the longest time
// until a response. The link is behind a proxy, so that no send time shows.
func drive(w *window, latency time.Duration, bytesPerSecond int) (longest time.Duration) {
	for range 20 {
		bytes := min(w.bytes(), maxRoundBytes)
		took := latency + time.Duration(bytes)*time.Second/time.Duration(bytesPerSecond)
		w.update(pace{bytes: bytes, sendTime: targetSendTime / 8, took: took}, 17*time.Second)
		longest = max(longest, took)
	}
	return longest
}

func TestSlowBrokerOnAWideLinkGetsFullRounds(t *testing.T) {
	const wide = 1 << 30
	for _, latency := range []time.Duration{300 * time.Millisecond, 6 * time.Second, 10 * time.Second} {
		var fresh, running window
		drive(&fresh, latency, wide)
		require.GreaterOrEqual(t, fresh.bytes(), maxRoundBytes, latency)

		drive(&running, time.Millisecond, wide)
		before := running.bytes()
		drive(&running, latency, wide)
		require.Equal(t, before, running.bytes(), latency)
	}
}

func TestResponsesStayWithinTheirTimeoutBehindAProxy(t *testing.T) {
	for _, bytesPerSecond := range []int{15_000, 80_000, 600_000} {
		require.Less(t, drive(new(window), 20*time.Millisecond, bytesPerSecond), 11*time.Second, bytesPerSecond)
	}
}

func TestClaimsAreLimitedOnlyWhileTheLinkHoldsRoundsUp(t *testing.T) {
	const timeout, quick, noLimit = 17 * time.Second, targetSendTime / 8, int64(math.MaxInt64)
	synctest.Test(t, func(t *testing.T) {
		var w window
		for _, round := range []pace{
			{bytes: 1000, sendTime: quick, took: time.Millisecond},
			{bytes: 90_000, sendTime: quick, took: time.Second},
			{bytes: 900_000, sendTime: quick, hasTimedOut: true},
			{bytes: 1000, sendTime: quick, took: 10 * time.Second},
		} {
			w.update(round, timeout)
			require.Equal(t, noLimit, w.claimBytes(), "%+v", round)
			require.LessOrEqual(t, w.bytes(), max(minWindow, 8*round.bytes))
		}
		w.update(pace{bytes: 400_000, sendTime: 2 * targetSendTime, took: 2 * targetSendTime}, timeout)
		require.EqualValues(t, 200_000, w.claimBytes())
		time.Sleep(narrowFor)
		require.Equal(t, noLimit, w.claimBytes())
	})
}

func TestLinkIsTooSlowOnlyWhileFewBytesKeepMoving(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c ClusterState
		move := func(bytesPerSecond uint64, seconds int) event.Link {
			for range seconds {
				c.link.noteProgress(bytesPerSecond, slowRequest)
				time.Sleep(time.Second)
			}
			return c.Link()
		}
		quickRound := func() event.Link {
			c.window.update(pace{bytes: 1000, sendTime: targetSendTime / 8, took: time.Millisecond}, 17*time.Second)
			return c.Link()
		}
		require.Equal(t, event.LinkUnknown, c.Link())
		require.Equal(t, event.LinkFast, quickRound())
		require.Equal(t, event.LinkUnknown, move(1000, 2), "a hiccup")
		require.Equal(t, event.LinkUnknown, move(100_000, 12))
		require.Equal(t, event.LinkTooSlow, move(37_500, 12))
		time.Sleep(tooSlowFor)
		require.Equal(t, event.LinkUnknown, quickRound())
		time.Sleep(fastAfter)
		require.Equal(t, event.LinkUnknown, c.Link(), "an idle link shows nothing")
		require.Equal(t, event.LinkFast, quickRound())
	})
}

func TestLinkIsTooSlowOnlyIfItsRequestsAre(t *testing.T) {
	const look = 250 * time.Millisecond
	for name, c := range map[string]struct {
		bytesPerSecond  uint64
		sendTime, pause time.Duration
		isTooSlow       bool
	}{
		"a rare large event on a wide link":    {400_000, 2 * look, 3 * time.Second, false},
		"a rare slow request at 1 Mbit/s":      {125_000, 3 * time.Second, 6 * time.Second, false},
		"small requests to a distant broker":   {30_000, 3 * look, 0, false},
		"one worker at 300 kbit/s":             {37_500, targetSendTime - look, look, true},
		"requests that take long at 50 kbit/s": {6250, 12 * time.Second, look, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var state ClusterState
			for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(c.pause) {
				// The first look at a request reports nothing.
				time.Sleep(look)
				for followedFor := look; followedFor < c.sendTime; followedFor += look {
					time.Sleep(look)
					state.link.noteProgress(c.bytesPerSecond/4, followedFor)
					if !c.isTooSlow || time.Since(began) > 10*time.Second {
						require.Equal(t, c.isTooSlow, state.Link() == event.LinkTooSlow, "%s, after %s", name, time.Since(began))
					}
				}
			}
		})
	}
}

func TestOneStallDoesNotKeepALinkTooSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c ClusterState
		c.link.noteProgress(1000, 8*time.Second)
		for range 10 {
			time.Sleep(time.Second)
			c.link.noteProgress(1000, slowRequest/4)
		}
		require.Equal(t, event.LinkUnknown, c.Link())
	})
}
