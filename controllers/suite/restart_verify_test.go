//go:build verify

package suite

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
)

// The status carries the throughput per relay and the block after an ineffective scale-up.
func TestScalingHistorySurvivesRestart(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling, func(o *v1alpha1.OutboxRelay) {
		o.Spec.Scaling.ScaleUpWindowSeconds = new(int32(8)) // A rate needs two samples.
		o.Spec.Scaling.OnIneffectiveScaleUp = v1alpha1.IneffectiveRevert
	})
	f.create(o)
	pod := f.pod(o, noProblem)
	stop := f.startOperator()
	f.markDeployed(1)
	f.change(func(s *v1alpha1.OutboxRelaySpec) { s.Scaling.MinReplicas = 2 })
	got := f.waitForDesired(2)
	require.EqualValues(t, 1, *got.Status.Scaling.LastScaleFrom)
	require.EqualValues(t, 2, *got.Status.Scaling.LastScaleTo)
	f.markDeployed(2)
	stop()

	until := metav1.NewTime(time.Now().Add(time.Hour).Truncate(time.Second))
	f.changeStatus(func(s *v1alpha1.OutboxRelayStatus) {
		s.Scaling.PerRelayPerMinute, s.Scaling.ScaleUpBlockedUntil = new(int64(3000)), &until
	})
	f.reportOverload(o, pod)
	stop = f.startOperator()
	got = f.waitForDecision(scaling.ScaleUpIneffective, 2)
	require.Equal(t, until.UTC(), got.Status.Scaling.ScaleUpBlockedUntil.UTC())
	require.Contains(t, got.Status.Scaling.Message, "the last scale-up was ineffective")
	require.Len(t, got.Status.Scaling.Recent, 1)
	require.True(t, got.Status.Scaling.HistoryCompleteAt.After(got.Status.Scaling.LastScaleTime.Time))
	stop()

	f.changeStatus(func(s *v1alpha1.OutboxRelayStatus) { s.Scaling.ScaleUpBlockedUntil = nil })
	// A step that is to be judged would wait for a minute after the restart.
	f.change(func(s *v1alpha1.OutboxRelaySpec) { s.Scaling.OnIneffectiveScaleUp = v1alpha1.IneffectiveIgnore })
	f.startOperator()
	got = f.waitForDecision(scaling.BacklogOverTarget, 6) // Without the rate it would be twice as many as before.
	require.Equal(t, []int32{6, 2}, []int32{got.Status.Scaling.Recent[0].To, got.Status.Scaling.Recent[1].To})
	require.EqualValues(t, 3000, *got.Status.Scaling.PerRelayPerMinute)
}
