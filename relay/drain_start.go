package relay

import (
	"context"
	"maps"
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// Beside a busy application the table is never empty, and the relay never idle. So a drain also follows the rows that were
// committed at its start. It does not hold new rows back: the relay publishes them in their usual turn until the drain ends.

// Listings take a twentieth of the time, within these pauses.
const (
	listingPauseFactor               = 20
	minListingPause, maxListingPause = time.Second, 10 * time.Second
)

// lister returns the rows of sqlstore.Table.RowsLeft. Its first success marks the start.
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

// rowsLeft is what the listings have shown of the rows from the start.
type rowsLeft struct {
	// isDue has an entry for each row, by id.
	isDue map[string]bool
	// isComplete is set if no row that is due is missing.
	isComplete bool
}

// next takes a listing, which may include new rows if the table has no rising number. Those cannot keep a drain running,
// because a row that one complete listing lacks is not from the start. With ordering that does not hold, since only the first
// row of each key is listed; but there the numbers rise.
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

// among leaves out the refusals of other rows.
func (l rowsLeft) among(refused map[string]string) map[string]string {
	refused = maps.Clone(refused)
	maps.DeleteFunc(refused, func(row, _ string) bool { return !l.has(row) })
	return refused
}

// isStartPublished lists the rows from the start if it is time to. It reports true if none is due, or refused in this run.
func (d *Drain) isStartPublished(ctx context.Context, table drainedTable) (bool, error) {
	d.mu.Lock()
	began := time.Now()
	if d.progressAt.IsZero() || began.Before(d.nextListing) { // Before the first claim there may be no table.
		d.mu.Unlock()
		return false, nil
	}
	// If a retry succeeds during the listing, the rows behind it are missing from the list and still unpublished.
	refusedBefore := maps.Clone(d.refused)
	d.mu.Unlock()

	listed, err := table.list(ctx)

	d.mu.Lock()
	defer d.mu.Unlock()
	d.nextListing = time.Now().Add(min(max(listingPauseFactor*time.Since(began), minListingPause), maxListingPause))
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
