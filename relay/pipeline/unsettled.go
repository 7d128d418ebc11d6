package pipeline

import (
	"context"
	"slices"
	"sync"

	"github.com/relayfleet/relayfleet/relay/event"
)

// unsettled remembers the events of a RowStore that are published, but whose settle has failed until the lease ended.
// When the relay claims them again, it only settles them. A ShardStore keeps such a list itself.
type unsettled struct {
	isOrdered bool

	mu sync.Mutex
	// byKey has the events of each key in order. An event without an order is a key of its own.
	byKey map[string][]unsettledEvent
	// isStuck: the last settle has recorded nothing.
	isStuck bool
}

type unsettledEvent struct {
	id, row  string
	attempts int
}

// maxUnsettledKeys is several times the events in flight. Other relays may have settled old entries.
const maxUnsettledKeys = 50_000

func (u *unsettled) keyOf(e *event.Event) string {
	if u.isOrdered && e.Key != nil {
		return "key " + string(e.Key)
	}
	return "row " + e.Row
}

// settled takes the events of a batch whose settle has failed, by index.
func (u *unsettled) settled(b event.Batch, settlements []event.Settlement, failed []int) {
	published := indexes(settlements, event.Sent)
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
	if u.byKey[key] = known; len(known) == 0 {
		delete(u.byKey, key)
	}
}

func (e unsettledEvent) isSame(other unsettledEvent) bool {
	return e.id == other.id && e.row == other.row
}

// limit lets single events probe whether settles work again.
func (u *unsettled) limit(rows int) int {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.isStuck {
		return min(rows, 1)
	}
	return rows
}

// alreadyPublished marks the events of b that need no send, or returns nil. Once anyone may have repeated an event, the later
// ones of its key are repeated too, so that the key ends with its newest.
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
		// A replayed event must be published, and is not reclaimed. An outage may have refunded the attempt.
		claims := e.Attempts - known[nth].attempts
		if skip[i] = known[nth].isSame(unsettledEvent{id: e.ID, row: e.Row}) && e.Reclaimed && claims >= 0; skip[i] {
			skipped[key]++
		}
		if !skip[i] || claims > 1 {
			u.byKey[key] = known[:skipped[key]]
		}
	}
	return skip
}

// publishOnlyOnce is a Publisher that leaves out unsettled events.
type publishOnlyOnce struct {
	Publisher
	unsettled *unsettled
}

func (p publishOnlyOnce) Publish(ctx context.Context, b event.Batch, deadline *event.Deadline) ([]event.Outcome, error) {
	skip := p.unsettled.alreadyPublished(b)
	if !slices.Contains(skip, true) {
		return p.Publisher.Publish(ctx, b, deadline)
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
	some, err := p.Publisher.Publish(ctx, b, deadline)
	for nth := range min(len(some), len(sent)) {
		outcomes[sent[nth]] = some[nth]
	}
	return outcomes, err
}
