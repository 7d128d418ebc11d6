package shards

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
)

const (
	// resignAfter is how long a relay keeps its shards without claiming: it may be the only one that cannot reach the broker.
	// An idle relay claims at least once a second.
	resignAfter = 3 * time.Second
	// adoptAfter is how long a shard stays free before a relay takes it beyond its share. A frozen relay keeps its
	// member lock, so its share would stay free.
	adoptAfter = time.Second
)

// Balance sends a heartbeat, and takes or gives up shards until the relay has its share.
func (s *Store) Balance(ctx context.Context) error {
	if session := s.liveSession(); session != nil {
		return s.HandleError("keep shards", s.balance(ctx, session))
	}
	return nil
}

func (s *Store) balance(ctx context.Context, session *session) error {
	return s.talk(ctx, session, func(ctx context.Context) error {
		if err := session.updateMembership(ctx); err != nil {
			return err
		}
		found, err := session.heartbeat(ctx)
		if err != nil {
			return err
		}
		share := shareOf(session.id, found.Members)
		if _, err := session.changeLocks(ctx, unlockSQL, session.keys.shard, session.giveUp(share)); err != nil {
			return err
		}
		acquired, err := session.changeLocks(ctx, lockSQL, session.keys.shard, session.wanted(share, found.Taken))
		if len(acquired) > 0 {
			session.own(acquired)
			s.signal()
		}
		return err
	})
}

func (s *session) updateMembership(ctx context.Context) error {
	s.mu.Lock()
	isClaiming := time.Since(s.claimedAt) < resignAfter
	s.mu.Unlock()
	if s.isMember.Swap(isClaiming) == isClaiming {
		return nil
	}
	sql := unlockSQL
	if isClaiming {
		sql = lockSQL
	}
	_, err := s.changeLocks(ctx, sql, s.keys.member, []int64{s.id})
	return err
}

func (s *session) changeLocks(ctx context.Context, sql string, key int32, ids []int64) (changed []int64, err error) {
	if len(ids) == 0 {
		return nil, nil
	}
	result, err := s.conn.Query(ctx, sql, pgx.StrictNamedArgs{"key": key, "numbers": ids})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(result, pgx.RowTo[int64])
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
func (s *session) giveUp(share int) (released []int64) {
	if !s.maintaining.TryLock() {
		return nil
	}
	defer s.maintaining.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, shard := range s.shardsWhere(func(shard *shard) bool { return shard.owned }) {
		if shard.releasing = i >= share; shard.releasing && shard.users == 0 {
			shard.owned = false
			released = append(released, shard.id)
		}
	}
	s.pendingRemoval = slices.DeleteFunc(s.pendingRemoval, func(r row) bool { return !s.shards[shardOf(r.keyHash)].owned })
	return released
}

// wanted returns the free shards that the relay should take.
func (s *session) wanted(share int, taken []int64) (ids []int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	missing := share - len(s.shardsWhere(func(shard *shard) bool { return shard.owned }))
	for i := range s.shards {
		shard := &s.shards[i]
		if shard.owned || slices.Contains(taken, shard.id) {
			shard.freeSince = time.Time{}
			continue
		}
		shard.freeSince = cmp.Or(shard.freeSince, time.Now())
		if len(ids) < missing || s.isMember.Load() && time.Since(shard.freeSince) > adoptAfter {
			ids = append(ids, shard.id)
		}
	}
	return ids
}

func (s *session) own(ids []int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range ids {
		shard := &s.shards[shardOf(n)]
		shard.owned, shard.releasing, shard.crashesKnown, shard.retriesDue = true, false, false, false
	}
}

// Owned returns the shards that the relay holds.
func (s *Store) Owned() (ids []int64) {
	if session := s.liveSession(); session != nil {
		session.mu.Lock()
		defer session.mu.Unlock()
		for _, shard := range session.shardsWhere(func(shard *shard) bool { return shard.owned }) {
			ids = append(ids, shard.id)
		}
	}
	return ids
}
