package outboxrelay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

func TestHistoryCoversAnHourEvenly(t *testing.T) {
	t.Parallel()
	status := v1beta1.OutboxRelayStatus{Conditions: []metav1.Condition{{Type: v1beta1.ConditionBacklogKnown, Status: metav1.ConditionTrue}}}
	now := time.Date(2026, 12, 1, 10, 0, 0, 0, time.UTC)
	for write := range int64(500) {
		now = now.Add(20 * time.Second)
		status.Backlog = &v1beta1.BacklogStatus{OldestEligibleAgeSeconds: &write, SampledAt: new(metav1.NewTime(now))}
		status.History = extendedHistory(status, now)
		require.LessOrEqual(t, len(status.History), maxHistory)
		if write < maxHistory {
			require.Len(t, status.History, int(write)+1, "a short burst keeps all its points")
		}
		require.Equal(t, write, *status.History[len(status.History)-1].AgeSeconds)
	}
	require.GreaterOrEqual(t, now.Sub(status.History[0].Time.Time), time.Hour)
	require.Less(t, now.Sub(status.History[1].Time.Time), time.Hour)
	for i := range status.History[1:] {
		require.Less(t, status.History[i+1].Time.Sub(status.History[i].Time.Time), 3*time.Minute)
	}

	status.Conditions[0].Status = metav1.ConditionFalse
	history := extendedHistory(status, now.Add(2*time.Hour))
	require.Len(t, history, 2)
	require.Nil(t, history[1].AgeSeconds, "an outdated sample is not drawn")
	require.Len(t, extendedHistory(status, now.Add(-2*time.Hour)), 1, "a clock that was set back leaves no points in the future")
}
