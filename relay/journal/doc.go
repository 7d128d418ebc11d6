// Package journal makes delivery exactly once (docs/contributing/invariants.md). It stands between claim and publish, and contains no SQL
// and no Kafka code: shards/journal.go runs its reads and writes, and publish/journal.go gives out the sequence numbers.
//
// A broker drops a record batch whose producer id, epoch and sequence numbers it has already appended, and answers with
// success. It cannot tell a client's retry from another process. So a relay writes down what it will send, and the next owner
// of the shard sends just that again.
//
// # The table
//
// Each shard has one Record. Every write raises the generation of the records that it touches, and fails if one has moved
// since it was read. A record has two lists of rows:
//
//	entry      the parts that may be on their way. It names all shards of their rows, and is kept in the lowest: its home.
//	published  the acknowledged rows of the shard that may still be in the outbox
//
// A row is named by its primary key and its version (xmin), which any change replaces. A record carries the id of the
// transaction that wrote it. If that is not its own xmin, and no rewrite of the journal explains that, the record comes from
// a dump, and its versions mean nothing. The same holds if another table has taken the name of the outbox, or other columns
// name its rows. Every write checks this too, so a dump that is loaded under a running relay makes its shards untaken.
// A copy of the disk and a point-in-time restore keep every xmin. They look like a restart and
// like a failover, so the user marks their records by clearing the id (docs/operations/restore.md).
//
// The generation is part of the primary key, so the newest version of a record is the first that a backward scan meets. Dead
// versions, which an old snapshot keeps, slow nothing down.
//
// # The path of a batch
//
//	Begin ─▶ Write the entry, durably ─▶ send ─▶ End ─▶ close: the entry goes, and its acknowledged rows join published
//	              ▲ for each further round ┘              in the transaction that settles them, or before it
//
// # Taking a shard
//
//	untaken ──raise the generation──▶ waiting ──no entry names it; its published rows are remembered──▶ ready: it gets claims
//
// The owner of an entry's home repeats the entry as a batch of its own, which settles nothing: closing it hands each shard
// its published rows, which that shard's owner removes. A shard is untaken again when its batch could not close its entry.
//
// A shard whose record another transaction has locked stays untaken, and so does the home of an entry that names it. No relay
// waits for such a lock for longer than one lock timeout, so its other shards go on.
//
// # Invariants
//
//  1. A sequence number of a producer id and epoch is given to one event only. Numbers that were written and not acknowledged
//     are left by a new epoch. The id is retired when the term ends: with the session, or with an entry that stays.
//     An id belongs to the cluster that issued it, which its cluster id and a topic id identify.
//  2. No request is sent before its parts are in a committed, durable entry. So a relay that wakes up from a freeze can only
//     send what its successor has sent too.
//  3. Only a success makes a row published. OUT_OF_ORDER_SEQUENCE_NUMBER, and any refusal of a part that may have been sent
//     before, put its events in doubt. Any failure after the write of a request has begun is an unknown outcome.
//     A part leaves the entry without doubt only if each of its sends has got an answer that it was not appended.
//  4. An entry has one part per partition, and a producer id is in one entry: a broker may remember only the last batch.
//  5. A part is repeated whole, with the same row versions, to the same cluster id and topic id, or not at all. The settings
//     must still name that topic for each of its rows, and the same encoding of keys. Other bytes may differ, since a broker compares only the numbers.
//  6. No row of an entry is removed or marked before the entry is closed. The close may be asynchronous if every part was
//     acknowledged: a crash then brings back entry and rows together, and the next durable write of that producer id flushes it.
//  7. A shard gets no claim while an entry names it, and its generation is raised before the entries are read. So a late write
//     of the previous owner is either seen or refused.
//  8. What replaces a part in doubt has the same producer id with a higher epoch, so a broker that has appended it refuses a late send of the part.
//     Epochs count the id's age, so that an entry from a backup or a lagging standby never gets an epoch that was used.
//     Every fourth epoch is for repeats and the others are for the session that got the id, because a repeat may come from a copy
//     of the database. The replacement takes a new id if the broker has answered that the part is out of order or fenced, or if
//     the settings name another topic for a row of the entry.
//  9. An event in doubt is counted in the write that drops its part or settles it, before it is published again. That includes
//     the repeat of an entry older than ten minutes, whose producer the broker may have forgotten.
//  10. No entry holds its shards for good. After three repeats that crashed a relay or got no answer, and a minute, it is given
//     up. Its events are in doubt, and the search for a poison event takes over.
//  11. A durable generation never comes undone. A process that finds a record missing, or older than its History says, puts all
//     rows in doubt: the database was restored from a copy of its disk, has failed over with a loss, or the table was emptied.
//     Rows that another process has published meanwhile stay uncounted.
//  12. A row that may be in its topic is counted, also if no record of its shard names it. When a shard is taken, that covers the
//     rows of a second journal, and rows that were in another shard under another key (shards/journal_takeover.go). When a batch
//     begins, it covers the rows that History knows to be published.
//  13. No relay updates a row that an entry or a list of published rows names (shards/blocked.go).
package journal
