package cursor

import (
	"slices"
	"time"
)

// LongWriterAfter is how long a transaction may delay the watermark.
const LongWriterAfter = time.Second

// watermark tells how far positions may rise. A transaction can commit a low number late, and a
// claim that started above that number would publish later events of its key first.
type watermark struct {
	// value is the low watermark: all rows up to it are committed or never will be, except those of
	// longWriters.
	value int64
	// highest is the last number that the sequence is known to have given out. candidate is an earlier
	// value of highest. It becomes the watermark once the transactions in awaited have ended, because
	// any of them may have drawn a number up to it.
	highest, candidate int64
	awaited            []Writer
	awaitedSince       time.Time
	// longWriters are the open transactions that the watermark has passed. Each maps to the watermark
	// from before that, which is below all its rows. If the watermark waited for them, every claim
	// would step over all rows deleted since. Instead, each claim checks that they are still open.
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

// identity returns the key under which a long writer is tracked. That is its XID if it has one,
// because a snapshot then shows whether it is open, which is cheaper than reading pg_locks.
// Otherwise it is its name.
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

// WatermarkLag is how many numbers have been drawn above the watermark: the dead rows that scans
// may have to step over.
func (v *View) WatermarkLag() uint64 { return Distance(v.watermark.value, v.watermark.highest) }

// Distance counts the numbers from low to high. It is 0 unless high is higher.
func Distance(low, high int64) uint64 {
	return uint64(max(low, high)) - uint64(low) //nolint:gosec // The difference fits, also from Start.
}

// AdvanceWatermark raises the watermark as far as the open writers allow. open must have been read
// after the view before was taken, and calls must come in the order of these reads. A writer
// without an XID becomes a long writer only if passWithoutXID is set, because every claim then has
// to read the writers from pg_locks.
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

// stillOpen returns the open transactions that may be among the awaited ones. In case a transaction
// has got another name by being prepared, every prepared transaction counts as a match for an
// awaited one that was not prepared yet.
func stillOpen(awaited, open []Writer) []Writer {
	return slices.DeleteFunc(slices.Clone(open), func(now Writer) bool {
		return !slices.ContainsFunc(awaited, func(then Writer) bool { return now.Name == then.Name || (now.Prepared && !then.Prepared) })
	})
}

// lower moves the watermark and the highest known number down to the given number. It counts as a
// reset, so Accept refuses the scans that were planned before.
func (w *watermark) lower(to int64) {
	w.value, w.highest = min(w.value, to), min(w.highest, to)
	w.awaited = nil
	w.resets++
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

// RewindForEndedWriters checks the long writers after a scan that was planned from planned.
// openXIDs are those of its LongWriters that were still open, and listed are the open writers if
// HasLongWriterWithoutXID asked for them. Both must have been read after the scan's snapshot.
//
// If a long writer may have ended, the scan may have started above its rows and must be discarded.
// All shards are then rewound to below those rows.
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
		// A writer without an XID may not have ended, but have got an XID by beginning to write. It keeps
		// its name then, even if it is prepared. From here on it is tracked by that XID, because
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
