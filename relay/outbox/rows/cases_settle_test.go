package rows_test

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
)

func settleRecords(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 4)
	store := d.Store(t)
	batch := claim(t, store, 4)
	settled, err := store.Settle(t.Context(), batch, []event.Settlement{
		{Action: event.Sent},
		{Action: event.Retry, Delay: time.Hour, Reason: "refused\x00 for now"},
		{Action: failIfSupported(d), Reason: "refused for good"},
		{Action: event.Leave},
	})
	require.NoError(t, err)
	failed := 0
	if d.Capabilities().HasFailedStatus {
		failed = 1
	}
	require.Equal(t, event.RowCounts{Sent: 1, Retried: 1, Failed: failed}, settled)

	require.Equal(t, stateSent, d.Look(t, ids[0]).Status)
	retried := d.Look(t, ids[1])
	require.Equal(t, stateReady, retried.Status)
	require.Equal(t, 1, retried.Attempts)
	require.InDelta(t, time.Hour.Seconds(), retried.DueIn.Seconds(), 60)
	if d.Capabilities().HasLastError {
		require.Equal(t, "refused? for now", retried.Error)
	}
	if d.Capabilities().HasFailedStatus {
		failed := d.Look(t, ids[2])
		require.Equal(t, stateFailed, failed.Status)
		require.Equal(t, "refused for good", failed.Error)
	}
	require.Equal(t, stateInProgress, d.Look(t, ids[3]).Status)
	requireGeneration(t, d, 1, ids...)
}

func settleIsIdempotent(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 4)
	store := d.Store(t)
	batch := claim(t, store, 4)
	settlements := []event.Settlement{
		{Action: event.Sent}, {Action: event.Retry, Delay: time.Hour}, {Action: failIfSupported(d)}, {Action: event.Leave},
	}
	_, err := store.Settle(t.Context(), batch, settlements)
	require.NoError(t, err)
	before := rowTexts(t, d.table, ids)
	settled, err := store.Settle(t.Context(), batch, settlements)
	require.NoError(t, err)
	want := event.RowCounts{AlreadyRecorded: 2}
	if d.Capabilities().HasFailedStatus {
		want.AlreadyRecorded++
	}
	if !d.Capabilities().HasGeneration { // Only the generation shows which claim scheduled a retry.
		want.AlreadyRecorded, want.Stale = want.AlreadyRecorded-1, 1
	}
	require.Equal(t, want, settled)
	require.Equal(t, before, rowTexts(t, d.table, ids))
}

func retryWaits(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 2)
	store := d.Store(t)
	batch := claim(t, store, 2)
	_, err := store.Settle(t.Context(), batch, []event.Settlement{
		{Action: event.Retry, Delay: time.Hour}, {Action: event.Retry},
	})
	require.NoError(t, err)
	again := claim(t, store, 2)
	require.Equal(t, ids[1:], eventIDs(again))
	require.Equal(t, 2, again.Events[0].Attempts)
}

func failedIsVisible(t *testing.T, d suiteTable) {
	if !d.Capabilities().HasFailedStatus {
		return
	}
	d.Insert(t, 1)
	store := d.Store(t)
	batch := claim(t, store, 1)
	_, err := store.Settle(t.Context(), batch, []event.Settlement{{Action: event.Fail, Reason: "too large"}})
	require.NoError(t, err)
	require.Empty(t, claim(t, store, 1).Events)
	backlog, err := store.Backlog(t.Context())
	require.NoError(t, err)
	require.Equal(t, 1, backlog.Failed)
	require.Zero(t, backlog.Eligible+backlog.InFlight)
}

