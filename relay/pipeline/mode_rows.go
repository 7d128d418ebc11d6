package pipeline

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// This file has the parts of the pipeline that only a RowStore needs, which writes its claims into
// the rows.

// rowMode overlaps claim, send and settle of consecutive batches, since each of the three waits for
// a server.
type rowMode struct {
	*Pipeline
	store     RowStore
	changed   chan struct{}
	unsettled *unsettled

	mu           sync.Mutex
	retriesUntil time.Time
}

func newRowMode(p *Pipeline, store RowStore) *rowMode {
	return &rowMode{Pipeline: p, store: store, changed: make(chan struct{}, 1), unsettled: &unsettled{isOrdered: p.config.Ordered}}
}

// runWorker takes the steps of batch.go. The worker sends the next batch while a second goroutine
// settles the last one.
func (m *rowMode) runWorker(workCtx context.Context, w *worker) {
	done := make(chan attemptedBatch)
	var settler sync.WaitGroup
	settler.Go(func() {
		for attempted := range done {
			w.settling.begin(attempted.settleEnd())
			m.refundTopicOutages(workCtx, attempted)
			settlements, failed := m.settle(workCtx, attempted)
			m.unsettled.settled(attempted.batch, settlements, failed)
			m.survived(workCtx, attempted.batch, settlements)
			m.expectRows(settlements)
			w.settling.end()
		}
	})
	sendOnce := func(ctx context.Context, b event.Batch, deadline *event.Deadline) ([]event.Outcome, error) {
		return m.unsettled.sendOthers(ctx, b, deadline, w.send)
	}
	for leased := range m.claimed {
		done <- w.attempt(workCtx, leased, sendOnce)
	}
	close(done)
	settler.Wait()
}

// refundTopicOutages gives back the attempt that the claim has counted for events whose topic has
// an outage. It must precede the settle, which ends the claim.
func (m *rowMode) refundTopicOutages(workCtx context.Context, attempted attemptedBatch) {
	events := indexes(attempted.outcomes, func(o event.Outcome) bool { return o.RetryAfter > 0 })
	if len(events) > 0 {
		attempted.stopRenewal()
		m.releaseEvents(workCtx, attempted.leasedBatch, events, event.RefundOnly)
	}
}

// survived tells the store that an isolated event has not crashed the relay, so that an expired
// lease does not count as a crash (guarantee I3). It skips an event whose settlement is Fail,
// because that event is meant to become FAILED.
func (m *rowMode) survived(workCtx context.Context, b event.Batch, settled []event.Settlement) {
	if b.Isolated && settled[0].Action != event.Fail {
		ctx, cancel := settleContext(workCtx, time.Now())
		defer cancel()
		m.store.Survived(ctx, b)
	}
}

// expectRows wakes the claimer for the rows that a settle has made claimable, because no trigger
// notifies them: the next events of the settled keys, and the events that were not published.
func (m *rowMode) expectRows(settled []event.Settlement) {
	isChanged := m.config.Ordered
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, s := range settled {
		isChanged = isChanged || s.Action != event.Sent
		if s.Action == event.Retry && time.Until(m.retriesUntil) < s.Delay+longestPoll {
			m.retriesUntil = time.Now().Add(s.Delay + longestPoll)
		}
	}
	if isChanged {
		signal(m.changed)
	}
}

func (m *rowMode) release(ctx context.Context, b event.Batch, events []int, mode event.ReleaseMode) (event.RowCounts, error) {
	if mode == event.DueNow && m.config.Ordered {
		mode = event.KeepDueTime // A new due time would change the order of the key.
	}
	return m.store.Release(ctx, b, events, mode)
}

// finish has nothing to free: the rows themselves say whether they are claimed.
func (*rowMode) finish(context.Context, *leasedBatch, bool) {}

// waitToClaim never blocks. The claimer claims one batch ahead, and holds it until a worker is
// free.
func (*rowMode) waitToClaim(context.Context) error { return nil }

func (m *rowMode) limitRows(rows int) int { return m.unsettled.limit(rows) }

func (m *rowMode) maxBatches() int { return len(m.config.Publishers) + 1 }

func (*rowMode) outageLooksLikePoison() bool { return false }

func (m *rowMode) polling() polling {
	m.mu.Lock()
	defer m.mu.Unlock()
	return polling{batchWait: shortestPoll, changed: m.changed, pollUntil: m.retriesUntil}
}

// unsettled remembers the events of a RowStore that are published, but whose settle has failed
// until the lease ended. When the relay claims them again, it only settles them. A ShardStore keeps
// such a list itself.
type unsettled struct {
	isOrdered bool

	mu sync.Mutex
	// byKey has the events of each key in order. An event that has no key, or whose fleet does not
	// order by key, is stored under its row.
	byKey map[string][]unsettledEvent
	// isStuck is set if the last settle has recorded nothing.
	isStuck bool
}

