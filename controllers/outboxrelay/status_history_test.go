package outboxrelay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/chartdata"
)

func TestHistoryCoversAnHourEvenly(t *testing.T) {
	t.Parallel()
	status := v1beta1.OutboxRelayStatus{Conditions: []metav1.Condition{{Type: v1beta1.ConditionBacklogKnown, Status: metav1.ConditionTrue}}}
	now := time.Date(2026, 12, 1, 10, 0, 0, 0, time.UTC)
	status.ChartData = "a malformed value is replaced"
	var history []chartdata.Point
	for write := range int64(500) {
		now = now.Add(20 * time.Second)
		status.Backlog = &v1beta1.BacklogStatus{OldestEligibleAgeSeconds: &write, SampledAt: new(metav1.NewTime(now))}
		status.ChartData = chartdata.Encode(extendedHistory(status, now))
		history = chartdata.Decode(status.ChartData)
		require.LessOrEqual(t, len(history), chartdata.MaxPoints)
		if write < chartdata.MaxPoints {
			require.Len(t, history, int(write)+1, "a short burst keeps all its points")
		}
		require.Equal(t, write, *history[len(history)-1].AgeSeconds)
	}
	require.GreaterOrEqual(t, now.Sub(history[0].Time), time.Hour)
	require.Less(t, now.Sub(history[1].Time), time.Hour)
	for i := range history[1:] {
		require.Less(t, history[i+1].Time.Sub(history[i].Time), 3*time.Minute)
	}

	status.Conditions[0].Status = metav1.ConditionFalse
	history = extendedHistory(status, now.Add(2*time.Hour))
	require.Len(t, history, 2)
	require.Nil(t, history[1].AgeSeconds, "an outdated sample is not drawn")
	require.Len(t, extendedHistory(status, now.Add(-2*time.Hour)), 1, "a clock that was set back leaves no points in the future")
}
