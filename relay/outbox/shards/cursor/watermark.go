package cursor

import (
	"slices"
	"time"
)

// LongWriterAfter is how long a transaction may delay the watermark.
const LongWriterAfter = time.Second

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
	longWriters map[Writer]int64
	// accepted is set if a scan has been accepted since Forget.
	accepted bool
	resets   int
}

// Writer is an open transaction that may have drawn a number.
type Writer struct {
	Name     string
	Prepared bool
	// XID is 0 while the transaction has written nothing. It may have drawn numbers for later, or only
	// have looked at the sequence, as pg_dump does.
	XID uint32
}

// identity is how a long writer is followed: by its XID if it has one, which is cheaper.
func (w Writer) identity() Writer {
	if w.XID != 0 {
		return Writer{XID: w.XID}
	}
	return Writer{Name: w.Name}
}

// Watermark is the number up to which positions may rise.
func (v *View) Watermark() int64 { return v.watermark.value }

// WatermarkIsBehind says whether AdvanceWatermark has anything to do.
func (v *View) WatermarkIsBehind() bool { return v.watermark.highest > v.watermark.value }

// WatermarkLag is how many numbers have been drawn above the watermark: the dead rows that scans may have to step over.
func (v *View) WatermarkLag() uint64 { return Distance(v.watermark.value, v.watermark.highest) }

// Distance counts the numbers from low to high. It is 0 unless high is higher.
func Distance(low, high int64) uint64 {
	return uint64(max(low, high)) - uint64(low) //nolint:gosec // The difference fits, also from Start.
}

// AdvanceWatermark takes the writers that were open at some time after before was taken. Its calls
// must have the order in which the writers were read. A writer without an XID becomes a long writer
// only with passWithoutXID, because every claim then has to list the writers.
func (c *Cursor) AdvanceWatermark(before *View, open []Writer, now time.Time, passWithoutXID bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := &c.state.watermark
	if w.resets != before.watermark.resets {
		return
	}
	if len(w.awaited) > 0 {
		w.await(stillOpen(w.awaited, open), now, passWithoutXID)
	}
	if len(w.awaited) == 0 {
		w.candidate, w.awaitedSince = before.watermark.highest, now
		w.await(open, now, passWithoutXID)
	}
}

func (w *watermark) await(open []Writer, now time.Time, passWithoutXID bool) {
	w.awaited = nil
	for _, tx := range open {
		switch _, isLong := w.longWriters[tx.identity()]; {
		case isLong:
		case (tx.XID != 0 || passWithoutXID) && now.Sub(w.awaitedSince) >= LongWriterAfter:
			w.longWriters[tx.identity()] = w.value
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

// LongWriters lists the XIDs that a scan must find still open.
func (v *View) LongWriters() (xids []uint32) {
	for writer := range v.watermark.longWriters {
		if writer.XID != 0 {
			xids = append(xids, writer.XID)
		}
	}
	return xids
}

// HasLongWriterWithoutXID says whether a scan must also list the writers, because no snapshot shows
// the end of such a transaction.
func (v *View) HasLongWriterWithoutXID() bool {
	for writer := range v.watermark.longWriters {
		if writer.XID == 0 {
			return true
		}
	}
	return false
}

// RewindForEndedWriters takes what was read after a scan's snapshot: those of LongWriters that were
// open, and the list of writers if planned needs it. If a long writer may have ended, the scan may
// have started above its rows, and must be discarded.
func (c *Cursor) RewindForEndedWriters(planned *View, openXIDs []uint32, listed []Writer) (mustDiscard bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	longWriters := c.state.watermark.longWriters
	for writer := range planned.watermark.longWriters {
		if slices.Contains(openXIDs, writer.XID) || slices.Contains(listed, writer) {
			continue
		}
		mustDiscard = true
		below, isLong := longWriters[writer]
		if !isLong { // Another scan has dealt with it.
			continue
		}
		delete(longWriters, writer)
		// A transaction that has begun to write keeps its name, also when it is prepared. From here on,
		// snapshots show its end.
		writing := slices.IndexFunc(listed, func(l Writer) bool { return l.Name == writer.Name && l.XID != 0 })
		if writing >= 0 {
			longWriters[listed[writing].identity()] = below
		} else {
			c.state.rewindAll(below)
		}
	}
	return mustDiscard
}
