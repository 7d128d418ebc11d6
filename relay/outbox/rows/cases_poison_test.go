package rows_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

// claimAndCrash claims a batch and expires its leases, as after a relay crash.
func claimAndCrash(t *testing.T, d suiteTable, ask event.ClaimRequest) event.Batch {
	t.Helper()
	batch, err := d.Store(t).Claim(t.Context(), ask)
	require.NoError(t, err)
	for _, id := range eventIDs(batch) {
		d.Disturb(t, id, leaseEnded)
	}
	return batch
}

// After two expired leases, an event is returned only by claims for suspected poison events.
func poisonBatchesAreHalved(t *testing.T, d suiteTable) {
	if !d.Capabilities().HasAttempts {
		return
	}
	ids := d.Insert(t, 8)
	ordinary, suspectedPoison := event.ClaimRequest{Rows: 8}, event.ClaimRequest{Rows: 8, SuspectedPoison: true, MaxAttempts: 10}
	require.Empty(t, claimAndCrash(t, d, suspectedPoison).Events, "no lease has expired yet")
	require.Len(t, claimAndCrash(t, d, ordinary).Events, 8)
	require.Len(t, claimAndCrash(t, d, ordinary).Events, 8, "one expired lease is not enough for suspicion")

	other := d.Insert(t, 1)
	batch := claimAndCrash(t, d, ordinary)
	require.Equal(t, other, eventIDs(batch), "suspected poison events do not block other events")
	require.True(t, batch.PoisonWaiting)
	sizes := []int{4, 2, 1}
	for i, size := range sizes {
		batch := claimAndCrash(t, d, suspectedPoison)
		require.Len(t, batch.Events, size)
		require.Equal(t, size == 1, batch.Isolated)
		require.Equal(t, 3+i, batch.Events[0].Attempts)
		require.Equal(t, size, batch.Reclaimed)
		for _, id := range eventIDs(batch) {
			require.Contains(t, ids, id)
		}
	}
}

// Only a crash with a batch of one identifies the poison event. The others of its earlier batches
// must not fail.
func isolatedPoisonIsAbandoned(t *testing.T, d suiteTable) {
	const budget = 2
	a := d.Capabilities()
	if !a.HasAttempts {
		return
	}
	ids := d.Insert(t, 3)
	ordinary, suspectedPoison := event.ClaimRequest{Rows: 3}, event.ClaimRequest{Rows: 3, SuspectedPoison: true, MaxAttempts: budget}
	claimAndCrash(t, d, ordinary)
	claimAndCrash(t, d, ordinary)
	// All have used up their attempts, but none was alone: each gets one more try.
	poison := eventIDs(claimAndCrash(t, d, suspectedPoison))
	require.Len(t, poison, 1)

	batch, err := d.Store(t).Claim(t.Context(), suspectedPoison)
	require.NoError(t, err)
	if a.HasFailedStatus && a.HasClaimToken {
		require.Len(t, batch.PoisonFailed, 1)
		row := d.Look(t, poison[0])
		require.Equal(t, stateFailed, row.Status)
		if a.HasLastError {
			require.Contains(t, row.Error, "may have been published")
		}
		require.Len(t, batch.Events, 1)
		require.NotEqual(t, poison, eventIDs(batch))
	}
	for _, id := range ids {
		if id != poison[0] {
			require.NotEqual(t, stateFailed, d.Look(t, id).Status)
		}
	}
}

func poisonUsesAllAttempts(t *testing.T, d suiteTable) {
	const budget = 5
	a := d.Capabilities()
	if !a.HasAttempts {
		return
	}
	ids := d.Insert(t, 1)
	ordinary, suspectedPoison := event.ClaimRequest{Rows: 1}, event.ClaimRequest{Rows: 1, SuspectedPoison: true, MaxAttempts: budget}
	claimAndCrash(t, d, ordinary)
	claimAndCrash(t, d, ordinary)
	for attempt := 3; attempt <= budget; attempt++ {
		batch := claimAndCrash(t, d, suspectedPoison)
		require.Empty(t, batch.PoisonFailed)
		require.Equal(t, ids, eventIDs(batch))
		require.Equal(t, attempt, batch.Events[0].Attempts)
		requireGeneration(t, d, int64(attempt), ids...)
	}
	if a.HasFailedStatus && a.HasClaimToken {
		require.Len(t, claimAndCrash(t, d, suspectedPoison).PoisonFailed, 1)
		require.Equal(t, stateFailed, d.Look(t, ids[0]).Status)
	}
}

func suspectedPoisonIsSettled(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 1)
	ordinary, suspectedPoison := event.ClaimRequest{Rows: 1}, event.ClaimRequest{Rows: 1, SuspectedPoison: true, MaxAttempts: 10}
	claimAndCrash(t, d, ordinary)
	claimAndCrash(t, d, ordinary)
	store := d.Store(t)
	batch, err := store.Claim(t.Context(), suspectedPoison)
	require.NoError(t, err)
	require.Equal(t, ids, eventIDs(batch))
	require.True(t, batch.Isolated)
	settled, err := store.Renew(t.Context(), batch)
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Renewed: 1}, settled)
	settled, err = store.Settle(t.Context(), batch, []event.Settlement{{Action: event.Sent}})
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Sent: 1}, settled)
	require.Equal(t, stateSent, d.Look(t, ids[0]).Status)
}

func retriedEventIsNotSuspected(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 1)
	for range 4 {
		store := d.Store(t)
		batch := claim(t, store, 1)
		require.Equal(t, ids, eventIDs(batch))
		_, err := store.Settle(t.Context(), batch, []event.Settlement{{Action: event.Retry, Delay: -time.Hour}})
		require.NoError(t, err)
	}
	require.False(t, claim(t, d.Store(t), 1).PoisonWaiting)
}

func suspectedPoisonIsInBacklog(t *testing.T, d suiteTable) {
	d.Insert(t, 2)
	claimAndCrash(t, d, event.ClaimRequest{Rows: 2})
	claimAndCrash(t, d, event.ClaimRequest{Rows: 2})
	backlog, err := d.Store(t).Backlog(t.Context())
	require.NoError(t, err)
	require.Equal(t, 2, backlog.Eligible)
	require.Equal(t, 2, backlog.ExpiredLeases)
	require.Zero(t, backlog.InFlight)
	require.Positive(t, backlog.OldestEligible)
	require.GreaterOrEqual(t, backlog.OldestUnsent, backlog.OldestEligible)
}
