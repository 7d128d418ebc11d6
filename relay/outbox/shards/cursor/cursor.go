package cursor

import (
	"iter"
	"maps"
	"math"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// The numbers below and above all others.
const (
	Start int64 = math.MinInt64
	End   int64 = math.MaxInt64
)

// Cursor has the positions of all shards. It is safe for concurrent use.
type Cursor struct {
	mu    sync.Mutex
	state View
}

// View is a copy of the cursor. A statement is planned from a View that was taken before its
// snapshot.
type View struct {
	shards    [settings.Shards]shard
	watermark watermark
	delayed   delayedKeys
	// replayed is the number of records in the replay audit table, as counted before the latest
	// listing of delayed keys.
	replayed int64
	epoch    int
}

type shard struct {
	// position is the number at which the next scan starts.
	position int64
	rewinds  int
	// listedTo is a number up to which claims have listed every row that can ever be committed; see
	// NoteListed. It only spares polls, and no scan starts there.
	listedTo int64
	// stoppedAt is the lowest number that the last scan has not dealt with, or End. hasMore says that
	// another scan should follow at once.
	stoppedAt int64
	hasMore   bool
	// timeouts counts recent scans that took too long; see Range.
	timeouts int
	// delayedFrom and dueFrom are the positions among the delayed rows; see delayed.go.
	delayedFrom int64
	dueFrom     time.Time
}

// New returns a cursor whose scans start at the beginning.
func New() *Cursor {
	c := &Cursor{}
	c.Forget()
	return c
}

// View copies the cursor. It is small enough to be inlined, so a copy that is only read stays on
// the stack.
func (c *Cursor) View() *View {
	v := &View{}
	c.copyTo(v)
	return v
}

func (c *Cursor) copyTo(v *View) {
	c.mu.Lock()
	defer c.mu.Unlock()
	*v = c.state
	v.watermark.longWriters = nil
	if len(c.state.watermark.longWriters) > 0 {
		v.watermark.longWriters = maps.Clone(c.state.watermark.longWriters)
	}
}

// Position is the number below which a shard has no queued row, as far as the relay knows.
func (v *View) Position(shard int64) int64 { return v.shards[shard].position }

// minScanRange is a range of numbers that is scanned in milliseconds even if all its rows are dead.
const minScanRange = 100_000

// Range returns the numbers that the next scan of a shard covers. A snapshot held for hours keeps
// more dead rows than one statement can step over, so each timeout divides the range by eight.
func (v *View) Range(shard int64) (first, last int64) {
	s, highest := &v.shards[shard], v.watermark.highest
	from := max(s.position, 0)
	if s.timeouts == 0 || highest <= from || highest-from <= minScanRange {
		return s.position, End
	}
	return s.position, from + max((highest-from)>>(3*s.timeouts), minScanRange)
}

// HasMore says whether the last scan of a shard has left rows for the next one.
func (v *View) HasMore(shard int64) bool { return v.shards[shard].hasMore }

// IsDrained says whether a shard has no row up to Highest that a further claim would have to list.
func (v *View) IsDrained(shard int64) bool {
	s := &v.shards[shard]
	return max(s.position, s.listedTo) >= v.watermark.highest && s.stoppedAt == End && len(v.watermark.longWriters) == 0
}

// NoteListed takes the numbers that a claim has found in the given shards. If they continue the
// known numbers without a gap, no open transaction has any of them. The shards are then drained
// without waiting for the watermark.
func (c *Cursor) NoteListed(planned *View, shards []int64, numbers iter.Seq[int64]) {
	known := planned.watermark.value
	for i := range planned.shards {
		known = max(known, planned.shards[i].listedTo)
	}
	highest, count := known, uint64(0)
	for number := range numbers {
		if number > known {
			highest, count = max(highest, number), count+1
		}
	}
	if count != Distance(known, highest) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range shards {
		if s := &c.state.shards[id]; s.rewinds == planned.shards[id].rewinds {
			s.listedTo = highest
		}
	}
}

// Highest is the last number known to be drawn, or Start.
func (v *View) Highest() int64 { return v.watermark.highest }

// IsFresh says whether no scan has been accepted since the positions were forgotten.
func (v *View) IsFresh() bool { return !v.watermark.accepted }

// Epoch rises whenever numbers may be used again.
func (v *View) Epoch() int { return v.epoch }

// Accept says whether the rows of a scan may be used. They may not if the watermark was reset after
// the scan was planned, because the scan may then have missed earlier rows. If they may, Accept
// also notes the highest number that has been drawn.
func (c *Cursor) Accept(planned *View, highest int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := &c.state.watermark
	if w.resets != planned.watermark.resets {
		return false
	}
	w.highest = max(w.highest, highest)
	w.accepted = true
	return true
}

// NoteDrawn notes that a number has been drawn, for callers that have learnt this outside a claim.
// It does nothing if the watermark was reset after before was taken.
func (c *Cursor) NoteDrawn(before *View, number int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if w := &c.state.watermark; w.resets == before.watermark.resets {
		w.highest = max(w.highest, number)
	}
}

// Progress is what a batch has achieved in one shard.
type Progress struct {
	Shard int64
	// ResumeAt is the first row that is still queued, or else the end of the scan's range.
	ResumeAt int64
	// FoundRows is set if the batch had any row.
	FoundRows bool
}

// Advance moves a shard past the rows that a scan has dealt with.
func (c *Cursor) Advance(planned *View, p Progress) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.Advance(planned, p)
}

