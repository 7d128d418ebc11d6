// Package outbox connects to the PostgreSQL database of an outbox table. It handles connections, credentials
// and the classification of errors. Its subpackages do the rest:
//
//   - rows claims and settles events by updating their rows.
//   - shards claims shares of the keys by advisory locks, and has a protocol of its own.
//   - sqlstore has what both stores share.
//   - ownership reserves a table for one fleet.
//   - schema checks a table and prints its DDL and grants.
//   - outboxtest is the test suite that every store must pass.
//
// # The protocol of claims in rows
//
// A row is claimed, published, then settled. No transaction stays open while the relay waits for the broker,
// so the claim is stored in the row. I2 to I5 refer to docs/guarantees.md.
//
// Claim. One statement locks due rows and commits them as INPROGRESS with the next generation, a random token
// and a lease. The claim counts the attempt, so an event that crashes relays still runs out of attempts (I3).
// The commit is durable whatever synchronous_commit is, and the relay uses the batch only after the commit is
// confirmed (I4). Payloads are read afterwards in chunks, so a relay that stalls while reading holds no lock.
//
// Lease. Other relays can claim the row only after its lease has expired by the database's clock. The rows of a
// crashed relay therefore need no cleanup. The relay starts its own lease timer before it sends the claim, so
// that timer always expires first.
//
// Fencing. A relay may stall for an hour and then continue. Every later statement therefore changes a row only
// if id, status, generation and token still match and the lease has not expired (I2). A rejected update is never
// retried with fewer conditions. An event that already reached the broker may be published again, with the same
// identity (I5).
//
// Lost commits. A failover or a crash can lose a claim's commit. The next claim then reuses the generation, and
// only the token tells the two claims apart.
//
// Unknown outcomes. A connection may break between a commit and its confirmation. After such a claim, the relay
// searches for its token before it claims again, releases those rows and refunds their attempts. A settle is
// repeated, and recognizes the rows that it already recorded.
//
// Settle, release, renew. A settle records SENT, FAILED, or READY with a retry delay. A release returns unsent
// rows and refunds their attempt; they are due at once after a shutdown, and keep their due time in an outage.
// Rows that were sent but not acknowledged keep their claim and get only the refund. A renewal restarts a lease
// that has not expired. All these statements lock rows in primary key order to avoid deadlocks. The store reads rejected
// rows once to count the cause: already recorded, advanced by a consumer, or claim lost.
//
// Outages. The store records, by the database's clock, when the database was unreachable. A lease that expired
// in that period costs its row no attempt and never fails it. A relay that did not see the outage counts the
// attempt as usual.
//
// Replay. A replay makes FAILED rows (or SENT rows, on request) from before a cutoff time READY and due, with
// reset attempts and a new generation. The same statement writes the audit table, so repeating a replay does
// not repeat its events.
//
// # Grants
//
// A relay's role needs CONNECT on the database, USAGE on the schema, SELECT on the table, UPDATE on the claim
// columns, and SELECT and INSERT on the audit table. With these it cannot insert, delete or alter an event.
// schema.Grants prints the statements.
//
// # Errors
//
// Classify understands the errors of every exported function. No error contains a password or a connection URI.
package outbox
