package observe

import (
	"sync"
	"time"
)

// lineLimit allows eventLinesPerMinute lines in the minute that begins with the first.
type lineLimit struct {
	mu      sync.Mutex
	since   time.Time
	lines   int
	byCause map[lineCause]int
}

type lineCause struct{ topic, reason string }

func (l *lineLimit) allow() bool { return l.allowFor(lineCause{}, eventLinesPerMinute) }

// allowFor also limits the lines of one cause, so that it cannot hide other causes.
func (l *lineLimit) allowFor(cause lineCause, perMinute int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.since) >= time.Minute {
		l.since, l.lines, l.byCause = time.Now(), 0, map[lineCause]int{}
	}
	if l.lines == eventLinesPerMinute || l.byCause[cause] == perMinute {
		return false
	}
	l.lines++
	l.byCause[cause]++
	return true
}

// repeatedLine writes a line at once, and then the sums of its repeats once a minute. The sums of a relay's last minute are
// only in its metrics.
type repeatedLine struct {
	write func(counts []int)

	mu        sync.Mutex
	isWaiting bool
	sums      []int
}

func (r *repeatedLine) add(counts ...int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sums == nil {
		r.sums = make([]int, len(counts))
	}
	for i, count := range counts {
		r.sums[i] += count
	}
	if !r.isWaiting {
		r.flush()
	}
}

// flush needs mu.
func (r *repeatedLine) flush() {
	if r.isWaiting = r.sums != nil; !r.isWaiting {
		return
	}
	r.write(r.sums)
	r.sums = nil
	time.AfterFunc(time.Minute, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.flush()
	})
}
