package cost

import (
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestDrainKeepsItsBudgets(t *testing.T) {
	server := startServer(t)
	for _, b := range budgets {
		t.Run(b.name, func(t *testing.T) {
			f := newFixture(t, server, b)
			f.insert(3 * b.events)
			database.Exec(t, f.Owner, "VACUUM ANALYZE outbox")
			g := newGate(t)
			f.start(g.observe)
			f.await("the first schema check ends", g.isChecked.Load)
			if f.settings.Mapping.ByShard() { // Until the watermark has risen, claims step over the rows that they have deleted.
				f.await("the watermark rises", func() bool { return f.usage()["writers"].calls > 0 })
			}

			f.resetUsage()

			// The first batch of each shard takes the longer path of the crash table.
			start := f.drainTo(g, b.events)
			end := f.drainTo(g, 2*b.events)
			events, used := float64(end.events-start.events), end.usage.since(start.usage)
			buffers, allocations := float64(used.buffersOfWork())/events, float64(end.allocations-start.allocations)/events
			t.Logf("per event: %.2f buffers, %.2f allocations; calls and buffers: %v", buffers, allocations, used)
			if server.Options().Version < 17 {
				b.buffers += b.extraBuffers
			}
			assert.LessOrEqual(t, buffers, b.buffers, "buffers per event")
			assert.LessOrEqual(t, allocations, b.allocations, "allocations per event")

			// The batches stay in a settle that does not end. Go counts allocations per process, so
			// the drains above must not overlap.
			database.Exec(t, f.Owner, "BEGIN")
			database.Exec(t, f.Owner, "DELETE FROM outbox WHERE id = ANY ($1::text[]::int8[])", g.heldRows())
			before := f.usage()
			t.Parallel()
			background := f.awaitBackground(before)
			database.Exec(t, f.Owner, "ROLLBACK")
			share := float64(background.buffersOfOneCallEach()) / float64(end.usage.buffersOfWork())
			t.Logf("share of the background: %.3f; calls and buffers: %v", share, background)
			assert.LessOrEqual(t, share, backgroundShare, "share of the background")
		})
	}
}

// totals are the counts at one point of a drain.
type totals struct {
	events      int
	allocations uint64
	usage       usage
}

// drainTo lets the relay publish that many events in all, and a few batches more.
func (f *fixture) drainTo(g *gate, events int) (sum totals) {
	g.openUpTo(events)
	f.await("all workers wait", func() bool {
		sum.events = g.publishedIfAllWait(workers[f.settings.Mapping.ByShard()])
		return sum.events >= events
	})
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	sum.allocations, sum.usage = memory.Mallocs, f.usage()
	require.Positive(f.t, sum.usage.buffersOfWork())
	return sum
}

// workers is how many batches a relay sends at once, by whether it claims by shard.
var workers = map[bool]int{false: 3, true: 4}

// awaitBackground waits until each periodic task has run, and returns what ran since before.
func (f *fixture) awaitBackground(before usage) (since usage) {
	last := []string{"audit_head", "backlog_capacity"}
	if f.settings.Mapping.ByShard() {
		last = []string{"audit_heads", "backlog_estimate", "survey_state", "search"}
	}
	f.await("the background statements run", func() bool {
		since = f.usage().since(before)
		return !slices.ContainsFunc(last, func(name string) bool { return since[name].calls == 0 })
	})
	return since
}

// gate holds the relay's workers between the broker's answer and the settle, once they have
// published enough.
type gate struct {
	isChecked atomic.Bool

	mu               sync.Mutex
	opened           chan struct{}
	ended            <-chan struct{}
	published, limit int
	// held has the ids of the rows of each waiting worker.
	held [][]string
}

func newGate(t *testing.T) *gate {
	t.Helper()
	return &gate{opened: make(chan struct{}), ended: t.Context().Done()}
}

func (g *gate) observe(notice pipeline.Notice) {
	if _, ok := notice.(pipeline.SchemaChecked); ok {
		g.isChecked.Store(true)
	}
	n, ok := notice.(pipeline.Published)
	if !ok {
		return
	}
	g.mu.Lock()
	g.published += len(n.Batch.Events)
	if g.published < g.limit {
		g.mu.Unlock()
		return
	}
	ids, opened := make([]string, len(n.Batch.Events)), g.opened
	for i, e := range n.Batch.Events {
		ids[i] = e.Row
	}
	g.held = append(g.held, ids)
	g.mu.Unlock()
	select {
	case <-opened:
	case <-g.ended:
	}
}

func (g *gate) openUpTo(events int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	close(g.opened)
	g.opened, g.limit, g.held = make(chan struct{}), events, nil
}

func (g *gate) publishedIfAllWait(workers int) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.held) < workers {
		return 0
	}
	return g.published
}

func (g *gate) heldRows() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Concat(g.held...)
}
