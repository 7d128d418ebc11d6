package sqlstore

import (
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/event"
)

// The age of a row cannot always be read from the row: the application may fill created_at with
// local time, or leave it out. So a relay remembers when a sample of the backlog first saw each
// waiting row, and reports at least the time since then as its age. A row that a sample sees for
// the first time adds no age, so this changes nothing for a fleet that keeps up.

// WaitingRows identifies the rows that a sample has read, each by a number that it keeps for life.
type WaitingRows struct {
	// Undated are the eligible rows that have no due time. They count as eligible since their insert.
	Undated []int64
	// Unsent are the other unpublished rows. It may repeat those of Undated.
	Unsent []int64
	// Postponed are those of Unsent that are not due only because their partition or topic is out.
	// PostponedSince is the earliest insert among such rows, also those that are due again.
	Postponed      []int64
	PostponedSince pgtype.Timestamptz
}

// sightings has the rows of the latest sample, so BacklogCap bounds its size.
type sightings struct {
	mu sync.Mutex
	// firstSeen is on the relay's monotonic clock, because the database's clock can be set back.
	firstSeen map[int64]time.Time
}

// AddWaitingRows raises the ages of a sample to the time for which the relay has seen its rows
// wait. It adds the postponed rows to the eligible ones, so that an outage of one partition alerts
// like any other. An eligible row is also unsent, so the unsent age is never the lower one.
func (s *Table) AddWaitingRows(b *event.Backlog, rows WaitingRows) {
	b.Eligible = min(b.Eligible+len(rows.Postponed), b.Cap)
	b.OldestEligible = max(b.OldestEligible, Age(b.SampledAt, rows.PostponedSince))
	b.OldestUnsent = max(b.OldestUnsent, b.OldestEligible)
	s.sightings.mu.Lock()
	defer s.sightings.mu.Unlock()
	now, all := time.Now(), slices.Concat(rows.Undated, rows.Postponed, rows.Unsent)
	firstSeen := make(map[int64]time.Time, len(all))
	for i, row := range all {
		since, isKnown := s.sightings.firstSeen[row]
		if !isKnown {
			since = now
		}
		firstSeen[row] = since
		b.OldestUnsent = max(b.OldestUnsent, now.Sub(since))
		if i < len(rows.Undated)+len(rows.Postponed) {
			b.OldestEligible = max(b.OldestEligible, now.Sub(since))
		}
	}
	s.sightings.firstSeen = firstSeen
}
