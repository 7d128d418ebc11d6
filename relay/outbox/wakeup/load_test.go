package wakeup

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"
)

func TestLoadIsTooHighAbove100CommitsASecond(t *testing.T) {
	for gap, want := range map[time.Duration]bool{50 * time.Millisecond: false, 12 * time.Millisecond: false, 8 * time.Millisecond: true} {
		var l load
		for i := range 1000 {
			l.committed(time.Unix(0, 0).Add(time.Duration(i) * gap))
		}
		require.Equal(t, want, l.isTooHigh(), gap)
	}
}

func TestOnlyConsecutiveSlowProbesAreAnOverload(t *testing.T) {
	var l load
	for _, waited := range []time.Duration{slowProbe, slowProbe, 0, slowProbe, slowProbe} {
		l.probed(waited)
		require.False(t, l.isTooHigh())
		l.committed(l.lastCommit.Add(burstGap))
		require.Equal(t, waited > 0, l.needsProbe())
	}
	l.probed(slowProbe)
	require.True(t, l.isTooHigh())
}

func TestSecondCommitOfABurstIsProbed(t *testing.T) {
	var l load
	var probes []bool
	now := time.Now()
	for _, gap := range []time.Duration{0, time.Second, time.Second, window, window, window} {
		now = now.Add(gap)
		l.committed(now)
		probes = append(probes, l.needsProbe())
		if l.needsProbe() {
			l.probed(0)
		}
	}
	require.Equal(t, []bool{false, false, false, true, false, false}, probes)
}

func TestPauseGrowsUntilTheOverloadsEnd(t *testing.T) {
	var p pause
	var seconds []float64
	for _, calm := range []time.Duration{0, 0, 0, 0, 0, 0, time.Minute} {
		now := p.until.Add(calm)
		p.begin(now, minPause)
		seconds = append(seconds, p.until.Sub(now).Seconds())
	}
	require.Equal(t, []float64{1, 2, 4, 8, 16, 16, 1}, seconds)
}

func TestHandoverDoesNotProlongARecentPause(t *testing.T) {
	w := New(Config{})
	w.pause = pause{until: time.Now().Add(-time.Second), length: queuedPause}
	w.notified.Store(true)
	w.Receive(nil, &pgconn.Notification{Payload: "pause 0s"})
	require.False(t, w.Notified())
	require.False(t, w.pause.until.After(time.Now()))
}
