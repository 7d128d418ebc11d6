package owner

import (
	"cmp"
	"context"
	"slices"
	"time"
)

const (
	// adoptAfter is how long a shard stays free before a relay takes it beyond its share. A frozen relay keeps its
	// member lock, so its share would stay free.
	adoptAfter = time.Second
	// readOwnersEvery bounds the wait of a relay of an earlier release, which joins without asking.
	readOwnersEvery = 2 * time.Minute
	// With its share, a relay beside others watches for their death. One that has all shards only has to notice a newcomer.
	sharedBalanceEvery = 500 * time.Millisecond
	aloneBalanceEvery  = 1500 * time.Millisecond
	heartbeatsPerLease = 8
)

// division is how the shards were divided when pg_locks was last read.
type division struct {
	share int
	// readAt is zero if the share is unknown.
	readAt    time.Time
	freeSince [Count]time.Time
	// isAsking is set if the session holds the asking lock. One holder is enough for all relays that lack shards.
	isAsking bool
}

// UntilBalance is the time until Balance should be called again.
func (s *Session) UntilBalance() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Until(s.nextBalance)
}

func (s *Session) planBalance(isUnbalanced bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var wait time.Duration
	switch owned := len(Owned(s.shards)); {
	case isUnbalanced || owned != s.division.share:
	case owned == Count:
		wait = aloneBalanceEvery
	default:
		wait = sharedBalanceEvery
	}
	s.nextBalance = s.confirmedAt.Add(min(wait, s.config.Lease/heartbeatsPerLease))
}

// Balance sends a heartbeat, and takes or gives up shards until the relay has its share.
func (s *Session) Balance(ctx context.Context) error {
	return s.talk(ctx, func(ctx context.Context) error {
		if err := s.updateMembership(ctx); err != nil {
			return err
		}
		owned, d := Owned(s.Shards()), &s.division
		isUnbalanced, err := s.heartbeat(ctx, slices.DeleteFunc(All(), func(id int64) bool { return slices.Contains(owned, id) }))
		if err != nil {
			return err
		}
		var taken []int64
		if s.IsMember() && (isUnbalanced || len(owned) != d.share || time.Since(d.readAt) > readOwnersEvery) {
			found, err := ReadOwners(ctx, s.conn, s.config.Keys)
			if err != nil {
				return err
			}
			d.share, d.readAt, taken = shareOf(s.id, found.Members), time.Now(), found.Taken
		} else {
			taken = All()
		}
		defer s.planBalance(isUnbalanced)
		return s.reachShare(ctx, taken)
	})
}

func (s *Session) reachShare(ctx context.Context, taken []int64) error {
	share, key := s.division.share, s.config.Keys.Shard
	if _, err := s.changeLocks(ctx, unlockSQL, key, s.giveUp(share)); err != nil {
		return err
	}
	wanted := s.wanted(share, taken)
	acquired, err := s.changeLocks(ctx, lockSQL, key, wanted)
	if err != nil {
		return err
	}
	s.own(slices.DeleteFunc(wanted, func(id int64) bool { return !slices.Contains(acquired, id) }))
	return s.setAsking(ctx, len(Owned(s.Shards())) < share)
}

func (s *Session) setAsking(ctx context.Context, lacksShards bool) error {
	s.mu.Lock()
	if s.lackingSince = cmp.Or(s.lackingSince, time.Now()); !lacksShards {
		s.lackingSince = time.Time{}
	}
	s.mu.Unlock()
	if s.division.isAsking == lacksShards {
		return nil
	}
	sql := unlockSQL
	if lacksShards {
		sql = lockSQL
	}
	changed, err := s.changeLocks(ctx, sql, s.config.Keys.Asking, []int64{0})
	s.division.isAsking = lacksShards && len(changed) > 0
	return err
}

func (s *Session) updateMembership(ctx context.Context) error {
	isClaiming := s.isWorking()
	if s.isMember.Swap(isClaiming) == isClaiming {
		return nil
	}
	s.division.share, s.division.readAt = 0, time.Time{}
	sql := unlockSQL
	if isClaiming {
		sql = lockSQL
	}
	_, err := s.changeLocks(ctx, sql, s.config.Keys.Member, []int64{s.id})
	return err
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

// giveUp returns the shards beyond share that are between batches. The others get no further batch.
func (s *Session) giveUp(share int) (released []int64) {
	if !s.holding.TryLock() {
		return nil
	}
	defer s.holding.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	owned := Owned(s.shards)
	others := slices.DeleteFunc(slices.Clone(owned), func(id int64) bool { return s.shards[id].isKept })
	surplus := others[max(0, min(len(others), share-len(owned)+len(others))):]
	for _, id := range owned {
		shard := &s.shards[id]
		if shard.Usable = !slices.Contains(surplus, id); !shard.Usable && shard.Reservations == 0 {
			shard.Owned = false
			released = append(released, id)
		}
	}
	return released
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
		if len(owned)+len(ids) < share || s.IsMember() && time.Since(s.division.freeSince[id]) > adoptAfter {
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

const (
	// resignAfter is how long a relay keeps its shards without claiming: it may be the only one that cannot reach the broker.
	// An idle relay claims twice in that time.
	resignAfter = 3 * time.Second
	// slowFor is how long after a slow batch the next ones may be slow too. A quota delays only some batches.
	slowFor = time.Minute
)

// isWorking says whether the relay should keep its shards. A relay cannot claim while all its workers wait for the broker.
// If such waits have lately ended, the broker is slow and not lost, and the deadline of a batch bounds the wait.
func (s *Session) isWorking() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Since(s.claimedAt) < resignAfter || s.hasBatch() && s.claimedAt.Sub(s.slowBatchAt) < slowFor
}

// noteSlowBatch is called with s.mu when a batch ends or a claim begins.
func (s *Session) noteSlowBatch() {
	if time.Since(s.claimedAt) >= resignAfter && s.hasBatch() {
		s.slowBatchAt = time.Now()
	}
}

func (s *Session) hasBatch() bool {
	return slices.ContainsFunc(s.shards[:], func(shard Shard) bool { return shard.Reservations > 0 })
}
