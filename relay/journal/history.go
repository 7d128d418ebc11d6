package journal

import (
	"sync/atomic"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// History has the generations that a process knows to be durable. It outlives sessions, and so shows that the table has gone
// back in time or was emptied, which the table itself cannot show (invariant 11). The zero value knows none.
type History struct {
	generations [settings.Shards]atomic.Int64
}

// Generations are by shard. 0 stands for a record that was never seen.
func (h *History) Generations() []int64 {
	generations := make([]int64, len(h.generations))
	for shard := range generations {
		generations[shard] = h.generations[shard].Load()
	}
	return generations
}

func (h *History) setDurable(shard, generation int64) { h.generations[shard].Store(generation) }
