package rows_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
)

func claimTakesOldest(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 5)
	before := time.Now()
	batch := claim(t, d.Store(t), 3)
	require.Equal(t, ids[:3], eventIDs(batch))
	require.NotZero(t, batch.Token)
	require.Equal(t, outboxtest.Lease, batch.Lease)
	require.WithinRange(t, batch.Started, before, time.Now())
	require.Zero(t, batch.Reclaimed)
	for _, id := range ids[:3] {
		row := d.Look(t, id)
		require.Equal(t, stateInProgress, row.Status)
		requireGeneration(t, d, 1, id)
		require.Equal(t, 1, row.Attempts)
		require.InDelta(t, outboxtest.Lease.Seconds(), row.DueIn.Seconds(), 60)
	}
	for _, e := range batch.Events {
		require.Equal(t, 1, e.Attempts)
		require.NotEmpty(t, e.Row)
	}
	require.Equal(t, stateReady, d.Look(t, ids[3]).Status)
}

func emptyClaim(t *testing.T, d suiteTable) {
	store := d.Store(t)
	batch := claim(t, store, 10)
	require.Empty(t, batch.Events)
	settled, err := store.Settle(t.Context(), batch, nil)
	require.NoError(t, err)
	require.Zero(t, settled)
	settled, err = store.Release(t.Context(), batch, nil, event.DueNow)
	require.NoError(t, err)
	require.Zero(t, settled)
	settled, err = store.Renew(t.Context(), batch)
	require.NoError(t, err)
	require.Zero(t, settled)
}

func claimsAreDisjoint(t *testing.T, d suiteTable) {
	const relays, events, limit = 4, 400, 7
	ids := d.Insert(t, events)
	var (
		mu    sync.Mutex
		taken []string
		done  sync.WaitGroup
	)
	for range relays {
		store := d.Store(t)
		done.Go(func() {
			for {
				batch, err := store.Claim(t.Context(), event.ClaimRequest{Rows: limit})
				if err != nil {
					t.Error(err)
					return
				}
				if len(batch.Events) > limit {
					t.Errorf("%d events for a limit of %d", len(batch.Events), limit)
				}
				mu.Lock()
				taken = append(taken, eventIDs(batch)...)
				complete := len(taken) >= events
				mu.Unlock()
				if complete {
					return
				}
			}
		})
	}
	done.Wait()
	require.ElementsMatch(t, ids, taken)
	requireGeneration(t, d, 1, ids[events/2])
}

func claimSkipsLocked(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 2)
	store := d.Store(t)
	unlock := d.Lock(t, ids[0])
	require.Equal(t, ids[1:], eventIDs(claim(t, store, 2)))
	unlock()
	require.Equal(t, ids[:1], eventIDs(claim(t, store, 2)))
}

func expiredLeaseIsReclaimed(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 2)
	first := claim(t, d.Store(t), 1)
	d.Disturb(t, ids[0], leaseEnded)
	second := claim(t, d.Store(t), 2)
	require.ElementsMatch(t, ids, eventIDs(second))
	require.Equal(t, 1, second.Reclaimed)
	again := second.Events[slices.Index(eventIDs(second), ids[0])]
	require.Equal(t, 2, again.Attempts)
	require.Equal(t, first.Events[0].Row, again.Row)
	require.Equal(t, first.Events[0].Payload, again.Payload)
	require.NotEqual(t, first.Token, second.Token)
	requireGeneration(t, d, 2, ids[0])
	require.Equal(t, 2, d.Look(t, ids[0]).Attempts)
}

func unexpiredLeaseIsKept(t *testing.T, d suiteTable) {
	d.Insert(t, 3)
	require.Len(t, claim(t, d.Store(t), 10).Events, 3)
	require.Empty(t, claim(t, d.Store(t), 10).Events)
}

func backlogCounts(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 6)
	store := d.Store(t)
	batch := claim(t, store, 4)
	_, err := store.Settle(t.Context(), batch, []event.Settlement{
		{Action: event.Sent}, {Action: failIfSupported(d)}, {Action: event.Leave}, {Action: event.Leave},
	})
	require.NoError(t, err)
	d.Disturb(t, ids[3], leaseEnded)
	backlog, err := store.Backlog(t.Context())
	require.NoError(t, err)
	require.Equal(t, 3, backlog.Eligible, "two never claimed, one whose lease has ended")
	require.Equal(t, 1, backlog.ExpiredLeases)
	if d.Capabilities().HasFailedStatus {
		require.Equal(t, 1, backlog.InFlight)
		require.Equal(t, 1, backlog.Failed)
	}
	require.Positive(t, backlog.OldestEligible)
	require.GreaterOrEqual(t, backlog.OldestUnsent, backlog.OldestEligible)
	require.False(t, backlog.SampledAt.IsZero())
	require.Greater(t, backlog.Cap, 6)
	require.Positive(t, backlog.TableBytes)
	require.Positive(t, backlog.SpareConnections)
	if backlog.ActiveKeys != nil { // Set only with ordering by key.
		require.Positive(t, *backlog.ActiveKeys)
	}
	require.Zero(t, backlog.Blocked)
}

func invalidArgumentsAreErrors(t *testing.T, d suiteTable) {
	d.Insert(t, 2)
	store := d.Store(t)
	_, err := store.Claim(t.Context(), event.ClaimRequest{})
	require.Error(t, err)
	batch := claim(t, store, 2)
	_, err = store.Settle(t.Context(), batch, []event.Settlement{{Action: event.Sent}})
	require.Error(t, err, "one settlement for two events")
	_, err = store.Release(t.Context(), batch, []int{2}, event.DueNow)
	require.Error(t, err, "an index beyond the batch")
	foreign := batch
	foreign.Claim = "another store's"
	_, err = store.Settle(t.Context(), foreign, settlementsOf(batch, event.Settlement{Action: event.Sent}))
	require.Error(t, err)
	_, err = store.Renew(t.Context(), foreign)
	require.Error(t, err)
}
