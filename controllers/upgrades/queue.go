package upgrades

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/event"
)

// startupWait is how long a new leader waits for the state of every fleet before it starts an
// upgrade.
const startupWait = time.Minute

// Queue tracks the upgrade state of all fleets. A new leader starts with an empty queue, and each
// fleet's first reconcile fills it.
type Queue struct {
	maxConcurrent int
	listFleets    func(context.Context) ([]types.NamespacedName, error)
	wake          chan event.TypedGenericEvent[types.NamespacedName]

	mu struct {
		sync.Mutex
		fleets map[types.NamespacedName]Fleet
		// since is when the first fleet was reported.
		since time.Time
		// complete is set once every fleet has been reported or the wait has timed out.
		complete bool
	}
}

// NewQueue returns a queue that allows maxConcurrent upgrades at once.
func NewQueue(maxConcurrent int, listFleets func(context.Context) ([]types.NamespacedName, error)) *Queue {
	q := &Queue{maxConcurrent: maxConcurrent, listFleets: listFleets, wake: make(chan event.TypedGenericEvent[types.NamespacedName], 100)}
	q.mu.fleets = map[types.NamespacedName]Fleet{}
	return q
}

// Triggers delivers fleets that may be next. Events can be dropped, so a waiting fleet must also
// requeue itself.
func (q *Queue) Triggers() <-chan event.TypedGenericEvent[types.NamespacedName] { return q.wake }

// Begin reports whether the waiting fleet may upgrade. If so, the upgrade counts as in progress
// until Report says otherwise.
func (q *Queue) Begin(ctx context.Context, now time.Time, f Fleet) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.mu.fleets[f.Name] = f
	if !slices.Contains(q.next(ctx, now), f.Name) {
		return false
	}
	q.mu.fleets[f.Name] = Fleet{Name: f.Name, StartedAt: now}
	return true
}

// Report records a fleet's state after a reconcile.
func (q *Queue) Report(ctx context.Context, now time.Time, f Fleet) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if before, known := q.mu.fleets[f.Name]; known && before == f {
		return
	}
	q.mu.fleets[f.Name] = f
	q.wakeNext(ctx, now)
}

// Blocked takes a fleet whose reconcile failed early out of the waiting line, where it would block
// later fleets forever.
func (q *Queue) Blocked(ctx context.Context, now time.Time, name types.NamespacedName) {
	q.mu.Lock()
	f := q.mu.fleets[name]
	q.mu.Unlock()
	f.Name, f.Waiting = name, false
	q.Report(ctx, now, f)
}

// Forget drops a deleted fleet.
func (q *Queue) Forget(name types.NamespacedName) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.mu.fleets, name)
}

func (q *Queue) next(ctx context.Context, now time.Time) []types.NamespacedName {
	if !q.isComplete(ctx, now) {
		return nil
	}
	return Next(now, slices.Collect(maps.Values(q.mu.fleets)), q.maxConcurrent)
}

// isComplete reports whether the number of upgrades in progress is known, or the wait for it has
// timed out.
func (q *Queue) isComplete(ctx context.Context, now time.Time) bool {
	q.mu.since = cmp.Or(q.mu.since, now)
	if !q.mu.complete {
		names, err := q.listFleets(ctx)
		unknown := func(name types.NamespacedName) bool { _, known := q.mu.fleets[name]; return !known }
		areAllReported := err == nil && !slices.ContainsFunc(names, unknown)
		q.mu.complete = areAllReported || now.Sub(q.mu.since) > startupWait
	}
	return q.mu.complete
}

func (q *Queue) wakeNext(ctx context.Context, now time.Time) {
	for _, name := range q.next(ctx, now) {
		select {
		case q.wake <- event.TypedGenericEvent[types.NamespacedName]{Object: name}:
		default:
		}
	}
}
