// Package pipeline claims events from a Store, sends them through Publishers and records the
// outcomes. It contains no SQL and no Kafka code. Numbers such as I4 refer to
// docs/contributing/invariants.md.
//
// # The path of a batch
//
// batch.go has the six steps in order: wake, claim, encode, journal, publish and settle. Begin
// there.
//
// The steps overlap for consecutive batches. There is one claimer, because the database is the
// bottleneck, and there are several workers, because a send waits for the broker. Payloads in
// memory stay within MaxBytes, unless a single row exceeds the share of its batch. Once the link to
// the broker has held a batch up, Config.Window makes the batches smaller, and larger events take
// turns.
//
// With a ShardStore, the settle of a published batch shares the round trip of the next claim. It
// waits at most 50 ms for that claim, and not at all during a shutdown (deferred_settle.go). The
// batch stays in flight meanwhile, so its shards are not given up, and a drain does not end.
//
// There are two kinds of store. A ShardStore writes nothing to the rows that it claims, and
// reserves their shards in memory. A RowStore commits each claim, which holds until its lease ends.
// Most of what differs between them is in a claimMode, which is chosen once (mode.go). All that
// only a RowStore needs is in mode_rows.go.
//
// # Leases
//
// The database's clock decides when a lease ends. The relay counts from just before it sent the
// claim, or a ShardStore's last heartbeat, so it never assumes a later end. Sending stops at a
// deadline that leaves a margin for settling. Renewals move the lease and the deadline, up to
// MaxClaimDuration (lease.go).
//
// # Attempts and poison events
//
// With a RowStore each claim counts as an attempt, so that a crash counts too; a ShardStore counts
// crashes per shard. The attempt is refunded if the event was not sent or an outage left its
// outcome unknown. If a healthy broker leaves the outcome unknown, the attempt counts (poison.go,
// I10).
//
// An event whose lease expired after two or more attempts, or whose shard has two crashes, is a
// suspected poison event: it may crash relays, or never be acknowledged. Such events are claimed
// separately, with nothing else in flight, in ever smaller batches (poison.go). Only an event that
// was isolated in a batch of one becomes FAILED for this reason. Ordinary claims alternate with
// these claims, so neither kind starves.
//
// # The rate limit
//
// With a rate limit, workers never claim, and the claimer claims only as many rows as it has tokens
// (rate_limit.go). Rows that are blocked by an earlier event of their key cost no token. A
// ShardStore marks them as blocked in separate steps of a full batch each, which run between two
// claims and while the claimer waits for tokens.
//
// # Circuit breakers
//
// The database, the broker, a schema registry and the ownership of the table (ownership.go, I11)
// each have a circuit breaker (breaker.go). Claiming stops while any of them is tripped.
//
// A relay with shards whose batches get no acknowledgement resigns, even if its health checks pass,
// so that another relay can try (resign.go).
//
// # Shutdown
//
// Cancelling the context of Run stops claiming and releases the batches that no worker has started.
// Sends continue for at most Config.Grace, and settles for SettleGrace after that.
package pipeline
