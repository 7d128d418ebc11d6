package wakeup

import "time"

const (
	// Above busyCommits in a window, 100 a second, polling is cheaper than notifications.
	busyCommits = 10
	window      = 100 * time.Millisecond
	// The rate of one table does not show every overload: with commits of 5 ms, NOTIFY limits all
	// tables of the server together to 200 commits a second. So the holder also probes how long a
	// notifying commit waits (wake_probe.sql). It probes after every probeEvery commits, after each
	// commit that follows a slow probe, and after the second commit of a burst.
	probeEvery                = 8
	burstGap, probeStaleAfter = 250 * time.Millisecond, time.Second
	slowProbe                 = 2 * time.Millisecond
	slowProbes                = 3
)

// load tells the holder of the wake lock when notifications could slow writers.
type load struct {
	windowStart, lastCommit, lastProbe time.Time
	isBurst                            bool
	inWindow, sinceProbe               int
	// slow counts consecutive slow probes.
	slow int
}

func (l *load) committed(now time.Time) {
	if now.Sub(l.windowStart) >= window && l.inWindow < busyCommits {
		l.windowStart, l.inWindow = now, 0
	}
	l.inWindow++
	l.sinceProbe++
	l.isBurst = now.Sub(l.lastCommit) < burstGap && now.Sub(l.lastProbe) > probeStaleAfter
	l.lastCommit = now
}

func (l *load) needsProbe() bool {
	suspectsHighLoad := l.slow > 0 || l.isBurst
	return l.sinceProbe >= probeEvery || (l.sinceProbe > 0 && suspectsHighLoad)
}

func (l *load) probed(waited time.Duration) {
	l.sinceProbe, l.lastProbe = 0, l.lastCommit
	l.slow++
	if waited < slowProbe {
		l.slow = 0
	}
}

func (l *load) isTooHigh() bool { return l.inWindow >= busyCommits || l.slow >= slowProbes }

// The pause after an overload doubles, because each new try slows the writers for a moment.
const (
	minPause = time.Second
	// queuedPause is the shortest pause after a probe has timed out behind other commits. Taking the
	// lock again would delay those commits by a fifth of a second.
	queuedPause = 8 * time.Second
	maxPause    = 16 * time.Second
)

// pause keeps a relay from the wake lock after an overload.
type pause struct {
	until  time.Time
	length time.Duration
}

func (p *pause) begin(now time.Time, atLeast time.Duration) {
	if now.Sub(p.until) > maxPause {
		p.length = 0
	}
	p.length = min(max(2*p.length, atLeast), maxPause)
	p.until = now.Add(p.length)
}