// Advance is Cursor.Advance for this copy only. It lets a claim that shares its transaction with a
// settle be planned as if the settle had already succeeded.
func (v *View) Advance(planned *View, p Progress) {
	if !v.raise(planned, p.Shard, p.ResumeAt) {
		return
	}
	s := &v.shards[p.Shard]
	s.hasMore = p.ResumeAt != End && p.ResumeAt != s.stoppedAt // Without progress, claims would spin.
	s.stoppedAt = p.ResumeAt
	if p.ResumeAt == End || p.FoundRows {
		s.timeouts = 0
	}
}

// TimedOut narrows the next scan of a shard.
func (c *Cursor) TimedOut(shard int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := &c.state.shards[shard]
	s.timeouts++
	s.hasMore = true
}

// Search is the result of a search for the first queued row of one shard, among the numbers from
// First to Last.
type Search struct {
	Shard, First, Last int64
	// Found is the row's number, or End.
	Found int64
	// NumbersFromRows is set if the sequence cannot be read, so that the watermark follows the numbers
	// of rows. One row with a far too high number may then have raised it, and so a low row lowers the
	// watermark too.
	NumbersFromRows bool
}

// Searched applies the result of a search that was planned from before. If the search has found a
// row below the shard's position, Searched rewinds the shard to that row, and reports true.
// Otherwise a search whose range includes the position raises it as a claim would, whichever relay
// owns the shard.
func (c *Cursor) Searched(before *View, s Search) (rewound bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	position := before.Position(s.Shard)
	if s.Found >= position {
		// The position stays below the row that was found. If it reached the row, IsDrained could report
		// the shard as empty.
		if s.First <= position && s.Found > position {
			c.state.raise(before, s.Shard, min(s.Found-1, s.Last))
		}
		return false
	}
	c.state.shards[s.Shard].rewind(s.Found)
	if s.NumbersFromRows {
		c.state.watermark.lower(s.Found)
	}
	return true
}

// raise moves a shard's position up to the given number, but not beyond the watermark of planned.
// It does nothing, and reports false, if the shard was rewound after the scan was planned.
func (v *View) raise(planned *View, shard, to int64) bool {
	s := &v.shards[shard]
	if s.rewinds != planned.shards[shard].rewinds {
		return false
	}
	s.position = max(s.position, min(to, planned.watermark.value))
	return true
}

// Rescan makes the next scan of a shard start at the beginning.
func (c *Cursor) Rescan(shard int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.shards[shard].rewind(Start)
}

// Forget returns all positions and the watermark to the beginning, and starts a new epoch. It must
// be called at any sign that numbers may be used again, as after a TRUNCATE.
func (c *Cursor) Forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.epoch++
	c.state.watermark = watermark{value: Start, highest: Start, longWriters: map[Writer]int64{}, resets: c.state.watermark.resets + 1}
	c.state.rewindAll(Start)
	c.state.forgetDelayed()
}

func (v *View) rewindAll(to int64) {
	for i := range v.shards {
		v.shards[i].rewind(to)
	}
}

func (s *shard) rewind(to int64) {
	s.position, s.delayedFrom = min(s.position, to), min(s.delayedFrom, to)
	s.listedTo = Start
	s.rewinds++
}
