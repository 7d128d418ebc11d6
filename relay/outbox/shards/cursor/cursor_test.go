package cursor_test

import (
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
)

const shards = 2

// model is a table with open transactions, and a relay whose claims and tasks interleave with them
// at every step.
type model struct {
	cursor   *cursor.Cursor
	now      time.Time
	sequence int64
	// queued are the committed rows, by shard. writers are the rows of open transactions, by
	// transaction.
	queued  [shards][]int64
	writers map[uint32][]int64
	lastXID uint32
	// claims are in flight, at most one per shard. watching is the View of a watermark task that has
	// not read the writers yet.
	claims   [shards]*claim
	watching *cursor.View
	// delayed are the rows that have left the queue, but still block their keys.
	delayed   []int64
	searching *search
	listing   *listing
}

type search struct {
	view   *cursor.View
	result *cursor.Search
}

type listing struct {
	view     *cursor.View
	heads    []cursor.Head
	searched bool
}

type claim struct {
	view     *cursor.View
	isListed bool
	rows     []int64
	resumeAt int64
}

func (m *model) insert(t *rapid.T) {
	xid := m.lastXID + 1
	if len(m.writers) > 0 && rapid.Bool().Draw(t, "in an open transaction") {
		xid = m.anyWriter(t)
	}
	m.sequence++
	m.lastXID, m.writers[xid] = max(m.lastXID, xid), append(m.writers[xid], m.sequence)
}

func (m *model) anyWriter(t *rapid.T) uint32 {
	return rapid.SampledFrom(slices.Sorted(maps.Keys(m.writers))).Draw(t, "writer")
}

func (m *model) commit(t *rapid.T) {
	if len(m.writers) == 0 {
		return
	}
	xid := m.anyWriter(t)
	for _, number := range m.writers[xid] {
		m.queued[number%shards] = append(m.queued[number%shards], number)
		slices.Sort(m.queued[number%shards])
	}
	delete(m.writers, xid)
}

// openWriters have no XID while they have drawn one number at most.
func (m *model) openWriters() (open []cursor.Writer) {
	for xid, rows := range m.writers {
		writer := cursor.Writer{Name: strconv.Itoa(int(xid))}
		if len(rows) > 1 {
			writer.XID = xid
		}
		open = append(open, writer)
	}
	return open
}

// search is planned, reads a range and reports in three steps.
func (m *model) search(t *rapid.T) {
	switch s := m.searching; {
	case s == nil:
		m.searching = &search{view: m.cursor.View()}
	case s.result == nil:
		first := rapid.SampledFrom([]int64{cursor.Start, m.sequence - 10, m.sequence - 3}).Draw(t, "first")
		s.result = &cursor.Search{Shard: rapid.Int64Range(0, shards-1).Draw(t, "shard"), First: first, Last: m.sequence - 1, Found: cursor.End}
		for _, number := range m.queued[s.result.Shard] {
			if first <= number && number <= s.result.Last {
				s.result.Found = min(s.result.Found, number)
			}
		}
	default:
		m.cursor.Searched(s.view, *s.result)
		m.searching = nil
	}
}

// delay takes a shard's first row out of the queue, or removes a delayed row. Each row has one of a
// few keys.
func (m *model) delay(t *rapid.T) {
	shard := rapid.Int64Range(0, shards-1).Draw(t, "shard")
	if len(m.queued[shard]) > 0 && m.claims[shard] == nil {
		m.delayed, m.queued[shard] = append(m.delayed, m.queued[shard][0]), m.queued[shard][1:]
	} else if len(m.delayed) > 0 {
		i := rapid.IntRange(0, len(m.delayed)-1).Draw(t, "delayed row")
		m.delayed = slices.Delete(m.delayed, i, i+1)
	}
}

func keyOf(number int64) int64 { return number%shards + 32*(number%3) }

// listKeys is planned, reads the delayed rows and reports in three steps.
func (m *model) listKeys(t *rapid.T) {
	switch l := m.listing; {
	case l == nil:
		m.listing = &listing{view: m.cursor.View()}
	case l.heads == nil:
		l.heads, l.searched = []cursor.Head{}, l.view.ListedKeys() == nil || rapid.Bool().Draw(t, "search")
		for _, number := range slices.Sorted(slices.Values(m.delayed)) {
			key := keyOf(number)
			_, isListed := l.view.ListedKeys()[key]
			isKnown := slices.ContainsFunc(l.heads, func(h cursor.Head) bool { return h.KeyHash == key })
			if (isListed || l.searched) && !isKnown && number >= l.view.DelayedFrom(key) {
				l.heads = append(l.heads, cursor.Head{KeyHash: key, Number: number})
			}
		}
	default:
		m.cursor.Listed(l.view, l.heads, l.searched)
		m.listing = nil
	}
}

func (m *model) watch(t *rapid.T) {
	if m.watching == nil {
		m.watching = m.cursor.View()
		return
	}
	m.now = m.now.Add(rapid.SampledFrom([]time.Duration{0, time.Second}).Draw(t, "time passes"))
	if m.watching.WatermarkIsBehind() {
		m.cursor.AdvanceWatermark(m.watching, m.openWriters(), m.now, true)
	}
	m.watching = nil
}

// step takes one shard's claim a step further: plan, list, or finish.
func (m *model) step(t *rapid.T) {
	shard := rapid.Int64Range(0, shards-1).Draw(t, "shard")
	switch c := m.claims[shard]; {
	case c == nil:
		m.claims[shard] = &claim{view: m.cursor.View()}
	case !c.isListed:
		m.list(t, shard, c)
	default:
		m.finish(shard, c, rapid.IntRange(0, len(c.rows)).Draw(t, "published"))
	}
}

