// Package journal makes delivery exactly once (guarantee I15 in docs/contributing/invariants.md).
// It stands between claim and publish, and contains no SQL and no Kafka code:
// relay/outbox/shards/journal.go runs its reads and writes, and relay/publish/journal.go gives out
// the sequence numbers.
//
// A broker drops a record batch whose producer id, epoch and sequence numbers it has already
// appended, and answers with success. It cannot tell a client's retry from a send of another
// process. So a relay writes down what it will send, and after a crash the next owner of the shard
// sends exactly that again. The numbers are stored with each batch in the partition's log, and
// relays send with acks=all, so an in-sync replica that becomes the leader drops the same repeat.
//
// # Terms
//
//	entry      the description of one batch that is being sent
//	part       the events of an entry for one Kafka partition, with their sequence numbers
//	home       the lowest shard of a batch, whose record stores the entry
//	repeat     sending the parts of an entry again, with the same numbers
//	in doubt   said of an event that may be in its topic already and is published again anyway
//	term       the period in which no other relay can use this relay's producer ids
//
// # The table
//
// Each shard has one Record, with a generation. Every write raises the generation of the records
// that it touches, and fails if one of them has another generation than the writer has last seen. A
// record has two lists of rows:
//
//	entry      the parts that may be on their way. The entry covers all shards of their rows.
//	published  the acknowledged rows of the shard that may still be in the outbox
//
// These lists identify a row by its primary key and its version (xmin), which every update changes.
//
// Versions mean nothing after a dump has been loaded, so each record stores the id of the
// transaction that wrote it. If that id differs from the record's own xmin, and no rewrite of the
// journal table explains the difference, the record comes from a dump. Its lists are just as
// useless if another table has taken the name of the outbox, or if other columns identify its rows.
// Every write checks this too, so if a dump is loaded under a running relay, that relay has to take
// its shards again.
//
// A copy of the disk and a point-in-time restore keep every xmin, so to a relay they look like a
// restart and a failover. After such a restore the user marks the records by clearing the stored
// transaction id (docs/operations/restore.md).
//
// The generation is part of the primary key, so a backward index scan meets the newest version of a
// record first. The dead versions that an old snapshot keeps therefore slow nothing down.
//
// # The path of a batch
//
//	Begin ─▶ Write the entry, durably ─▶ send ─▶ End ─▶ close the entry
//	              ▲ for each further round ┘
//
// Closing removes the entry, and adds its acknowledged rows to the lists of published rows. It
// happens in the transaction that settles those rows, or before it. Parts whose outcome is still
// unknown stay in the entry for a repeat.
//
// # Taking a shard
//
// A shard that a relay owns goes through three states:
//
//	untaken  The relay knows nothing about the record. It takes the shard by raising the generation.
//	waiting  The relay waits until no entry covers the shard. It then schedules the record's
//	         published rows for removal.
//	ready    The shard gets claims.
//
// The owner of an entry's home repeats the entry as a batch of its own. That batch settles no rows.
// Closing it adds the acknowledged rows to the published list of each shard, and the owner of that
// shard removes them. A ready shard becomes untaken again when one of its batches leaves its entry
// open.
//
// A shard stays untaken while another transaction has locked its record, and so does the home of an
// entry that covers this shard. No relay waits for such a lock for longer than one lock timeout, so
// its other shards go on.
//
// # Invariants
//
//  1. A sequence number of a producer id and epoch is given to one event only. If numbers were
//     written to the journal and not acknowledged, the publisher starts a new epoch instead of
//     reusing them. It retires the producer id when the term ends, which is when the session ends
//     or the entry of new events stays open. An id is valid only in the cluster that issued it,
//     which is recognised by its cluster id and a topic id.
//  2. No request is sent before its parts are in a committed, durable entry. So a relay that wakes
//     up from a freeze can only send what its successor has sent too.
//  3. Only a success makes a row published. DUPLICATE_SEQUENCE_NUMBER counts as one: some brokers
//     answer a repeat with it, and by invariant 1 the duplicate can only be this part.
//     OUT_OF_ORDER_SEQUENCE_NUMBER, and any refusal of a part that may have been sent before, put
//     its events in doubt. Any failure after the relay has begun to write a request to the
//     connection is an unknown outcome. An unacknowledged part leaves the entry without doubt only
//     if the broker has answered each of its sends by saying that it was not appended.
//     LEADER_NOT_AVAILABLE does not say that, because AutoMQ gives it after an append too.
//  4. An entry has at most one part per partition, and a producer id is in at most one entry,
//     because a broker may remember only the last batch of a producer in each partition.
//  5. A part is repeated whole, with the same row versions, to the same cluster id and topic id, or
//     not at all. The settings must still name that topic for each of its rows, and the same
//     encoding of keys. Other bytes may differ, since a broker compares only the numbers.
//  6. No row of an entry is removed or marked before the entry is closed. The close may commit
//     asynchronously if every part was acknowledged. A crash of the database then brings back the
//     entry and its rows together, and the repeat is harmless. The producer id cannot have been
//     used again by then, because its next entry is a durable write, which flushes the close too.
//  7. A shard gets no claim while an entry covers it, and a new owner raises the shard's generation
//     before it reads the entries. So a late write of the previous owner is either seen or refused.
//  8. When the events of a part in doubt are sent anew, they get the same producer id with a higher
//     epoch. Once Apache Kafka has appended this replacement, it refuses a late send of the old
//     part. Redpanda 24.3 does not check for a lower epoch and may append that send, but its events
//     have already been counted as in doubt. The epoch is derived from the age of the producer id,
//     in steps of 25 ms that last for 13 minutes, so that an entry from a backup or a lagging
//     standby never leads to an epoch that was already used. Every fourth epoch is reserved for
//     repeats, and the others for the session that got the id, because a repeat may come from a
//     copy of the database while that session goes on. The replacement takes a new id instead if
//     the broker has answered that the part is out of order or fenced, or if the settings name
//     another topic for a row of the entry.
//  9. An event in doubt is counted before it is published again, in the write that drops its part
//     or settles it. The events of a repeat are also counted if the entry is older than ten
//     minutes, because the broker may have forgotten the producer.
//  10. No entry blocks its shards forever. It is given up once it is a minute old and three repeats
//     have crashed a relay or got no answer. Its events are then in doubt, and the search for a
//     poison event takes over.
//  11. A durable generation never goes back. If a process finds a record missing, or older than its
//     History says, then the database was restored from a copy of its disk or has lost commits in a
//     failover, or the table was emptied. The process then puts all rows in doubt. Duplicates of
//     rows that another process has published meanwhile are not counted.
//  12. A row that may already be in its topic is counted as in doubt even if the record of its
//     shard does not list it. When a relay takes a shard, it counts the rows that a second journal
//     table lists, and the rows that another shard's record lists because they had another key
//     (shards/journal_takeover.go). When a batch begins, it counts the rows that History knows to
//     be published.
//  13. No relay updates a row that is in an entry or in a list of published rows, because the
//     update would change the row's version (shards/blocked.go).
package journal
