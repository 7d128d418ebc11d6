package suite

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestARestartChangesNoStatus(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	pod := f.pod(o, brokerProblem(problem.Unreachable))
	stop := f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionBrokerReachable, "False", "BrokerUnreachable")
	f.waitFor(v1beta1.ConditionReady, "True", conditions.ReasonRelaysRunning)
	f.waitForPolls(2)
	stop()
	before := f.get()
	address := pod.Status.PodIP + ":8080"
	answer := f.relays.reports[address]
	f.relays.set(address, func() (report.Report, error) {
		time.Sleep(time.Second) // Long enough to write something wrong.
		return answer()
	})
	f.startOperator()
	f.waitForPolls(3)
	require.Equal(t, before.ResourceVersion, f.get().ResourceVersion)
}

// The Deployment's status still describes the previous template, with all relays up to date.
func TestARestartDoesNotEndARollout(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	pod := f.pod(o, noProblem)
	stop := f.startOperator()
	isRolledOut := func(o *v1beta1.OutboxRelay) bool { return f.conditionOf(o, v1beta1.ConditionReconciling) == nil }
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	f.wait("the end of the first rollout", isRolledOut)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.BatchSize = 7 })
	f.waitFor(v1beta1.ConditionReconciling, metav1.ConditionTrue, conditions.ReasonRolloutInProgress)
	stop()

	// The changed condition shows that the restarted operator has written the status.
	f.relays.set(pod.Status.PodIP+":8080", f.relays.unreachable)
	f.startOperator()
	f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionFalse, conditions.ReasonNoRelayAnswers)
	require.False(t, isRolledOut(f.get()))
	f.markDeployed(1)
	f.wait("the end of the second rollout", isRolledOut)
}

// No relay answers the restarted operator.
func TestARestartKeepsTheSize(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling)
	f.create(o)
	pod := f.pod(o, backlogAge(90))
	stop := f.startOperator()
	f.markDeployed(1)
	f.waitForDesired(2)
	f.markDeployed(2)
	f.waitForDesired(4)
	stop()
	before := f.get().Status.Scaling

	f.relays.set(pod.Status.PodIP+":8080", f.relays.unreachable)
	f.startOperator()
	f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionFalse, conditions.ReasonNoRelayAnswers)
	f.waitForPolls(3)
	after := f.get().Status.Scaling
	require.EqualValues(t, 4, *after.DesiredReplicas)
	require.Equal(t, before.LastScaleTime, after.LastScaleTime)
	require.EqualValues(t, 4, *f.deployment().Spec.Replicas)
}

// The Deployment was written and the status was not: the larger one counts.
func TestARestartBetweenTwoWritesKeepsTheLargerSize(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox(fastScaling))
	stop := f.startOperator()
	f.markDeployed(1)
	f.waitForDesired(1)
	stop()
	d := f.deployment()
	d.Spec.Replicas = new(int32(3))
	require.NoError(t, admin.Update(t.Context(), d))
	f.startOperator()
	f.waitForDesired(3)
	require.EqualValues(t, 3, *f.deployment().Spec.Replicas)
}

func TestLostStatusDoesNotScaleDown(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling)
	f.create(o)
	f.pod(o, backlogAge(90))
	stop := f.startOperator()
	f.markDeployed(1)
	f.waitForDesired(2)
	f.markDeployed(2)
	f.waitForDesired(4)
	stop()
	f.changeStatus(func(s *v1beta1.OutboxRelayStatus) { *s = v1beta1.OutboxRelayStatus{} })
	f.startOperator()
	got := f.wait("a decision", func(o *v1beta1.OutboxRelay) bool { return o.Status.Scaling != nil })
	require.GreaterOrEqual(t, *got.Status.Scaling.DesiredReplicas, int32(4))
	require.GreaterOrEqual(t, *f.deployment().Spec.Replicas, int32(4))
}

// reportOverload reports 200 inserted and 100 published rows per second.
func (f *fixture) reportOverload(o *v1beta1.OutboxRelay, pod *corev1.Pod) {
	f.Helper()
	begin := time.Now()
	r := healthy()
	r.Namespace, r.Resource, r.Pod = o.Namespace, string(o.UID), string(pod.UID)
	r.Rates.Published = 100 * 60
	f.relays.set(pod.Status.PodIP+":8080", func() (report.Report, error) {
		now, b := r, *r.Backlog
		b.OldestEligibleAgeSeconds, b.Eligible = 90, 9000
		b.Inserted = new(int64(1_000_000 + 200*time.Since(begin).Seconds()))
		now.Backlog = &b
		return now, nil
	})
}

// The status carries the throughput per relay and the block after an ineffective scale-up.
func TestScalingHistorySurvivesRestart(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling, func(o *v1beta1.OutboxRelay) {
		o.Spec.Scaling.ScaleUpWindowSeconds = new(int32(8)) // A rate needs two samples.
		o.Spec.Scaling.OnIneffectiveScaleUp = v1beta1.IneffectiveRevert
	})
	f.create(o)
	pod := f.pod(o, noProblem)
	stop := f.startOperator()
	f.markDeployed(1)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Scaling.MinReplicas = 2 })
	got := f.waitForDesired(2)
	require.EqualValues(t, 1, *got.Status.Scaling.LastScaleFrom)
	require.EqualValues(t, 2, *got.Status.Scaling.LastScaleTo)
	f.markDeployed(2)
	stop()

	until := metav1.NewTime(time.Now().Add(time.Hour).Truncate(time.Second))
	f.changeStatus(func(s *v1beta1.OutboxRelayStatus) {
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

	f.changeStatus(func(s *v1beta1.OutboxRelayStatus) { s.Scaling.ScaleUpBlockedUntil = nil })
	// A step that is to be judged would wait for a minute after the restart.
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Scaling.OnIneffectiveScaleUp = v1beta1.IneffectiveIgnore })
	f.startOperator()
	got = f.waitForDecision(scaling.BacklogOverTarget, 6) // Without the rate it would be twice as many as before.
	require.Equal(t, []int32{6, 2}, []int32{got.Status.Scaling.Recent[0].To, got.Status.Scaling.Recent[1].To})
	require.EqualValues(t, 3000, *got.Status.Scaling.PerRelayPerMinute)
}