// list requires the property: an accepted scan starts with the first committed row of its shard,
// and its lookups by key start below every delayed row.
func (m *model) list(t *rapid.T, shard int64, c *claim) {
	const limit = 2
	first, last := c.view.Range(shard)
	c.isListed, c.resumeAt = true, last
	for _, number := range m.queued[shard] {
		if number >= first && len(c.rows) < limit {
			c.rows = append(c.rows, number)
		}
	}
	if len(c.rows) == limit {
		c.resumeAt = c.rows[limit-1]
	}
	if m.cursor.RewindForEndedWriters(c.view, slices.Collect(maps.Keys(m.writers)), m.openWriters()) || !m.cursor.Accept(c.view, m.sequence) {
		m.claims[shard] = nil
		return
	}
	want := m.queued[shard][:min(limit, len(m.queued[shard]))]
	require.True(t, slices.Equal(want, c.rows), "the scan from %d lists %v of %v", first, c.rows, m.queued[shard])
	for _, number := range m.delayed {
		if number%shards == shard && number < c.view.DelayedFrom(keyOf(number)) {
			require.Fail(t, "a lookup misses a delayed row", "row %d is below %d", number, c.view.DelayedFrom(keyOf(number)))
		}
	}
}

func (m *model) finish(shard int64, c *claim, published int) {
	m.queued[shard] = slices.DeleteFunc(m.queued[shard], func(number int64) bool { return slices.Contains(c.rows[:published], number) })
	if published < len(c.rows) {
		c.resumeAt = c.rows[published]
	}
	m.cursor.Advance(c.view, cursor.Progress{Shard: shard, ResumeAt: c.resumeAt, FoundRows: len(c.rows) > 0})
	m.claims[shard] = nil
}

// truncate restarts the numbers. The store notices that as a change of the table.
func (m *model) truncate(t *rapid.T) {
	if len(m.writers) == 0 && rapid.IntRange(0, 9).Draw(t, "truncate") == 9 {
		m.queued, m.delayed, m.sequence = [shards][]int64{}, nil, 0
		m.cursor.Forget()
	}
}

func TestNoScanSkipsACommittedRow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := &model{cursor: cursor.New(), writers: map[uint32][]int64{}}
		steps := []func(*rapid.T){
			m.insert, m.insert, m.commit, m.watch, m.watch, m.step, m.step, m.step, m.step, m.step, m.truncate, m.search, m.delay, m.listKeys, m.listKeys,
		}
		for range 2000 {
			steps[rapid.IntRange(0, 1<<16).Draw(t, "step")%len(steps)](t)
		}
	})
}

// drainedTo returns a cursor whose first shard has been scanned to its end, with all writers ended
// at that number.
func drainedTo(t *testing.T, number int64) *cursor.Cursor {
	t.Helper()
	c := cursor.New()
	require.True(t, c.Accept(c.View(), number))
	c.AdvanceWatermark(c.View(), nil, time.Time{}, false)
	c.Advance(c.View(), cursor.Progress{ResumeAt: cursor.End})
	return c
}

func position(c *cursor.Cursor) int64 {
	first, _ := c.View().Range(0)
	return first
}

func TestPositionFollowsTheWatermark(t *testing.T) {
	c := drainedTo(t, 70)
	require.EqualValues(t, 70, position(c))
	require.True(t, c.View().IsDrained(0))
	require.False(t, c.View().IsDrained(1))
}

func TestLowRowRewindsItsShardForGood(t *testing.T) {
	c := drainedTo(t, 70)
	inFlight := c.View()
	require.False(t, c.Searched(c.View(), cursor.Search{Last: 70, Found: 70}))
	require.True(t, c.Searched(c.View(), cursor.Search{Last: 70, Found: 5}))
	c.Advance(inFlight, cursor.Progress{ResumeAt: cursor.End})
	require.EqualValues(t, 5, position(c), "a scan from before the rewind has not seen the row")
}

// The scan has started at the old position, above the numbers that are used again.
func TestScanFromBeforeAResetIsRefused(t *testing.T) {
	c := drainedTo(t, 100)
	planned := c.View()
	c.Forget()
	require.False(t, c.Accept(planned, 100))
	require.Equal(t, cursor.Start, c.View().Highest())
}

func TestAdvancingAViewLeavesTheCursor(t *testing.T) {
	c := drainedTo(t, 70)
	c.RescanForKey(0)
	view := c.View()
	view.Advance(c.View(), cursor.Progress{ResumeAt: 30})
	first, _ := view.Range(0)
	require.EqualValues(t, 30, first)
	require.Equal(t, cursor.Start, position(c))
}

func TestEachTimeoutNarrowsTheRange(t *testing.T) {
	c := drainedTo(t, 64_000_000)
	c.RescanForKey(0)
	for _, want := range []int64{cursor.End, 8_000_000, 1_000_000, 125_000, 100_000} {
		_, last := c.View().Range(0)
		require.Equal(t, want, last)
		c.TimedOut(0)
	}
}

// The rows that a claim passes during a listing may have become delayed after its snapshot.
func TestListingCoversOnlyThePositionFromBeforeIt(t *testing.T) {
	c := drainedTo(t, 70)
	c.RescanForKey(0)
	c.Advance(c.View(), cursor.Progress{ResumeAt: 30})
	before := c.View()
	c.Advance(before, cursor.Progress{ResumeAt: 60})
	c.Listed(before, nil, true)
	require.EqualValues(t, 30, c.View().UnlistedFrom(0))
}
