package owner

import (
	"context"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// Role is a relay's part in serving the table, as of its last balance.
type Role int

const (
	// Inactive is a relay that has stopped claiming, or has not begun to.
	Inactive Role = iota
	// Leaving is a relay that has been told to stop.
	Leaving
	// Spare is a relay that waits without shards, because another is enough, or because it has
	// resigned.
	Spare
	// Solo is a member that makes the other relays wait as spares.
	Solo
	// Sharing is a member that divides the shards with all other relays.
	Sharing
)

// locks are those by which a session shows its role to the other relays.
type locks struct {
	// The member lock says that the relay wants a share of the shards. The asking lock says that it
	// has fewer than its share. All relays use the same asking lock, and one holder is enough to make
	// the others look.
	member, asking lock
	// solo and busy are the exclusive and the shared mode of one lock. A relay that needs help holds
	// it as busy, which keeps every other relay from becoming solo.
	solo, busy lock
	// fastLink says that the relay publishes without delay (slow_link.go).
	fastLink lock
}

// Role returns the session's role.
func (s *Session) Role() Role {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.role
}

// Leave makes the session hand its shards over, and take none again.
func (s *Session) Leave() {
	s.isLeaving.Store(true)
	s.config.Hurried()
}

// updateRole sends the heartbeat, and sets the locks that follow from its result.
func (s *Session) updateRole(ctx context.Context) (signs, error) {
	l, isWorking, isLeaving, isEnough := &s.locks, s.isWorking(), s.isLeaving.Load(), s.config.IsEnough()
	wantsShards := isWorking && !isLeaving && !s.resignation.staysBack
	var foreign []int64
	if owned := Owned(s.Shards()); l.member.isHeld || s.resignation.staysBack {
		foreign = slices.DeleteFunc(All(), func(id int64) bool { return slices.Contains(owned, id) })
	}
	seen, err := s.heartbeat(ctx, wantsShards && isEnough && !l.solo.isHeld, foreign, s.division.others)
	if err != nil {
		return seen, err
	}
	s.resignation.update(isWorking, seen.HasVacancy, s.config.Lease)
	l.solo.isHeld = l.solo.isHeld || seen.HasBecomeSolo
	isMember := wantsShards && !seen.HasOtherSolo
	if err := s.set(ctx, &l.member, isMember); err != nil {
		return seen, err
	}
	// The busy lock is taken before the solo lock is released, or a spare would become solo in
	// between.
	if err := s.set(ctx, &l.busy, isMember && !isEnough); err != nil {
		return seen, err
	}
	if err := s.set(ctx, &l.solo, l.solo.isHeld && isMember && isEnough); err != nil {
		return seen, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case isLeaving:
		s.role = Leaving
	case !isWorking:
		s.role = Inactive
	case !isMember:
		s.role = Spare
	case l.solo.isHeld:
		s.role = Solo
	default:
		s.role = Sharing
	}
	return seen, nil
}

// inactiveAfter is how long a relay keeps its shards without a batch and without claiming. It then
// gives them up, because it may be the only relay with a tripped circuit breaker. A relay that has
// nothing to publish claims twice in that time.
const inactiveAfter = 2 * event.IdleClaimEvery

// isWorking says whether the relay has a batch, or is ready for one. Whether its batches succeed is
// for the caller of Resign to judge.
func (s *Session) isWorking() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	hasBatch := slices.ContainsFunc(s.shards[:], func(shard Shard) bool { return shard.Reservations > 0 })
	return hasBatch || time.Since(s.workedAt) < inactiveAfter
}
