// Package shards is the store that claims shards instead of rows. A shard is a share of the keys.
// Its owner is the only relay that reads its events, one batch at a time, so a healthy event is
// read once and deleted.
//
// A row's number is its value in the ordering column, which a sequence fills. I2 and the like are
// in docs/contributing/invariants.md.
//
// A key, in this package, is the set of rows with one key hash. With ordering mode Table, all rows
// have the hash 0. They are then one key in shard 0, and the other shards stay empty.
//
// # The parts
//
// What a relay knows about its shards belongs to one database session, and is discarded when that
// session ends, as in a failover. Three things outlive the session. The next session inherits
// pendingRemoval, the list of published rows that could not be removed, and checks each row again;
// with delivery exactly once, the journal table keeps that list instead. Store.survivals has the
// crash entries that the relay must take back, and Store.history lets the relay notice that the
// database has lost commits.
//
//	owner.Session  which shards the relay holds, until when, and which of them a batch has reserved
//	cursor.Cursor  where the next scan of each shard may start, whoever owns it
//	planner        what the next claim reads (plan.go); it keeps each shard's poison.Record, and
//	               the rows that claims skip
//	claim          the rows of one batch (claim.go)
//
// # The path of a batch
//
// batch.go has it from top to bottom:
//
//	Claim ─▶ plan: copy the cursor, reserve shards
//	      ─▶ one transaction: guard, list the rows, read the state of the table
//	      ─▶ check the positions ─▶ leave out blocked rows ─▶ read large payloads
//	      ─▶ the pipeline publishes
//	Settle ─▶ one transaction per kind of outcome: guard, delete or mark the rows
//	Finish ─▶ advance the cursor, free the shards
//
// SettleAndClaim puts the delete and the next listing into one transaction: at once under a
// backlog, and otherwise when the next claim is due. That claim is planned on a copy of the cursor;
// the cursor itself advances only after the commit.
//
// With delivery exactly once, each batch has an entry in the journal, which the publisher writes
// and the settle closes (journal.go). A shard gets no claim before its entries are repeated
// (journal_takeover.go). Package journal has the protocol.
//
// Four jobs run beside the batches (Store.Run). Balance sends heartbeats, and takes or gives up
// shards. followTableByNeed finds due retries, tries again to remove the rows in pendingRemoval,
// and raises the low watermark within a share of the time (positions.go). FindLowRows searches for
// queued and delayed rows below the scan positions (search.go). TakeBackCrashes corrects the crash
// table after batches that the relay has survived (crashes.go).
//
// # Dead rows
//
// While an old snapshot is open, vacuum cannot remove the rows that relays have deleted or updated.
// A scan has to step over these dead rows, and also over the rows of open transactions. So every
// scan starts at a position of the cursor, or covers a limited range of numbers. Claims advance the
// positions of the relay's own shards. The survey (survey.go) advances all others before each
// backlog sample and each probe of the audit. A replay can turn a row below those positions into a
// delayed row; shared_positions.sql shows how a lookup by key notices that. If the relay does not
// read the sequence, positions rise only as far as the rows that it has seen, and each scan steps
// over the dead rows above them.
//
// On a partitioned table the statements skip the empty partitions. sqlstore.Partitions says why
// that hides no row.
//
// # The states of a row
//
//	queued ──published──▶ sent: deleted, or sentAt is set
//	  ├──to be retried──▶ delayed: nextAttemptAt is the time of the retry
//	  ├──behind a delayed or FAILED event of its key──▶ delayed, blocked: nextAttemptAt is infinity
//	  └──failed for good──▶ FAILED: failedAt is set
//
//	delayed ──▶ sent or FAILED
//	FAILED ──replay──▶ delayed
//
// # Invariants
//
//  1. No relay makes a row queued again. That is why a position may rise; package cursor says how
//     far. If the user queues a row again by hand, the search below the positions finds it
//     (search.go).
//  2. A row leaves the queue only by a write that has committed. Until then, its shard's position
//     does not pass it (claim.keepForNextScan), unless it is published and in pendingRemoval. So
//     no event is skipped (I1).
//  3. A shard has one owner, and is in one batch at a time. Its rows are listed by number. A row
//     behind a delayed row of its key, or behind a FAILED row that halts the key, is marked as
//     blocked instead of sent (blocked.go). So the events of a key keep their order (I6).
//  4. Each transaction that writes for a shard begins with guard.sql, which fails if the session
//     has ended (I2). Replays, retention and TakeBackCrashes need no shard, and have no guard.
//  5. A settle changes only the row that was claimed: the same version (xmin) at the same address
//     (ctid), or the same id and event id.
//  6. Transactions with a guard commit asynchronously, except those of the journal. If the
//     database loses such a commit, events are published again, but none is lost.
//  7. The published rows of a key leave the table in their order. So if the remaining rows are
//     published again, the key's newest event is still the last in the topic.
//  8. A relay delays, blocks or fails a row only in a ready shard (planner.isReady), and never a
//     row that the journal or pendingRemoval names. The update would give the row another version,
//     and its event would be published again (blocked.go).
//
// # When a user marks rows as FAILED
//
// sqlstore's mark_failed.sql holds no shard, so it may change a row whose event is on its way. If
// the broker acknowledges the event, the settle removes the row all the same. Where that settle
// does not happen, the journal counts the event as in doubt.
//
// # When a relay freezes
//
// Its heartbeats stop. After a lease the server ends its session, which frees its locks, and other
// relays take the shards. The rows of its batch are still queued, so they publish them again. When
// the frozen relay wakes up, its own clock says that the lease is over, so the publisher sends
// nothing more; a request that was already on its way can still arrive, as a duplicate. Its settle
// fails at the guard, or finds the session ended, and counts as stale. Its next claim opens a new
// session. The others may have counted a crash meanwhile, which it takes back.
//
// The relay may freeze in the middle of a request, whose first statements have locked rows. That
// transaction ends with the lease too; ownership/hung_transactions.go says how.
//
// # The order of locks
//
//	Store.connecting ─▶ owner's connMu ─▶ owner.Hold ─▶ planner.mu ─▶ owner's mu, cursor's mu
//
// No mutex named mu is held during a statement, except those of the survey and the sweep, for which
// no claim waits. Balance never waits for the mutex behind owner.Hold, so a slow statement on the
// table cannot delay a heartbeat.
//
// # Fields that prevent one failure
//
// The table says what would happen without each field.
//
//	planner.pending              A published row that is locked would be published with every
//	                             claim (removal.go).
//	planner.readSequenceFirst    A new session behind many dead rows would repeat the same scan
//	                             that times out.
//	planner.rowsFit              Large payloads would be listed by the thousand, and then cut off.
//	planner.tookRetries          A stream of retries would starve queued rows, or the reverse.
//	schedule.skipped             A row that arrives while its shard is reserved would wait for the
//	                             next poll.
//	row.epoch                    After a TRUNCATE, claims would skip a new event that has the
//	                             number of a pending row.
//	claim.stmts                  After a rewrite of the table, a settle by address would delete
//	                             another row.
//	claim.settledBeforeFallback  Rows that a partial settle has removed would count as recorded by
//	                             another relay.
//	row.mayBeRemoved             A repeated settle would warn of the rows that it has removed itself
//	                             (interference.go).
//	session.ctidPause            Each settle would first wait for a locked row.
//	session.nextComparison       A sequence that was set back below a delayed or FAILED row would
//	                             go unnoticed.
//	session.firstStarted         A database outage would count as a crash of the relay.
package shards