func releaseRefundsAttempt(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 2)
	store := d.Store(t)
	for _, cause := range []event.ReleaseMode{event.DueNow, event.KeepDueTime} {
		batch := claim(t, store, 2)
		require.Len(t, batch.Events, 2)
		settled, err := store.Release(t.Context(), batch, []int{1, 0, 1}, cause)
		require.NoError(t, err)
		require.Equal(t, event.RowCounts{Released: 2}, settled)
		for _, id := range ids {
			row := d.Look(t, id)
			require.Equal(t, stateReady, row.Status)
			if d.Capabilities().HasAttempts {
				require.Zero(t, row.Attempts)
			}
		}
		settled, err = store.Release(t.Context(), batch, []int{0, 1}, cause)
		require.NoError(t, err)
		require.Equal(t, 2, settled.Unchanged())
		if d.Capabilities().HasGeneration {
			require.Equal(t, 2, settled.AlreadyRecorded)
		}
	}
	requireGeneration(t, d, 2, ids[0])
}

func releaseSetsDueTime(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 1)
	store := d.Store(t)
	due := func() time.Duration { return d.Look(t, ids[0]).DueIn }
	inserted := due()
	_, err := store.Release(t.Context(), claim(t, store, 1), []int{0}, event.KeepDueTime)
	require.NoError(t, err)
	kept := due()
	require.LessOrEqual(t, kept, inserted, "an outage does not reset the age of an event")
	_, err = store.Release(t.Context(), claim(t, store, 1), []int{0}, event.DueNow)
	require.NoError(t, err)
	require.Greater(t, due(), kept)
	require.Len(t, claim(t, d.Store(t), 1).Events, 1)
}

func unknownOutcomeKeepsClaim(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 1)
	store := d.Store(t)
	claim(t, store, 1)
	d.Disturb(t, ids[0], leaseEnded)
	batch := claim(t, store, 1)
	settled, err := store.Release(t.Context(), batch, []int{0}, event.RefundOnly)
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Released: 1}, settled)
	row := d.Look(t, ids[0])
	require.Equal(t, stateInProgress, row.Status)
	settled, err = store.Release(t.Context(), batch, []int{0}, event.RefundOnly)
	require.NoError(t, err)
	if d.Capabilities().HasAttempts {
		require.Equal(t, 1, row.Attempts)
		require.Equal(t, event.RowCounts{AlreadyRecorded: 1}, settled)
	}
	require.Equal(t, row.All, d.Look(t, ids[0]).All)
	require.Empty(t, claim(t, store, 1).Events)
}

func releaseIsSelective(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 3)
	store := d.Store(t)
	batch := claim(t, store, 3)
	settled, err := store.Release(t.Context(), batch, []int{1}, event.DueNow)
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Released: 1}, settled)
	settled, err = store.Settle(t.Context(), batch, settlementsOf(batch, event.Settlement{Action: event.Sent}))
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Sent: 2, Stale: 1}, settled)
	require.Equal(t, stateReady, d.Look(t, ids[1]).Status)
}

func renewalExtends(t *testing.T, d suiteTable) {
	ids := d.Insert(t, 2)
	store := d.Store(t)
	batch := claim(t, store, 2)
	before := d.Look(t, ids[0])
	d.Disturb(t, ids[1], leaseEnded)
	settled, err := store.Renew(t.Context(), batch)
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Renewed: 1, Stale: 1}, settled)
	after := d.Look(t, ids[0])
	require.NotEqual(t, before.All, after.All)
	require.InDelta(t, outboxtest.Lease.Seconds(), after.DueIn.Seconds(), 60)
	require.Equal(t, before.Attempts, after.Attempts)
	require.Equal(t, before.Generation, after.Generation)
}

func overlapsDoNotDeadlock(t *testing.T, d suiteTable) {
	const events, rounds = 300, 15
	d.Insert(t, events)
	store, other := d.Store(t), d.Store(t)
	batch := claim(t, store, events)
	var done sync.WaitGroup
	for _, s := range []*rows.Store{store, other} {
		done.Go(func() {
			for range rounds {
				if _, err := s.Renew(t.Context(), batch); err != nil {
					t.Error(err)
				}
			}
		})
	}
	done.Wait()
	settled, err := store.Settle(t.Context(), batch, settlementsOf(batch, event.Settlement{Action: event.Sent}))
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Sent: events}, settled)
}
