// Package cursor decides where the next scan of each shard may start. It contains no SQL and reads no clock.
//
// A scan from the beginning would step over every deleted row that is not vacuumed yet. So each shard has a position, and
// a scan starts there. A position that is too high skips an event, or lets later events of its key overtake it.
//
//	numbers of one shard ─────────────────────────────────────────────────────────────────▶
//	   published or delayed │ queued and committed │ may still be committed │ not yet drawn
//	                    position    ≤    low watermark        ≤        highest
//
// # Invariants
//
//  1. No queued row is below its shard's position, except the rows of long writers and low rows (both below).
//  2. Every number up to the low watermark belongs to a transaction that has ended, or to a long writer.
//  3. Only Advance raises a position: to the first row that the scan has left, and at most to the low watermark of the View,
//     which was taken before the scan's snapshot. The scan has therefore seen every row that it passes.
//  4. Only rewind lowers a position. A scan that was planned before a rewind does not raise the position again.
//  5. The rows of a scan are used only if Accept confirms its View.
//
// A long writer is a transaction that stays open for more than a second. The watermark passes it, and each claim checks
// that it is still open. When it has ended, RewindForEndedWriters sends all shards back for its rows before any later row is used.
//
// A low row has a number that its transaction has not drawn from the sequence, such as an explicit id. It has no place in
// the order of its key. A periodic search finds it and rewinds its shard (Searched). If the sequence cannot be read, the
// search lowers the watermark too; the positions of other shards can then be above it until their own low rows are found.
//
// # Three counters
//
// Claims run while the cursor changes. Each counter tells a stale View from a current one:
//
//	rewinds  of one shard: its position was lowered. Advance then ignores the scan, which started above the new position.
//	resets   of the watermark: it was discarded or lowered. Accept then refuses the scan, which may have missed earlier rows.
//	epoch    of the numbers: the sequence may have restarted, so that a remembered number can belong to a new event.
package cursor
