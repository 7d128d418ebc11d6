// Package publish sends claimed batches to Kafka and returns an outcome for each event. It decides
// what is sent and when. Package wire, below it, has the connections, the logins and every request
// that sarama sends.
//
// # One Publish call
//
// Each worker has a Producer (producer.go) with a session: connections, a producer id and the next
// sequence number of each partition (session.go). Publish looks up the topics (plan.go), assigns
// the partitions (partitioner.go) and splits each partition's events into chunks below the topic's
// size limit (chunk.go). It then sends in rounds (delivery.go). A round sends one chunk per
// partition, in one request per leader (request.go), and applies the results:
//
//   - Appended: the events are Published.
//   - Refused because of a record: the broker names the record, or the chunk is bisected to find
//     it. That event is a PermanentError or RetriableError, and the others are sent again.
//   - Any other error: the chunk is retried with fresh metadata until RetryFor or the deadline
//     ends.
//
// A chunk gets its records when it is first sent (record.go), and sarama encodes and compresses
// them. Retries keep their partitions, even if the topic has grown. So do repeats of a journal
// entry, even by a relay with another partitioner.
//
// # Unknown outcomes
//
// Events are Unsent until the write of their request begins. From then on they are Unknown until a
// response shows whether they were appended (wire.Classify). No error of TLS or of the network
// shows that, whatever its type. A chunk that may have been appended is retried with the same
// producer id and sequence number, which the broker deduplicates. Without a journal, the events of
// a round that the producer has cut short stay Unsent; see "Slow links".
//
// The sequence numbers of a chunk are never used for other records, which the broker would drop as
// duplicates. So if a chunk is given up, split or changed, the session raises its epoch, whatever
// the broker has answered (sequence.go). If a chunk without a response is given up, the session is
// discarded. The events may be published again, with the same event id.
//
// At the deadline all connections are reset and Publish returns.
//
// # Slow links
//
// A link that is slow but works must not look like an outage, and a retry must not add to its load.
// So the timeouts of a produce request count silence: on Linux, they restart whenever the peer's
// TCP acknowledges bytes (wire/progress.go).
//
// That alone would let the batches in flight outlast their claims: 32 MB take two minutes at
// 2 Mbit/s. So the producers of a relay share a window, which is the number of bytes that cross the
// link in two seconds, and are acknowledged well within the timeout (window.go). Only rounds change
// it. It begins at 64 KiB, grows up to eightfold with each quick round, falls to the pace of a slow
// one, and begins anew after a timeout. Relays need not agree, because each measures its own share
// of the link.
//
// The window always limits the rounds, which costs a new relay two round trips. It limits the
// claims of package pipeline only for 30 s after the link has held a round up, because many claims
// put little on the link: their events are refused, or shrink when they are encoded.
//
// So when a link turns out to be narrow, the batches in flight are too large. A round that could be
// smaller is cut short if some of it is unsent after ten seconds, and its chunks are retried in
// smaller rounds. A batch with much left to send ends without a problem, so that its published rows
// are settled. Later claims bring the other rows again, or repeat their journal entry.
//
// A relay whose link is far too slow may leave its shards to the others. For that, the producers
// measure the rate of all their requests together, while any is on its way (link.go).
//
// # Producer ids and clusters
//
// Each cluster numbers its producer ids on its own, so in another cluster the same id may belong to
// another producer, and a broker there would drop the relay's records as that producer's
// duplicates. So an id is bound to its cluster when it is issued, and each connection must lead to
// that cluster before it gets a record (producer_id.go).
//
// # Exactly once
//
// If a batch has a journal, the producer commits the sequence numbers of each round to the batch's
// journal entry before it sends the round (journal.go). Each chunk becomes one part of the entry.
// If the relay dies, another relay repeats the entry: it sends the same parts with the same
// numbers, and the broker drops those that it already has. A part is repeated only if the settings
// still name its topic for each of its events. The entry may come from a copy of the database while
// the original is still in use, so repeats choose their new epochs from a set that the session
// which got the producer id never uses. A part needs no repeat if a former leader has refused it
// without appending it (former_leader.go).
//
// # Event failures and broker failures
//
// Publish returns outcomes, which describe single events, and an error, a Problem, which describes
// a failure of the broker or of every topic in use. A broker failure never makes an event FAILED.
// While another partition or topic works, only the events of the failing one get a RetriableError,
// with a RetryAfter that costs no attempt (isolation.go). During a leader election they stay Unsent
// instead, so that no row changes. An event topic is a topic that a row names instead of the
// fleet's. If it is missing or forbidden, the row is at fault and its attempts count. Publish never
// creates a topic.
//
// # What producers share
//
// The producers of a relay share what they learn (cluster_state.go): failing topics and partitions
// (topic_health.go), the size above which a broker closes the connection (request_size.go), the
// window, and throttling.
//
// # Memory
//
// A round sends at most 4 MiB, or one larger record. With the default budget of 32 MiB of payloads
// in flight, four workers use less than 80 MiB. With zstd, each may also hold an encoder of 9 MiB.
// See TestRealKafka/memory.
//
// # Why not sarama's AsyncProducer
//
// AsyncProducer has no deadline: on a connection that hangs, it can hold a batch for over nine
// minutes and then deliver it. It reorders a key when retries run out, fails a whole batch for one
// oversize record, and hides which record the broker named. sarama's Client and Broker handle
// connections, logins, versions and metadata without these faults.
package publish
