package backlog

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// fairLimiter limits concurrent requests. The next permit goes to the namespace, and then the
// fleet, whose recent requests took the least time in total. Slow relays therefore cannot starve
// fast ones.
type fairLimiter struct {
	mu   sync.Mutex
	free int
	// waiting holds a channel per queued request. Closing it grants the permit.
	waiting map[tenant][]chan struct{}
	usage   map[tenant]time.Duration
}

// tenant is a fleet, or a whole namespace if fleet is empty.
type tenant struct {
	namespace string
	fleet     types.UID
}

func newFairLimiter(permits int) *fairLimiter {
	return &fairLimiter{free: permits, waiting: map[tenant][]chan struct{}{}, usage: map[tenant]time.Duration{}}
}

// acquire waits for a permit. Once granted, the request counts as taking the full readTimeout until
// release corrects that. A tenant with many open requests thus loses priority at once.
func (l *fairLimiter) acquire(t tenant) {
	granted := make(chan struct{})
	l.mu.Lock()
	l.waiting[t] = append(l.waiting[t], granted)
	l.grant()
	l.mu.Unlock()
	<-granted
}

// release returns a permit, and replaces the assumed duration of the request with the real one.
func (l *fairLimiter) release(t tenant, usage time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.free++
	l.charge(t, usage-readTimeout)
	l.grant()
}

func (l *fairLimiter) grant() {
	for l.free > 0 && len(l.waiting) > 0 {
		next := slices.MinFunc(slices.Collect(maps.Keys(l.waiting)), l.compare)
		close(l.waiting[next][0])
		l.waiting[next] = l.waiting[next][1:]
		if len(l.waiting[next]) == 0 {
			delete(l.waiting, next)
		}
		l.free--
		l.charge(next, readTimeout)
	}
}

func (l *fairLimiter) compare(t, other tenant) int {
	return cmp.Or(
		cmp.Compare(l.usage[tenant{namespace: t.namespace}], l.usage[tenant{namespace: other.namespace}]),
		cmp.Compare(l.usage[t], l.usage[other]),
	)
}

func (l *fairLimiter) charge(t tenant, usage time.Duration) {
	for _, key := range []tenant{t, {namespace: t.namespace}} {
		l.usage[key] = max(0, l.usage[key]+usage)
	}
}

// decay halves the recorded usage, so that a fleet that was slow regains its priority.
func (l *fairLimiter) decay() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, usage := range l.usage {
		l.usage[key] = usage / 2
		if usage < time.Millisecond {
			delete(l.usage, key)
		}
	}
}
