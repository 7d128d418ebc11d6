// Package cursor decides where the next scan of each shard may start. It contains no SQL and reads
// no clock.
//
// A scan from the beginning would step over every deleted row that is not vacuumed yet. So each
// shard has a position, and a scan starts there. A position that is too high skips an event, or
// lets later events of its key overtake it.
//
//	numbers of one shard ─────────────────────────────────────────────────────────────────▶
//	   published or delayed │ queued and committed │ may still be committed │ not yet drawn
//	                    position    ≤    low watermark        ≤        highest
//
// # Invariants
//
//  1. No queued row is below its shard's position, except the rows of long writers and low rows,
//     which are both explained below.
//  2. Every number up to the low watermark belongs to a transaction that has ended, or to a long
//     writer.
//  3. Only a scan from the position raises it (Advance, Searched): to the first row that the scan
//     has left, and at most to the low watermark of the View, which was taken before the scan's
//     snapshot. The scan has therefore seen every row that it passes.
//  4. Only rewind lowers a position. A scan that was planned before a rewind does not raise the
//     position again.
//  5. The rows of a scan are used only if Accept confirms its View.
//
// A long writer is a transaction that stays open for more than a second. The watermark passes it,
// and each claim checks that it is still open: by its snapshot, or by the list of locks if the
// transaction has no XID. When it has ended, RewindForEndedWriters sends all shards back for its
// rows before any later row is used.
//
// A low row has a number that its transaction has not drawn from the sequence, such as an explicit
// id. It has no place in the order of its key. A periodic search finds it and rewinds its shard
// (Searched). If the sequence cannot be read, the search lowers the watermark too; the positions of
// other shards can then be above it until their own low rows are found.
//
// # Delayed and FAILED rows
//
// Their indexes are ordered by key, so one position cannot pass their dead rows. The store lists
// the keys that have such rows, and each listed key gets a position of its own (delayed.go).
//
//  6. No delayed or FAILED row is below DelayedFrom of its key, except those in Skipped. This also
//     holds for a row that becomes delayed after a listing: it was still queued at the listing, so
//     it is not below the position that its shard had then. UnlistedFrom is that position, and
//     DelayedFrom is never above it. A rewind lowers UnlistedFrom together with the position.
//
// A FAILED row that does not halt its key can stay in the table while later rows of the key come
// and go. The key's position passes such a row, and Skipped remembers it. Each lookup of the key
// checks that the row is still FAILED. If it is not, as after a replay, the lookup starts at that
// row.
//
// Invariant 6 relies neither on a clock nor on a notification from whoever changes a row. It does
// not hold for a published row that a replay or the user makes delayed again, or for a row that is
// inserted as delayed with a low number. The store calls ForgetDelayed when a claim or the periodic
// search meets such a row. If the table keeps its published rows, each lookup that decides the
// order of a key also counts the records of replays (AuditRecords), and starts at the beginning if
// there is a new one.
//
// DueFrom is where scans for due retries start. It has no part in the order of a key: a retry below
// it is only late, until a listing of its key or the periodic search (RescanRetries) finds it.
//
// # Three counters
//
// Claims run while the cursor changes. Each counter tells a stale View from a current one:
//
//	rewinds  rises when the position of one shard is lowered. Advance then ignores a scan that was
//	         planned earlier, because it started above the new position.
//	resets   rises when the watermark is discarded or lowered. Accept then refuses a scan that was
//	         planned earlier, because it may have missed rows with lower numbers.
//	epoch    rises when the sequence may have restarted. A number that was remembered in an
//	         earlier epoch can belong to a new event.
package cursor
