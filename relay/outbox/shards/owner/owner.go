// Package owner decides which relay owns which shard. A relay holds its shards as advisory locks on
// one database session, whose idle timeout is the lease. The package reads no row of the outbox.
//
// A shard is in one of these states, as a Session sees it:
//
//	foreign ──Balance takes its lock──▶ usable ◀──▶ releasing ──no batch has it reserved──▶ foreign
//
// A member is a relay that wants shards, and shows that by holding its member lock. The members
// divide the shards evenly. Only pg_locks lists them, and the cost of reading it grows with all
// locks of the server. So a relay reads it only when its heartbeat finds a sign of change: a relay
// that is below its share holds the asking lock, and a relay that has left no longer holds its
// member lock or its shards.
//
// # Spares
//
// Every member claims after nearly every commit, so a second member doubles the database's work.
// While one relay is enough, it holds the solo lock, and the others are spares: they keep their
// sessions, but are not members (role.go). A relay that needs help holds the same lock in shared
// mode, which keeps every relay from becoming solo.
//
// # Invariants
//
//  1. A reserved shard is never given up, so a shard changes its owner only between batches or
//     with the end of the session.
//  2. Only the shard locks protect events. A wrong role costs time or work, and the next balance
//     corrects it.
//  3. A relay holds the solo lock only while it works: it claims or has a batch, and has not
//     resigned for lack of acknowledgements (resign.go) or of bandwidth (slow_link.go). So a spare
//     takes over from a relay that cannot publish.
//  4. A relay that stops being a member keeps publishing until another asks for its shards, for a
//     second at most.
package owner

import (
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Count is the number of shards.
const Count = settings.Shards

// Config says which table's shards a session holds.
type Config struct {
	Keys Keys
	// Lease is how long the server keeps a silent session. Timeout bounds each exchange with the
	// server.
	Lease, Timeout time.Duration
	// Taken is called before shards become usable.
	Taken func(shards []int64)
	// Changed is called when the session has more or fewer usable shards, or has ended by an error.
	Changed func()
	// Hurried is called when Balance is due sooner than UntilBalance has said.
	Hurried func()
	// IsEnough says whether one relay can serve the table. IsActive says whether events have lately
	// been inserted.
	IsEnough, IsActive func() bool
	// Link returns the state of the link to the brokers. Outpaced is called when the relay resigns
	// because that link is too slow. Set both or neither.
	Link     func() event.Link
	Outpaced func()
}

// Session holds the shards of one relay. It is safe for concurrent use.
type Session struct {
	config Config
	id     int64
	// started is when the session began, on the database's clock.
	started time.Time
	socket  net.Conn
	// isPooled is set if the server session outlives the socket.
	isPooled bool
	ended    atomic.Bool
	// isLeaving is set by Leave.
	isLeaving atomic.Bool

	// connMu guards conn, locks, division, resignation and links.
	connMu      sync.Mutex
	conn        *pgx.Conn
	locks       locks
	division    division
	resignation resignation
	links       linkComparison

	// holding keeps all shards from being given up; see Hold.
	holding sync.Mutex

	mu   sync.Mutex
	role Role
	// confirmedAt is when the last answered heartbeat was sent. The server counts the lease from a
	// later moment.
	confirmedAt time.Time
	// workedAt is when the relay last began a claim or ended a batch.
	workedAt    time.Time
	nextBalance time.Time
	// lackingSince is zero while the session has its share.
	lackingSince time.Time
	shards       [Count]Shard
}

// Shard is a session's hold on one shard.
type Shard struct {
	// An Owned shard is Usable unless it is being released: then it gets no further batch.
	Owned, Usable bool
	// Reservations is 2 while a settle and the next claim share a transaction.
	Reservations int
	// isKept is set if the shard stays usable beyond the relay's share; see Keep.
	isKept bool
}

// Shards returns the state of each shard.
func (s *Session) Shards() [Count]Shard {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.shards
}

// FreeShards lists the usable shards that are in no batch.
func (s *Session) FreeShards() (ids []int64) {
	for id, shard := range s.Shards() {
		if shard.Usable && shard.Reservations == 0 {
			ids = append(ids, int64(id))
		}
	}
	return ids
}

// Reserve reserves those of the shards that are usable, and returns them. The session does not give
// up a reserved shard before Free.
func (s *Session) Reserve(shards []int64) (reserved []int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range shards {
		if s.shards[id].Usable {
			s.shards[id].Reservations++
			reserved = append(reserved, id)
		}
	}
	return reserved
}

// Free ends one reservation, and reports whether it was the shard's last.
func (s *Session) Free(shard int64) (isFree bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.workedAt = time.Now()
	s.shards[shard].Reservations--
	return s.shards[shard].Reservations == 0
}

// Keep sets whether an owned shard must stay with this relay, even beyond its share. That is needed
// while the shard has published rows that could not be removed, because another relay would publish
// them again.
func (s *Session) Keep(shard int64, keep bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.shards[shard].isKept = keep && s.shards[shard].Owned
}

// Hold keeps the session from giving up any shard until release is called. It is for tasks that
// write to rows outside a batch, and so have no reservation. Only one caller has a hold at a time.
func (s *Session) Hold() (release func()) {
	s.holding.Lock()
	return s.holding.Unlock
}

// WantShards notes that the relay is still claiming. A relay that stops claiming gives up its
// shards; see inactiveAfter.
func (s *Session) WantShards() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.workedAt = time.Now()
}

// LacksShardsFor is how long the session has been below its share. That time is normally short,
// because a working owner gives shards up between two batches.
func (s *Session) LacksShardsFor() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lackingSince.IsZero() {
		return 0
	}
	return time.Since(s.lackingSince)
}

// LeaseLeft returns how much of the lease is left. It measures the time since the last heartbeat on
// both the monotonic clock and the wall clock, and uses the longer one, because the monotonic clock
// stands still while the machine is suspended.
func (s *Session) LeaseLeft(now time.Time) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.config.Lease - max(0, now.Sub(s.confirmedAt), now.Round(0).Sub(s.confirmedAt.Round(0)))
}

// HasFreshLease says whether a batch can start without a heartbeat.
func (s *Session) HasFreshLease() bool { return s.LeaseLeft(time.Now()) > s.config.Lease*3/4 }

// Lock returns the advisory lock that the session holds for as long as it lives.
func (s *Session) Lock() (key int32, id int64) { return s.config.Keys.Session, s.id }

// Started is the database's time at the start of the session.
func (s *Session) Started() time.Time { return s.started }

// Ended says whether the shards may have other owners. The server may have ended the session
// earlier.
func (s *Session) Ended() bool { return s.ended.Load() }
