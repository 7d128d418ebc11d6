package cursor

import (
	"maps"
	"math"
	"slices"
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

// View is a copy of the cursor. A statement is planned from a View that was taken before its snapshot.
type View struct {
	shards    [settings.Shards]shard
	watermark watermark
	epoch     int
}

type shard struct {
	// position is the number at which the next scan starts.
	position int64
	rewinds  int
	// searchFrom is where searches and samples of the backlog start, also in a shard of another relay. Claims never rely on it.
	searchFrom int64
	// stoppedAt is the lowest number that the last scan has left, and hasMore says that another scan should follow.
	stoppedAt int64
	hasMore   bool
	// timeouts counts recent scans that took too long; see Range.
	timeouts int
}

// New returns a cursor whose scans start at the beginning.
func New() *Cursor {
	c := &Cursor{}
	c.Forget()
	return c
}

// View copies the cursor.
func (c *Cursor) View() *View {
	c.mu.Lock()
	defer c.mu.Unlock()
	v := c.state
	v.watermark.longWriters = maps.Clone(v.watermark.longWriters)
	return &v
}

// minScanRange is a range of numbers that is scanned in milliseconds even if all its rows are dead.
const minScanRange = 100_000

// Range returns the numbers that the next scan of a shard covers. A snapshot held for hours keeps more dead rows than one
// statement can step over, so each timeout divides the range by eight.
func (v *View) Range(shard int64) (first, last int64) {
	s, highest := &v.shards[shard], v.watermark.highest
	from := max(s.position, 0)
	if s.timeouts == 0 || highest <= from || highest-from <= minScanRange {
		return s.position, End
	}
	return s.position, from + max((highest-from)>>(3*s.timeouts), minScanRange)
}

// HasMore says whether the last scan of a shard has left rows.
func (v *View) HasMore(shard int64) bool { return v.shards[shard].hasMore }

// IsDrained says whether a shard has no queued row up to Highest.
func (v *View) IsDrained(shard int64) bool {
	s := &v.shards[shard]
	return s.position >= v.watermark.highest && s.stoppedAt == End && len(v.watermark.longWriters) == 0
}

// Highest is the last number known to be drawn, or Start before the first accepted scan.
func (v *View) Highest() int64 { return v.watermark.highest }

// IsFresh says whether no scan has been accepted since the positions were forgotten.
func (v *View) IsFresh() bool { return !v.watermark.accepted }

// Epoch rises whenever numbers may be used again.
func (v *View) Epoch() int { return v.epoch }

// LongWriters lists the transactions that a scan must find still open.
func (v *View) LongWriters() []uint32 { return slices.Collect(maps.Keys(v.watermark.longWriters)) }

// RewindForEndedWriters takes the long writers of planned that were open after a scan's snapshot. If one has ended, the scan
// may have started above its rows, and must be discarded.
func (c *Cursor) RewindForEndedWriters(planned *View, open []uint32) (rewound bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for xid, below := range planned.watermark.longWriters {
		if !slices.Contains(open, xid) {
			rewound = true
			delete(c.state.watermark.longWriters, xid)
			c.state.rewindAll(below)
		}
	}
	return rewound
}

// Accept says whether the rows of a scan may be used, and notes the highest number that has been drawn.
func (c *Cursor) Accept(planned *View, highest int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := &c.state.watermark
	if w.resets != planned.watermark.resets {
		return false
	}
	w.highest, w.accepted = max(w.highest, highest), true
	return true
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

// Advance changes only this copy. A claim that shares a transaction with a settle is planned as if that had succeeded.
func (v *View) Advance(planned *View, p Progress) {
	s := &v.shards[p.Shard]
	if s.rewinds != planned.shards[p.Shard].rewinds {
		return
	}
	s.position = max(s.position, min(p.ResumeAt, planned.watermark.value))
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
	s.timeouts, s.hasMore = s.timeouts+1, true
}

// Rescan makes the next scan of a shard start at the beginning.
func (c *Cursor) Rescan(shard int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.shards[shard].rewind(Start)
}

// Forget follows any sign that numbers may be used again.
func (c *Cursor) Forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.epoch++
	c.state.watermark = watermark{value: Start, highest: Start, longWriters: map[uint32]int64{}, resets: c.state.watermark.resets + 1}
	c.state.rewindAll(Start)
}

func (v *View) rewindAll(to int64) {
	for i := range v.shards {
		v.shards[i].rewind(to)
	}
}

func (s *shard) rewind(to int64) {
	s.position, s.searchFrom = min(s.position, to), min(s.searchFrom, to)
	s.rewinds++
}

// longWriterAfter is how long a transaction may delay the watermark.
const longWriterAfter = time.Second

// watermark tells how far positions may rise. A transaction can commit a low number late, and a claim that started
// above that number would publish later events of its key first.
type watermark struct {
	// value is the low watermark: all rows up to it are committed or never will be, except those of longWriters.
	value int64
	// highest is the last number that the sequence has allocated. candidate is an earlier highest, which becomes value
	// when the transactions in awaited have ended.
	highest, candidate int64
	awaited            []Writer
	awaitedSince       time.Time
	// longWriters are open transactions that value has passed, each with a number below its rows. Waiting for them would
	// make every claim step over all rows deleted since. Each claim checks instead that they are still open.
	longWriters map[uint32]int64
	// accepted is set if a scan has been accepted since Forget.
	accepted bool
	resets   int
}

// Writer is an open transaction that may have drawn a number.
type Writer struct {
	Name     string
	Prepared bool
	// XID is 0 until the transaction shows in snapshots.
	XID uint32
}

// WatermarkIsBehind says whether AdvanceWatermark has anything to do.
func (v *View) WatermarkIsBehind() bool { return v.watermark.highest > v.watermark.value }

// WatermarkLag is how many numbers have been drawn above the watermark: the dead rows that scans may have to step over.
func (v *View) WatermarkLag() uint64 {
	return uint64(v.watermark.highest) - uint64(v.watermark.value) //nolint:gosec // The difference fits, also from Start.
}

// AdvanceWatermark takes the writers that were open at some time after before was taken.
func (c *Cursor) AdvanceWatermark(before *View, open []Writer, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := &c.state.watermark
	if w.resets != before.watermark.resets {
		return
	}
	if len(w.awaited) > 0 {
		w.await(stillOpen(w.awaited, open), now)
	}
	if len(w.awaited) == 0 {
		w.candidate, w.awaitedSince = before.watermark.highest, now
		w.await(open, now)
	}
}

func (w *watermark) await(open []Writer, now time.Time) {
	w.awaited = nil
	for _, tx := range open {
		switch _, isLong := w.longWriters[tx.XID]; {
		case isLong:
		case tx.XID != 0 && now.Sub(w.awaitedSince) >= longWriterAfter:
			w.longWriters[tx.XID] = w.value
		default:
			w.awaited = append(w.awaited, tx)
		}
	}
	if len(w.awaited) == 0 {
		w.value = w.candidate
	}
}

// stillOpen allows for a transaction that has got another name by being prepared.
func stillOpen(awaited, open []Writer) []Writer {
	return slices.DeleteFunc(slices.Clone(open), func(now Writer) bool {
		return !slices.ContainsFunc(awaited, func(then Writer) bool { return now.Name == then.Name || now.Prepared && !then.Prepared })
	})
}

// lower discards what the watermark has learnt above a number.
func (w *watermark) lower(to int64) {
	w.value, w.highest, w.awaited, w.resets = min(w.value, to), min(w.highest, to), nil, w.resets+1
}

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
