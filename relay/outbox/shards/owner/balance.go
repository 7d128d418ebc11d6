package owner

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/job"
)

const (
	// adoptAfter is how long a shard must have been free before a relay takes it beyond its own share.
	// Without this, the share of a frozen relay would stay without an owner, because that relay still
	// holds its member lock.
	adoptAfter = time.Second
	// readOwnersEvery is how often a member reads pg_locks without any sign of change. It is a safety
	// net: if a member misses a newcomer's asking lock, this bounds the newcomer's wait for shards.
	readOwnersEvery = 2 * time.Minute
	// handoverWait is how long a relay that is no member any more waits for another to ask for its
	// shards.
	handoverWait = time.Second
)

// These are the times between two balances.
const (
	// A relay that does not have all shards watches for the death of the other relays. It looks more
	// often while the table is active, because events would then be waiting.
	activeBalanceEvery, idleBalanceEvery = 125 * time.Millisecond, 500 * time.Millisecond
	// A relay that has all shards, and is enough, only has to show that it lives and notice newcomers.
	soloBalanceEvery = 1500 * time.Millisecond
	// While shards change hands, their events wait for the next balance, so balances follow each other
	// quickly. They do so only for quickHandoverFor: a handover that takes longer is waiting for a
	// slow batch or a frozen relay.
	quickHandoverFor   = 2 * time.Second
	heartbeatsPerLease = 8
)

// handoverPace spaces the quick balances of a handover, because reading pg_locks can be slow.
var handoverPace = job.Pace{Factor: 3, Min: 10 * time.Millisecond, Max: idleBalanceEvery}

// division is how the shards were divided when pg_locks was last read.
type division struct {
	share int
	// others are the other members.
	others []int64
	// readAt is zero if the share is unknown.
	readAt    time.Time
	freeSince [Count]time.Time
	// handoverSince is when the session began to take or give up shards. It is zero while the session
	// has exactly the shards that it is going to keep.
	handoverSince time.Time
}

