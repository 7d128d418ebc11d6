package cursor

// An old snapshot keeps every deleted row, and a statement has to step over them. So that searches for low rows and samples
// of the backlog do not step over the same ones until they time out, each shard has a second position for them.

// Lookback is how many numbers below the watermark are searched each time. An application that draws its numbers in
// blocks inserts rows there.
const Lookback = 10_000

// SearchLimit is the highest value of SampleFrom. It stays below long writers, because only a claim notices their end.
func (v *View) SearchLimit() int64 {
	limit := v.watermark.value
	for _, below := range v.watermark.longWriters {
		limit = min(limit, below)
	}
	return max(limit, Start+Lookback) - Lookback
}

// SampleFrom is where a sample of the backlog and a search of recent numbers start: as far as searches or scans have come.
// A low row counts once a search has found it.
func (v *View) SampleFrom(shard int64) int64 {
	s := &v.shards[shard]
	return max(s.searchFrom, min(s.position, v.SearchLimit()))
}

// Search is the result of a search for the first queued row of one shard.
type Search struct {
	Shard int64
	// First is the row's number, or End. Without a lower row, the next search starts at Next.
	First, Next int64
	// NumbersFromRows is set if the sequence cannot be read, so the watermark may have followed one number that was far too high.
	NumbersFromRows bool
}

// Searched notes a search that was planned from before, and rewinds the shard if scans have passed the row.
func (c *Cursor) Searched(before *View, found Search) (rewound bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s, then := &c.state.shards[found.Shard], &before.shards[found.Shard]
	if s.rewinds == then.rewinds {
		s.searchFrom = found.Next
	}
	s.searchFrom = min(s.searchFrom, found.First)
	if found.First >= then.position {
		return false
	}
	s.rewind(found.First)
	if found.NumbersFromRows {
		c.state.watermark.lower(found.First)
	}
	return true
}