type unsettledEvent struct {
	id, row  string
	attempts int
}

// maxUnsettledKeys bounds byKey, which is emptied when it grows beyond that. An entry would
// otherwise stay forever if another relay settles its event. The limit is several times the number
// of events in flight.
const maxUnsettledKeys = 50_000

func (u *unsettled) keyOf(e *event.Event) string {
	if u.isOrdered && e.Key != nil {
		return "key " + string(e.Key)
	}
	return "row " + e.Row
}

// settled must be called after every settle, with the indexes of the events for which the settle
// has failed. It remembers the published ones among them, and forgets the events that are now
// recorded.
func (u *unsettled) settled(b event.Batch, settlements []event.Settlement, failed []int) {
	published := indexes(settlements, func(s event.Settlement) bool { return s.Action == event.Sent })
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(failed)+len(u.byKey) == 0 || len(published) == 0 {
		u.isStuck = u.isStuck && len(published) == 0
		return
	}
	if u.byKey == nil || len(u.byKey) > maxUnsettledKeys {
		u.byKey = map[string][]unsettledEvent{}
	}
	u.isStuck = true
	for _, i := range published {
		e, isFailed := &b.Events[i], slices.Contains(failed, i)
		u.isStuck = u.isStuck && isFailed
		u.update(u.keyOf(e), unsettledEvent{e.ID, e.Row, e.Attempts}, isFailed)
	}
}

func (u *unsettled) update(key string, e unsettledEvent, isFailed bool) {
	known := u.byKey[key]
	switch at := slices.IndexFunc(known, e.isSame); {
	case at >= 0 && isFailed:
		known[at] = e
	case at >= 0:
		known = slices.Delete(known, at, at+1)
	case isFailed:
		known = append(known, e)
	}
	u.byKey[key] = known
	if len(known) == 0 {
		delete(u.byKey, key)
	}
}

func (e unsettledEvent) isSame(other unsettledEvent) bool {
	return e.id == other.id && e.row == other.row
}

// limit shrinks claims to one row while settles record nothing. That one event tests whether
// settles work again.
func (u *unsettled) limit(rows int) int {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.isStuck {
		return min(rows, 1)
	}
	return rows
}

// alreadyPublished reports for each event of b whether this relay has published it before, so that
// only its settle is missing. It returns nil if it remembers no events.
//
// If an event is sent again, or another relay may have sent it again, the later events of its key
// must be sent again too. Otherwise the last record of the key would not be its newest event.
func (u *unsettled) alreadyPublished(b event.Batch) (skip []bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.byKey) == 0 {
		return nil
	}
	skip = make([]bool, len(b.Events))
	skipped := map[string]int{}
	for i := range b.Events {
		e := &b.Events[i]
		key := u.keyOf(e)
		known, nth := u.byKey[key], skipped[key]
		if nth >= len(known) {
			continue
		}
		// Only an event whose lease has expired (Reclaimed) is skipped, because a replayed event must be
		// published again. claims counts the claims since this relay published the event. It is normally
		// 1, or 0 if an outage has refunded the attempt. More means that another relay may have sent the
		// event in between.
		claims := e.Attempts - known[nth].attempts
		skip[i] = known[nth].isSame(unsettledEvent{id: e.ID, row: e.Row}) && e.Reclaimed && claims >= 0
		if skip[i] {
			skipped[key]++
		}
		if !skip[i] || claims > 1 {
			u.byKey[key] = known[:skipped[key]]
		}
	}
	return skip
}

// sendOthers passes to send only the events of b that are not published yet.
func (u *unsettled) sendOthers(ctx context.Context, b event.Batch, deadline *event.Deadline, send sendFunc) ([]event.Outcome, error) {
	skip := u.alreadyPublished(b)
	if !slices.Contains(skip, true) {
		return send(ctx, b, deadline)
	}
	outcomes, all := make([]event.Outcome, len(skip)), b.Events
	var sent []int
	b.Events = nil
	for i := range all {
		if skip[i] {
			outcomes[i] = event.Outcome{Kind: event.Published, IsEarlier: true}
		} else {
			sent, b.Events = append(sent, i), append(b.Events, all[i])
		}
	}
	if len(sent) == 0 {
		return outcomes, nil
	}
	some, err := send(ctx, b, deadline)
	for nth := range min(len(some), len(sent)) {
		outcomes[sent[nth]] = some[nth]
	}
	return outcomes, err
}