// UntilBalance is the time until Balance should be called again.
func (s *Session) UntilBalance() time.Duration {
	role := s.Role()
	needsHelp := role == Solo && !s.config.IsEnough()
	mustStartLeaving := role != Leaving && s.isLeaving.Load()
	if needsHelp || mustStartLeaving {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Until(s.nextBalance)
}

func (s *Session) planBalance(began time.Time, seen signs) {
	d, owned := &s.division, len(Owned(s.Shards()))
	mustGiveUpShards := owned > 0 && !s.locks.member.isHeld
	if owned != d.share || mustGiveUpShards {
		d.handoverSince = cmp.Or(d.handoverSince, time.Now())
	} else {
		d.handoverSince = time.Time{}
	}
	wait := idleBalanceEvery
	switch {
	case time.Since(d.handoverSince) < quickHandoverFor:
		wait = handoverPace.After(time.Since(began))
		defer s.config.Hurried()
	case owned == Count && s.Role() == Solo && !seen.IsAsked:
		wait = soloBalanceEvery
	case seen.IsAsked || seen.HasVacancy || owned != d.share:
		wait = 2 * activeBalanceEvery
	case s.Role() != Inactive && s.config.IsActive():
		wait = activeBalanceEvery
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nextBalance = s.confirmedAt.Add(min(wait, s.config.Lease/heartbeatsPerLease))
}

// Balance sends a heartbeat, and takes or gives up shards until the relay has its share.
func (s *Session) Balance(ctx context.Context) error {
	return s.talk(ctx, func(ctx context.Context) error {
		began := time.Now()
		if err := s.compareLinks(ctx); err != nil {
			return err
		}
		seen, err := s.updateRole(ctx)
		if err != nil {
			return err
		}
		taken, err := s.updateShare(ctx, seen)
		if err != nil {
			return err
		}
		defer s.planBalance(began, seen)
		return s.reachShare(ctx, taken)
	})
}

// updateShare computes the relay's share anew if there is a sign of change. It returns the shards
// that have an owner. If it has not read pg_locks for that, it returns all shards, so that the
// caller tries to take none.
func (s *Session) updateShare(ctx context.Context, seen signs) (taken []int64, err error) {
	d, owned := &s.division, len(Owned(s.Shards()))
	if !s.locks.member.isHeld {
		d.share, d.others = min(d.share, owned), nil
		return All(), s.handOver(ctx, seen)
	}
	isBalanced := !seen.IsAsked && !seen.HasVacancy && owned == d.share
	if isBalanced && time.Since(d.readAt) <= readOwnersEvery {
		return All(), nil
	}
	found, err := ReadOwners(ctx, s.conn, s.config.Keys)
	if err != nil {
		return nil, err
	}
	d.share, d.readAt = shareOf(s.id, found.Members), time.Now()
	d.others = slices.DeleteFunc(found.Members, func(id int64) bool { return id == s.id })
	return found.Taken, nil
}

// handOver decides when a relay that is no longer a member gives up its shards, and sets its share
// to zero then. The relay keeps them until another asks for them, or for handoverWait. It does not
// wait if it has stopped working or has resigned, or if no other relay has a session.
func (s *Session) handOver(ctx context.Context, seen signs) error {
	d := &s.division
	wasMember := !d.readAt.IsZero()
	d.readAt = time.Time{}
	hasWaited := !wasMember && time.Since(d.handoverSince) > handoverWait
	isWaitOver := seen.IsAsked || hasWaited
	switch {
	case d.share == 0:
	case isWaitOver || !s.isWorking() || s.resignation.staysBack:
		d.share = 0
	case wasMember:
		d.handoverSince = time.Now()
		found, err := ReadOwners(ctx, s.conn, s.config.Keys)
		if len(found.Sessions) < 2 {
			d.share = 0
		}
		return err
	}
	return nil
}

func (s *Session) reachShare(ctx context.Context, taken []int64) error {
	share, key := s.division.share, s.config.Keys.Shard
	released, hasFewerUsable := s.giveUp(share)
	if hasFewerUsable {
		// Wake the claimer. A published batch may be waiting for the next claim to settle it, and keeps
		// its shards reserved until then.
		s.config.Changed()
	}
	if _, err := s.changeLocks(ctx, unlockSQL, key, false, released); err != nil {
		return err
	}
	wanted := s.wanted(share, taken)
	acquired, err := s.changeLocks(ctx, lockSQL, key, false, wanted)
	if err != nil {
		return err
	}
	s.own(slices.DeleteFunc(wanted, func(id int64) bool { return !slices.Contains(acquired, id) }))
	return s.setAsking(ctx, len(Owned(s.Shards())) < share)
}

func (s *Session) setAsking(ctx context.Context, lacksShards bool) error {
	s.mu.Lock()
	s.lackingSince = cmp.Or(s.lackingSince, time.Now())
	if !lacksShards {
		s.lackingSince = time.Time{}
	}
	s.mu.Unlock()
	return s.set(ctx, &s.locks.asking, lacksShards)
}

// shareOf gives the remainder to the lowest ids, so that the shares add up to Count.
func shareOf(id int64, members []int64) int {
	slices.Sort(members)
	rank, isMember := slices.BinarySearch(members, id)
	if !isMember {
		return 0
	}
	return (Count + len(members) - 1 - rank) / len(members)
}

// giveUp makes the shards beyond share unusable, so that they get no further batch. It returns
// those of them that no batch has reserved, whose locks the caller must release. It does nothing
// during a Hold.
func (s *Session) giveUp(share int) (released []int64, hasFewerUsable bool) {
	if !s.holding.TryLock() {
		return nil, false
	}
	defer s.holding.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	owned := Owned(s.shards)
	others := slices.DeleteFunc(slices.Clone(owned), func(id int64) bool { return s.shards[id].isKept })
	surplus := others[max(0, min(len(others), share-len(owned)+len(others))):]
	for _, id := range owned {
		shard, isSurplus := &s.shards[id], slices.Contains(surplus, id)
		if isSurplus && shard.Usable {
			hasFewerUsable = true
		}
		shard.Usable = !isSurplus
		if !shard.Usable && shard.Reservations == 0 {
			shard.Owned = false
			released = append(released, id)
		}
	}
	return released, hasFewerUsable
}

// wanted returns the free shards that the relay should take.
func (s *Session) wanted(share int, taken []int64) (ids []int64) {
	owned := Owned(s.Shards())
	for id := range int64(Count) {
		if slices.Contains(owned, id) || slices.Contains(taken, id) {
			s.division.freeSince[id] = time.Time{}
			continue
		}
		s.division.freeSince[id] = cmp.Or(s.division.freeSince[id], time.Now())
		isBelowShare := len(owned)+len(ids) < share
		mayAdopt := s.locks.member.isHeld && time.Since(s.division.freeSince[id]) > adoptAfter
		if isBelowShare || mayAdopt {
			ids = append(ids, id)
		}
	}
	return ids
}

func (s *Session) own(ids []int64) {
	if len(ids) == 0 {
		return
	}
	s.config.Taken(ids)
	s.mu.Lock()
	for _, id := range ids {
		s.shards[id].Owned, s.shards[id].Usable = true, true
	}
	s.mu.Unlock()
	s.config.Changed()
}

// All lists the shards.
func All() []int64 {
	ids := make([]int64, Count)
	for i := range ids {
		ids[i] = int64(i)
	}
	return ids
}

// Owned lists the owned ones of shards.
func Owned(shards [Count]Shard) (ids []int64) {
	for id, shard := range shards {
		if shard.Owned {
			ids = append(ids, int64(id))
		}
	}
	return ids
}
