package cursor

import (
	"slices"
	"time"
)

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
