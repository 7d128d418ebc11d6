package lab

import (
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// shardModel is the expected state of a Queue table. It says which batches are allowed, not which
// one a claim returns.
type shardModel struct {
	order sqlstore.Order
	// rows are in the order of their insertion.
	rows []*queueRow
}

// queueRow is an event. A failover resets only its record.
type queueRow struct {
	id, key       string
	number, shard int64
	// follows are the preceding events that were committed before this one was inserted.
	follows   []*queueRow
	published bool
	// skipped: later events were allowed to overtake it.
	skipped bool
	queueRecord
}

// queueRecord is the part of an event that the table stores.
type queueRecord struct {
	// status is uncommitted, ready, sent, failed, gone (deleted by the user) or lost (rolled back).
	status   string
	attempts int
	// delayed is true until a retry is due.
	delayed bool
	// isCleared is set once the user has cleared failed_at, which leaves a due time in the past.
	isCleared bool
}

const uncommitted = "uncommitted"

func (w *queueRow) String() string { return fmt.Sprintf("%d(%s)", w.number, w.key) }

func (m *shardModel) withStatus(statuses ...string) []*queueRow {
	return slices.DeleteFunc(slices.Clone(m.rows), func(w *queueRow) bool { return !slices.Contains(statuses, w.status) })
}

func (m *shardModel) find(id string) *queueRow {
	return m.rows[slices.IndexFunc(m.rows, func(w *queueRow) bool { return w.id == id })]
}

// precedes reports whether ordering puts a before b. Events without a key have an order only if the
// whole table has one.
func (m *shardModel) precedes(a, b *queueRow) bool {
	haveSameKey := a.key != "" && a.key == b.key
	return m.order.ByKey && (haveSameKey || m.order.OrdersTable) && a.number < b.number
}

// earlier returns the events with one of the statuses that precede w.
func (m *shardModel) earlier(w *queueRow, statuses ...string) []*queueRow {
	return slices.DeleteFunc(m.withStatus(statuses...), func(other *queueRow) bool { return !m.precedes(other, w) })
}

// blockers returns the events that w must wait for, unless they come before it in its batch.
func (m *shardModel) blockers(w *queueRow) []*queueRow {
	if m.order.Halt {
		return m.earlier(w, ready, failed)
	}
	return m.earlier(w, ready)
}

// claimable returns the events that wait for nothing.
func (m *shardModel) claimable() []*queueRow {
	return slices.DeleteFunc(m.withStatus(ready), func(w *queueRow) bool { return w.delayed || len(m.blockers(w)) > 0 })
}

func (m *shardModel) checkBatch(batch []*queueRow) error {
	for i, w := range batch {
		if w.status != ready || w.delayed || slices.Contains(batch[:i], w) {
			return fmt.Errorf("%s is claimed twice or is not due: %+v", w, w.queueRecord)
		}
		for _, blocker := range m.blockers(w) {
			if !slices.Contains(batch[:i], blocker) {
				return fmt.Errorf("%s is claimed before %s: %+v", w, blocker, blocker.queueRecord)
			}
		}
	}
	return nil
}

// publish checks the order of first publications.
func (w *queueRow) publish() error {
	for _, earlier := range w.follows {
		if !earlier.published && !earlier.skipped {
			return fmt.Errorf("%s is published before %s", w, earlier)
		}
	}
	w.published = true
	return nil
}

func (m *shardModel) settle(w *queueRow, action event.Action, attempts int) (counts event.RowCounts) {
	switch action {
	case event.Sent:
		w.status, counts.Sent = sent, 1
	case event.Retry:
		w.attempts, w.delayed, counts.Retried = attempts, true, 1
	case event.Fail:
		w.status, w.attempts, w.skipped, counts.Failed = failed, attempts, w.skipped || !m.order.Halt, 1
	case event.Leave:
	}
	return counts
}
