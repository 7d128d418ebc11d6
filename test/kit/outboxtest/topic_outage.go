package outboxtest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
)

func topicOutage(t *testing.T, f fixture) {
	r := f.relay()
	f.Insert("a1")
	for range 3 {
		var b event.Batch
		Eventually(t, "the retry is claimed", func() bool {
			if store, ok := r.store.(shardStore); ok {
				require.NoError(t, store.FollowChanges(t.Context(), true))
			}
			b = r.Claim()
			return len(b.Events) > 0
		})
		require.Equal(t, 1, b.Events[0].Attempts)
		if _, ok := r.store.(pipeline.RowStore); ok {
			r.Release(b, event.RefundOnly, 0)
		}
		require.Equal(t, event.RowCounts{Retried: 1}, r.Settle(b, event.Settlement{Action: event.Retry, Reason: "no leader", Uncounted: true}))
		r.Finish(b)
	}
	f.Insert("a2")
	r.Await("a1 a2")
}

func postponedBacklog(t *testing.T, f fixture) {
	r := f.relay()
	for payload, reason := range map[string]string{"a1": event.Postponed + "no leader", "b1": "refused"} {
		f.Insert(payload)
		b := r.Claim()
		require.Equal(t, event.RowCounts{Retried: 1}, r.Settle(b, event.Settlement{Action: event.Retry, Delay: time.Hour, Reason: reason}))
		r.Finish(b)
	}
	r.Backlog()
	time.Sleep(10 * time.Millisecond)
	backlog := r.Backlog()
	require.Equal(t, 1, backlog.Eligible)
	require.GreaterOrEqual(t, backlog.OldestEligible, 10*time.Millisecond)
}
