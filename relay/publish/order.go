package publish

import (
	"slices"

	"github.com/relayfleet/relayfleet/relay/event"
)

// With ordering, an unpublished event blocks the later events of its key in the batch. They stay
// Unsent and are claimed again after it. A rejected event blocks too: it may be retried until the
// store records it as FAILED. "Key" means Event.OrderKey here, which with ordering mode Table is
// the same for all events.
//
// Across batches the store keeps the order, because a key is in one batch at a time. Within a
// partition, a chunk is sent only after the previous chunk has a known outcome.

func (c Config) blocksKey(o event.Outcome) bool {
	switch o.Kind {
	case event.RetriableError, event.Unknown, event.PermanentError:
		return c.Ordered
	case event.Published, event.Unsent:
	}
	return false
}

// removeBlocked removes events that are blocked by an earlier event of their key from the queues.
func (d *delivery) removeBlocked() {
	if !d.config.Ordered {
		return
	}
	first := map[string]int{} // index of each key's first blocking event
	for i := range d.events {
		if key := d.events[i].OrderKey(); key != nil && d.config.blocksKey(d.outcomes[i]) {
			if _, known := first[string(key)]; !known {
				first[string(key)] = i
			}
		}
	}
	if len(first) == 0 {
		return
	}
	isBlocked := func(i int) bool {
		blocker, blocked := first[string(d.events[i].OrderKey())]
		return blocked && d.events[i].OrderKey() != nil && blocker < i
	}
	for _, q := range d.queues {
		q.chunks = d.without(q.chunks, isBlocked)
	}
}

// without rebuilds chunks without their blocked events. A chunk that may be appended must not
// change, or the broker could not deduplicate it.
func (d *delivery) without(chunks []*chunk, isBlocked func(int) bool) []*chunk {
	var kept []*chunk
	for _, c := range chunks {
		if c.mayBeAppended || !slices.ContainsFunc(c.events, isBlocked) {
			kept = append(kept, c)
			continue
		}
		if events := slices.DeleteFunc(slices.Clone(c.events), isBlocked); len(events) > 0 {
			kept = append(kept, d.rechunk(events))
		}
	}
	return kept
}
