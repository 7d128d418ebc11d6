package pipeline

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/time/rate"

	"github.com/relayfleet/relayfleet/relay/event"
)

// fakeBucket starts full, and holds a second's worth.
type fakeBucket struct {
	*rate.Limiter
	takes atomic.Int64
	err   error
}

func newFakeBucket(perSecond int) *fakeBucket {
	return &fakeBucket{Limiter: rate.NewLimiter(rate.Limit(perSecond), perSecond)}
}

func (b *fakeBucket) Take(_ context.Context, wanted int) (taken int, err error) {
	b.takes.Add(1)
	for b.err == nil && taken < wanted && b.Allow() {
		taken++
	}
	return taken, b.err
}

func (*fakeBucket) Smallest() int { return 1 }

func (b *fakeBucket) limit(c *Config) { c.RateLimit = b }

func TestRateLimitPacesABacklog(t *testing.T) {
	for _, perSecond := range []int{1, 7, 200} {
		for _, byShard := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				var waited time.Duration
				bucket := newFakeBucket(perSecond)
				change := func(c *Config) {
					bucket.limit(c)
					on(c, func(n RateLimited) { waited += n.Waited })
				}
				f, _ := newShardFixture(3000, 3, change)
				if !byShard {
					f.withWorkers(3, change)
				}
				f.runFor(t, 10*time.Second)
				require.LessOrEqual(t, len(f.store.sent), 11*perSecond)
				require.GreaterOrEqual(t, len(f.store.sent), 10*perSecond)
				require.InDelta(t, 10, waited.Seconds(), 1)
				require.Less(t, bucket.takes.Load(), int64(500), "an empty bucket is not asked in a loop")
			})
		}
	}
}

func TestSpareLeavesTheTokensToTheOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bucket := newFakeBucket(100)
		s, stop := startWithSequence(t, bucket.limit)
		defer stop()
		for range 300 {
			s.insert()(true)
		}
		time.Sleep(5 * time.Second)
		s.setHasShards(false)
		time.Sleep(2 * event.IdleClaimEvery)
		takes := bucket.takes.Load()
		require.Positive(t, takes)
		s.take()
		time.Sleep(time.Minute)
		_, _, claims := s.take()
		require.Positive(t, claims)
		require.Equal(t, takes, bucket.takes.Load())
	})
}

// oneShardStore has all events in one shard.
type oneShardStore struct{ *fakeShardStore }

func (s oneShardStore) Claim(ctx context.Context, request event.ClaimRequest) (event.Batch, error) {
	s.mu.Lock()
	isReserved := s.open > 0
	s.mu.Unlock()
	if isReserved {
		return event.Batch{}, nil
	}
	return s.fakeShardStore.Claim(ctx, request)
}

func (s oneShardStore) Finish(ctx context.Context, b event.Batch, unacked bool) {
	s.fakeShardStore.Finish(ctx, b, unacked)
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

func TestOneKeyNearsTheRateLimitWithASlowBroker(t *testing.T) {
	for took, least := range map[time.Duration]int{20 * time.Millisecond: 2900, 300 * time.Millisecond: 2700, 700 * time.Millisecond: 600} {
		synctest.Test(t, func(t *testing.T) {
			f, store := newShardFixture(5000, 3, newFakeBucket(100).limit, func(c *Config) {
				c.Store, c.BatchSize = oneShardStore{c.Store.(*fakeShardStore)}, 1000
			})
			f.publisher.took = took
			f.runFor(t, 30*time.Second)
			t.Log(took, len(store.sent))
			require.GreaterOrEqual(t, len(store.sent), least, took)
			require.LessOrEqual(t, len(store.sent), 3100, took)
		})
	}
}

func TestRelayKeepsItsShardsAndNoBatchWhileItWaitsForTheRateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, store := newShardFixture(100, 3, newFakeBucket(0).limit)
		defer f.start(t)()
		for range 20 {
			before := store.kept.Load()
			time.Sleep(time.Second)
			require.Greater(t, store.kept.Load(), before)
		}
		_, _, _, claims := store.snapshot()
		require.Zero(t, claims)
	})
}

func TestIdleRelayKeepsOnlyTheSmallestAmountOfTokens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bucket := newFakeBucket(1000)
		f, _ := newShardFixture(0, 1, bucket.limit)
		c := &claimer{Pipeline: f.pipeline}
		c.tokens.add(8)
		require.Equal(t, 8, c.allowedRows(t.Context()))
		time.Sleep(time.Hour)
		require.Equal(t, 1, c.allowedRows(t.Context()))
		require.Zero(t, bucket.takes.Load(), "the next event does not wait for the database")
	})
}

func TestBurstBelowTheRateLimitDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, store := newShardFixture(50, 3, newFakeBucket(100).limit, func(c *Config) {
			on(c, func(RateLimited) { t.Error("waited for the rate limit") })
		})
		f.runFor(t, 20*time.Millisecond)
		require.Len(t, store.sent, 50)
	})
}

func TestNothingIsClaimedWhileTheRateLimitFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var trips atomic.Int64
		bucket := newFakeBucket(100)
		bucket.err = errDown
		f, store := newShardFixture(50, 1, bucket.limit, func(c *Config) {
			on(c, func(BreakerTripped) { trips.Add(1) })
		})
		f.runFor(t, 10*time.Second)
		require.Empty(t, store.sent)
		require.Positive(t, trips.Load())
	})
}

func TestBlockedRowsAreMarkedWithoutTokensAndDelayNoEvent(t *testing.T) {
	for _, perSecond := range []int{1, 200} {
		synctest.Test(t, func(t *testing.T) {
			f, store := newShardFixture(3000, 3, newFakeBucket(perSecond).limit, func(c *Config) { c.BatchSize = 500 })
			const inTenSeconds = 500_000
			store.blocked.Store(2 * inTenSeconds)
			f.runFor(t, 10*time.Second)
			require.InEpsilon(t, inTenSeconds, store.blocked.Load(), 0.1)
			require.GreaterOrEqual(t, len(store.sent), 10*perSecond)
		})
	}
}
