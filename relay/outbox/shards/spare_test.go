package shards_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
)

// soloAndSpare returns a relay that has all shards, and one that waits.
func soloAndSpare(t *testing.T) (q *queue, solo, spare relay) {
	q = newQueue(t)
	q.StoreConfig.UsesSpares = true
	solo, spare = q.idleRelay(), q.idleRelay()
	for range 3 {
		rebalance(t, []relay{solo, spare}, 0, shards.Count)
	}
	require.True(t, spare.store.IsSpare())
	require.False(t, solo.store.IsSpare())
	return q, solo, spare
}

func TestShardsSpreadUnderABacklogAndGatherWhenAllRelaysAreCalm(t *testing.T) {
	t.Parallel()
	q, solo, spare := soloAndSpare(t)
	relays := []relay{solo, spare, q.idleRelay()}
	solo.store.FallBehind()
	require.NoError(t, solo.store.Balance(t.Context()))
	rebalance(t, relays, 10, 11, 11)
	require.False(t, spare.store.IsSpare())

	spare.store.FallBehind()
	require.NoError(t, spare.store.Balance(t.Context()))
	solo.store.CalmDown()
	for range 3 {
		rebalance(t, relays, 10, 11, 11)
	}
	require.False(t, solo.store.IsSpare() || relays[2].store.IsSpare())

	spare.store.CalmDown()
	rebalance(t, relays, 0, 0, shards.Count)
}

func TestFullClaimsAskForHelp(t *testing.T) {
	t.Parallel()
	q, solo, spare := soloAndSpare(t)
	solo.Request.Rows = 1
	q.Exec("INSERT INTO outbox (payload) SELECT 'x' FROM generate_series(1, 20000)")
	outboxtest.Eventually(t, "the spare gets its share", func() bool {
		solo.Publish(solo.Claim())
		require.NoError(t, spare.store.KeepShards(t.Context()))
		require.NoError(t, solo.store.Balance(t.Context()))
		require.NoError(t, spare.store.Balance(t.Context()))
		return len(spare.store.Owned()) == shards.Count/2
	})
}

// Workers hold the shards of the backlog all the time, so the claims of the free worker find
// nothing.
func TestBacklogInReservedShardsAsksForHelpUnlessItHasOnlyOne(t *testing.T) {
	t.Parallel()
	for hotShards, share := range map[int]int{1: 0, 2: shards.Count / 2, 3: shards.Count / 2} {
		t.Run(fmt.Sprint(hotShards, " shards"), func(t *testing.T) {
			t.Parallel()
			q, solo, spare := soloAndSpare(t)
			solo.Request.Rows = 2
			q.Exec(`INSERT INTO outbox (key, payload) SELECT key, 'x' FROM generate_series(1, 10),
				(SELECT min(n)::text AS key FROM generate_series(1, 100) AS n GROUP BY hashtextextended(n::text, 0) & 31 LIMIT $1) AS hot`, hotShards)
			var held []event.Batch
			for range hotShards {
				held = append(held, solo.Claim())
			}
			require.Empty(t, solo.Claim().Events)
			time.Sleep(shards.BehindAfter)
			require.Empty(t, solo.Claim().Events)
			for _, b := range held {
				solo.Publish(b)
			}
			solo.Drain()
			require.NoError(t, solo.store.Balance(t.Context()))
			for range 3 {
				rebalance(t, []relay{solo, spare}, share, shards.Count-share)
			}
		})
	}
}

func TestRelayThatResignsStaysBackUntilItsSuccessorIsGone(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	first := q.idleRelay() // Relays without spares would otherwise share the shards.
	q.Insert("a1")
	b := first.Claim()
	require.False(t, first.store.Resign(t.Context(), b, time.Time{}, false), "it is alone")
	second := q.idleRelay()
	require.True(t, first.store.Resign(t.Context(), b, time.Time{}, false))
	require.Len(t, first.store.Owned(), 1, "the batch keeps its shard")
	first.store.Finish(t.Context(), b, false)
	outboxtest.Eventually(t, "the other relay publishes the event", func() bool {
		require.Empty(t, first.Claim().Events)
		require.NoError(t, first.store.Balance(t.Context()))
		require.NoError(t, second.store.Balance(t.Context()))
		return second.Drain() == "a1"
	})
	for range 3 {
		rebalance(t, []relay{first, second}, 0, shards.Count)
	}
	require.True(t, first.store.IsSpare())
	second.store.End()
	rebalance(t, []relay{first}, shards.Count)
}

func TestSpareTakesOverFromADeadRelay(t *testing.T) {
	t.Parallel()
	q, solo, spare := soloAndSpare(t)
	q.Insert("a1")
	require.Empty(t, spare.Drain())
	solo.store.End()
	spare.Await("a1")
}

func TestSpareTakesOverFromARelayThatStopsClaiming(t *testing.T) {
	t.Parallel()
	_, solo, spare := soloAndSpare(t)
	outboxtest.Eventually(t, "the spare has all shards", func() bool {
		require.NoError(t, solo.store.Balance(t.Context()))
		require.Empty(t, spare.Claim().Events)
		require.NoError(t, spare.store.Balance(t.Context()))
		return len(spare.store.Owned()) == shards.Count
	})
	rebalance(t, []relay{solo, spare}, 0, shards.Count)
	require.True(t, solo.store.IsSpare(), "the shards stay where they are when the first relay recovers")
}

func TestStoppingRelayPublishesUntilAnotherAsksForItsShards(t *testing.T) {
	t.Parallel()
	q, solo, spare := soloAndSpare(t)
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	began := time.Now()
	solo.store.HandOver(gone)
	require.NoError(t, solo.store.Balance(t.Context()))
	require.NoError(t, solo.store.Balance(t.Context()))
	if time.Since(began) < time.Second { // After that time it waits no longer.
		require.Len(t, solo.store.Owned(), shards.Count)
		q.Insert("a1")
		require.Equal(t, "a1", solo.Drain())
	}

	require.NoError(t, spare.store.Balance(t.Context()))
	require.NoError(t, solo.store.Balance(t.Context()))
	require.Empty(t, solo.store.Owned())
	require.NoError(t, spare.store.Balance(t.Context()))
	require.Len(t, spare.store.Owned(), shards.Count)
}

func TestStoppingRelayWaitsNeitherAloneNorForAFrozenSpare(t *testing.T) {
	t.Parallel()
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	alone := newQueue(t).idleRelay()
	alone.store.HandOver(gone)
	require.NoError(t, alone.store.Balance(t.Context()))
	require.Empty(t, alone.store.Owned())

	_, solo, _ := soloAndSpare(t)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { solo.store.Run(ctx, func(string, error) {}) })
	defer running.Wait()
	defer stop()
	solo.store.HandOver(gone)
	outboxtest.Eventually(t, "the relay gives up its shards", func() bool {
		require.NoError(t, solo.store.KeepShards(t.Context()))
		return len(solo.store.Owned()) == 0
	})
}
