// Package shards is the store that claims shards instead of rows. A shard is a share of the keys. Its owner is the only
// relay that reads its events, one batch at a time, so a healthy event is read once and deleted.
//
// A row's number is its value in the ordering column, which a sequence fills.
//
// # Ownership
//
// A relay holds its shards as advisory locks on one session, whose idle timeout is the lease (session.go). Relays that
// are claiming share the shards evenly (balance.go). Each transaction fails if that session has ended (sql/guard.sql).
// All that a relay knows about its shards belongs to the session and ends with it, which covers failovers too.
//
// # The states of a row
//
//	queued   no column of the relay is set
//	delayed  nextAttemptAt is the time of a retry, or infinity while an earlier event of the key blocks the row
//	FAILED   failedAt is set
//	sent     deleted, or sentAt is set
//
// A row never becomes queued again. Each shard can therefore be scanned from a position that only rises (shard.go), as
// far as no open transaction can still insert below it (watermark.go).
// sample_position.go and search.go find rows that appear below it nevertheless.
// sequence.go stops claims while the sequence is below an unpublished row.
//
// # The path of a batch
//
// plan.go reserves shards, claim.go lists their rows, blocked.go takes out those that must wait, read.go reads large
// payloads, and settle.go records the outcomes. poison.go finds events that crash relays.
package shards
