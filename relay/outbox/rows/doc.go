// Package rows is the store that writes each claim into its rows: status, generation, token and
// lease.
//
// A row is claimed, published, then settled. No transaction stays open while the relay waits for
// the broker, so the claim is stored in the row. An event passes through claim.go, read.go and
// settle.go.
//
//	INSERT ──► READY ───── claim ─────► INPROGRESS ── settle ──► SENT
//	            ▲ ▲                      │  │  │ ▲
//	            │ └── retry, release ────┘  │  └─┘ renew, or a new claim after the lease
//	            │                           │
//	            └── replay ── FAILED ◄──────┘ settle, or a poison event's last lease expires
//
// # Invariants
//
// The numbers refer to docs/contributing/invariants.md.
//
//   - A row has at most one valid claim. Other relays can claim it only after its lease has expired
//     by the database's clock, so the rows of a crashed relay need no cleanup.
//   - The relay starts its lease timer before it sends the claim, so that timer expires first.
//   - A settle, release or renewal changes a row only if id, status, generation and token match and
//     the lease has not expired (I2, sql/shared_guard.sql). A rejected update is never retried with
//     a weaker guard.
//   - The claim counts the attempt, so an event that crashes relays still runs out of attempts
//     (I3).
//   - A claim's commit is durable whatever synchronous_commit is, and the relay uses the batch only
//     after the commit is confirmed (I4).
//   - The low watermark only makes claims faster. Lookback and full scans find the rows below it
//     (watermark.go).
//
// # The protocol
//
// Claim. One statement locks due rows and commits them as INPROGRESS with the next generation, a
// random token and a lease. Payloads are read afterwards in chunks, so a relay that stalls while
// reading holds no lock.
//
// Settle, release, renew. A settle records SENT, FAILED, or READY with a retry delay. A release
// returns unsent rows and refunds their attempt; they are due at once after a shutdown, and keep
// their due time in an outage. Rows that were sent but not acknowledged keep their claim and get
// only the refund. A renewal restarts a lease that has not expired. The store reads rejected rows
// once to count the cause: already recorded, advanced by a consumer, or claim lost. It also reports
// rows that someone else has changed or deleted in flight (interference.go).
//
// Process stalls. A relay may stall for an hour and then continue. The guard then rejects its
// writes. An event that already reached the broker may be published again, with the same identity
// (I5).
//
// Unknown outcomes. A connection may break between a commit and its confirmation. After such a
// claim, the relay searches for its token before it claims again, releases those rows and refunds
// their attempts. A settle is repeated, and recognizes the rows that it already recorded.
//
// Outages. The store records, by the database's clock, when the database was unreachable. A lease
// that expired in that period costs its row no attempt and never fails it. A relay that did not see
// the outage counts the attempt as usual.
//
// Refusing rows. A constraint, a trigger or an unreadable id can make one row refuse to be claimed,
// so that every claim which reaches it fails. The store finds that row by bisection, and later
// claims skip it (refusing.go). It marks the row FAILED if it can, or else tries it again from time
// to time.
//
// Replay. A replay makes FAILED rows (or SENT rows, on request) from before a cutoff time READY and
// due, with reset attempts and a new generation. The same statement writes the audit table, so
// repeating a replay does not repeat its events.
//
// # Which failure each field prevents
//
//	generation           A stalled relay settles a row that another relay has claimed since.
//	token                A failover loses a claim's commit, and the next claim reuses the generation.
//	token, first bytes   Relays claim while a lease of an incompatible configuration runs
//	                     (config_hash.go).
//	token, version 8     An event is FAILED for crashes that another event of its batch caused. Only
//	                     the claim of a single suspected poison event has that UUID version.
//	serverStartedAt      Without a token column: a claim from before a restart or failover settles.
//	claim.tableOID       Without a token column: a claim settles rows of a table that replaced its
//	                     own.
//	mu.lost              The rows of a claim whose reply was lost wait for their lease and lose an
//	                     attempt.
//	mu.survived          A freeze or a lost connection makes an isolated event FAILED, as a crash
//	                     would.
//	mu.outages           An outage of the database uses up the attempts of healthy events.
//	mu.watermark         Each claim reads the dead index entries that an old snapshot keeps.
//	releasedSince        Released rows lie below the watermark, and wait for a wider scan.
//	mu.nextKey           The blocked rows of a few keys hide the due rows of all others.
//	mu.rowsFit           Claims take more rows than fit in memory or in the timeout, again and again.
//	refusing             One row that cannot be claimed stops all claims.
//	mu.sequence          A sequence that fell behind breaks the order of keys unnoticed.
//
// # Locks
//
// An ordered claim first takes the table's advisory lock (sql/lock_ordered.sql), and then row
// locks. Claims skip locked rows. Settles, releases and renewals lock rows in primary key order to
// avoid deadlocks. Store.mu is never held during a statement.
//
// # Grants
//
// A relay's role needs CONNECT on the database, USAGE on the schema, SELECT on the table, UPDATE on
// the claim columns, and SELECT and INSERT on the audit table. With these it cannot insert, delete
// or alter an event. schema.Grants prints the statements.
//
// # Statements
//
// Each statement is a file in sql/, a template that statements.go fills from the mapping;
// sql/shared_*.sql hold the parts that several statements use. testdata has the statements of each
// preset as plain SQL.
package rows
