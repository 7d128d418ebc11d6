package audit

import (
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// oldestRows follows the first eligible row of each queue from probe to probe.
type oldestRows struct {
	waiting []waiting
	readAt  time.Time
}

type waiting struct {
	event.OldestRow
	// since is when the row was first seen, or when it last had a reason to wait.
	since time.Time
	// isSlow is set if more than one probe has seen the row.
	isSlow bool
}

// update takes the oldest rows that a probe has found. With mayWait, all of them have a reason to wait.
func (h *oldestRows) update(now time.Time, snapshot event.QueueSnapshot, mayWait bool) {
	found := snapshot.OldestRows
	served := slices.DeleteFunc(slices.Clone(h.waiting), func(w waiting) bool { return slices.Contains(found, w.OldestRow) })
	next := make([]waiting, len(found))
	for i, row := range found {
		next[i] = waiting{OldestRow: row, since: now}
		known := slices.IndexFunc(h.waiting, func(w waiting) bool { return w.OldestRow == row })
		if next[i].isSlow = known >= 0; !next[i].isSlow {
			continue
		}
		if !mayWait && !slices.Contains(snapshot.LeftToOwners, row.Shard) && !slices.ContainsFunc(served, next[i].waitsFor) {
			next[i].since = h.waiting[known].since
		}
	}
	h.waiting, h.readAt = next, now
}

// waitsFor says whether a row that was served shows a backlog that drains. Claims take the oldest rows first, or, under a
// rate limit and for retries, the shards in turn: then the other rows are slow too. Newer rows that overtake at once show nothing.
func (w waiting) waitsFor(served waiting) bool {
	return served.isSlow || !served.IsRetry && served.Number <= w.Number
}

// longestWait is 0 if probes have not read the oldest rows lately, as behind the dead rows of an old snapshot.
func (h *oldestRows) longestWait() (longest time.Duration) {
	if time.Since(h.readAt) > 2*patience {
		return 0
	}
	for _, w := range h.waiting {
		longest = max(longest, h.readAt.Sub(w.since))
	}
	return longest
}
