package relay

import (
	"context"
	"maps"
	"time"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// While an application keeps writing, the table is never empty and the relay is never idle. So a
// drain also tracks the rows that were committed at its start, and ends when those are published.
// Until then, the relay publishes newer rows as usual.

// listingPace sets the wait between two listings, the queries for the rows that a drain still has
// to publish.
var listingPace = job.Pace{Factor: 20, Min: time.Second, Max: 10 * time.Second}

// lister lists the rows that a drain still waits for (see sqlstore.Table.RowsLeft). Its first
// successful call defines the start of the drain.
type lister func(context.Context) ([]sqlstore.WaitingRow, error)

func (r *Relay) listerOfRowsLeft() lister {
	var start *sqlstore.DrainStart
	return func(ctx context.Context) ([]sqlstore.WaitingRow, error) {
		if start == nil {
			marked, err := r.table.StartDrain(ctx)
			if err != nil {
				return nil, err
			}
			start = &marked
		}
		var published []int64
		if store, ok := r.store.(*shards.Store); ok {
			published = store.PendingRemoval()
		}
		return r.table.RowsLeft(ctx, *start, published)
	}
}

// rowsLeft has the rows that were committed when the drain began and are still unpublished, as far
// as the listings have shown them.
type rowsLeft struct {
	// isDue says for each row id whether the row is due now, or only later.
	isDue map[string]bool
	// isComplete is set if the latest listing returned all due rows, without reaching its row
	// limit.
	isComplete bool
}

// next returns the state after another listing.
//
// Without a column that increases with every insert, a listing may include rows that were inserted
// after the drain began. They must not keep the drain running, so next ignores a row that the
// previous complete listing did not have. With ordering by key it accepts all rows: such a table
// always has that column, and a listing shows only the first row of each key, so older rows keep
// appearing.
func (l rowsLeft) next(listed []sqlstore.WaitingRow, isOrdered bool) rowsLeft {
	due := 0
	for _, row := range listed {
		if row.IsDue {
			due++
		}
	}
	next := rowsLeft{isDue: make(map[string]bool, len(listed)), isComplete: due < sqlstore.BacklogCap}
	takesAll := isOrdered || !l.isComplete || !next.isComplete
	for _, row := range listed {
		if takesAll || l.has(row.ID) {
			next.isDue[row.ID] = next.isDue[row.ID] || row.IsDue // Partitions can share an id.
		}
	}
	return next
}

func (l rowsLeft) has(row string) bool {
	_, has := l.isDue[row]
	return has
}

func (l rowsLeft) hasDue() bool {
	for _, isDue := range l.isDue {
		if isDue {
			return true
		}
	}
	return false
}

func (l rowsLeft) hasAllOf(earlier rowsLeft) bool {
	for row := range earlier.isDue {
		if !l.has(row) {
			return false
		}
	}
	return true
}

// among returns the entries of refused whose rows are in l.
func (l rowsLeft) among(refused map[string]string) map[string]string {
	refused = maps.Clone(refused)
	maps.DeleteFunc(refused, func(row, _ string) bool { return !l.has(row) })
	return refused
}

// isStartPublished reports whether the rows that were committed when the drain began are done: none
// of them is due, and none waits for a retry after a refusal in this run. Between two listings it
// reports false.
func (d *Drain) isStartPublished(ctx context.Context, table drainedTable) (bool, error) {
	d.mu.Lock()
	began := time.Now()
	if d.progressAt.IsZero() || began.Before(d.nextListing) { // Before the first claim there may be no table.
		d.mu.Unlock()
		return false, nil
	}
	// Remember which events wait for a retry before the query. If a retry succeeds while the query
	// runs, the result lacks the later rows of that key, and the drain would end too early.
	refusedBefore := maps.Clone(d.refused)
	d.mu.Unlock()

	listed, err := table.list(ctx)

	d.mu.Lock()
	defer d.mu.Unlock()
	d.nextListing = time.Now().Add(listingPace.After(time.Since(began)))
	if err != nil {
		return false, err
	}
	left := d.left.next(listed, table.isOrdered)
	if !left.hasAllOf(d.left) {
		d.progressAt = time.Now()
	}
	d.left = left
	return !left.hasDue() && len(left.among(refusedBefore))+len(left.among(d.refused)) == 0, nil
}
