package controllers

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/report"
)

// What comes in with the first list has the lowest priority of the queue, and a
// result that names none keeps it: behind a resource that somebody edits all the
// time it would wait for ever.
func TestEveryResultHasTheNormalPriority(t *testing.T) {
	t.Parallel()
	for _, problem := range []error{nil, errors.New("a conflict"), &waitingError{}, &blockedError{}} {
		s := &scope{relay: &v1alpha1.OutboxRelay{}, problem: problem}
		result, _ := s.result()
		require.Equal(t, new(0), result.Priority, "%v", problem)
	}
}

// A new leader says nothing before it has asked: status is right all the time.
func TestARestartChangesNoStatus(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox()
	w.create(o)
	pod := w.pod(o, broker(report.Unreachable))
	stop := w.startOperator()
	w.deployed(1)
	w.waitFor(v1alpha1.ConditionBrokerReachable, "False", "BrokerUnreachable")
	w.waitFor(v1alpha1.ConditionReady, "True", reasonRelaysRunning)
	w.passes(2)
	stop()
	before := w.get()
	address := pod.Status.PodIP + ":8080"
	answer := w.relays.reports[address]
	w.relays.set(address, func() (report.Report, error) {
		time.Sleep(time.Second) // Long enough to write something wrong.
		return answer()
	})
	w.startOperator()
	w.passes(3)
	require.Equal(t, before.ResourceVersion, w.get().ResourceVersion)
}

// A new operator knows nothing, and nobody answers it: the fleet stays as it is.
func TestARestartKeepsTheSize(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(quick)
	w.create(o)
	pod := w.pod(o, aged(90))
	stop := w.startOperator()
	w.deployed(1)
	w.desired(2)
	w.deployed(2)
	w.desired(4)
	stop()
	before := w.get().Status.Scaling

	w.relays.set(pod.Status.PodIP+":8080", w.relays.nobody)
	w.startOperator()
	w.waitFor(v1alpha1.ConditionBacklogKnown, metav1.ConditionFalse, reasonNoRelayAnswers)
	w.passes(3)
	after := w.get().Status.Scaling
	require.EqualValues(t, 4, *after.DesiredReplicas)
	require.Equal(t, before.LastScaleTime, after.LastScaleTime)
	require.EqualValues(t, 4, *w.deployment().Spec.Replicas)
}

// The Deployment was written and the status was not: the larger one counts.
func TestARestartBetweenTwoWritesKeepsTheLargerSize(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.create(w.outbox(quick))
	stop := w.startOperator()
	w.deployed(1)
	w.desired(1)
	stop()
	d := w.deployment()
	d.Spec.Replicas = new(int32(3))
	require.NoError(t, admin.Update(t.Context(), d))
	w.startOperator()
	w.desired(3)
	require.EqualValues(t, 3, *w.deployment().Spec.Replicas)
}

// A status that somebody has emptied is made anew, and no relay is taken away for it.
func TestALostStatusTakesNoRelayAway(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(quick)
	w.create(o)
	w.pod(o, aged(90))
	stop := w.startOperator()
	w.deployed(1)
	w.desired(2)
	w.deployed(2)
	w.desired(4)
	stop()
	w.changeStatus(func(s *v1alpha1.OutboxRelayStatus) { *s = v1alpha1.OutboxRelayStatus{} })
	w.startOperator()
	got := w.wait("a decision", func(o *v1alpha1.OutboxRelay) bool { return o.Status.Scaling != nil })
	require.GreaterOrEqual(t, *got.Status.Scaling.DesiredReplicas, int32(4))
	require.GreaterOrEqual(t, *w.deployment().Spec.Replicas, int32(4))
}

// What one relay can do, and that the last ones did not help, is known to the next
// operator from the status alone.
func TestWhatWasLearnedSurvivesARestart(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(quick, func(o *v1alpha1.OutboxRelay) {
		o.Spec.Scaling.ScaleUpWindowSeconds = new(int32(8)) // It takes two looks to know a rate.
	})
	w.create(o)
	pod := w.pod(o, well)
	stop := w.startOperator()
	w.deployed(1)
	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.Scaling.MinReplicas = 2 })
	got := w.desired(2)
	require.EqualValues(t, 1, *got.Status.Scaling.LastScaleFrom)
	require.EqualValues(t, 2, *got.Status.Scaling.LastScaleTo)
	w.deployed(2)
	stop()

	until := inStatus(time.Now().Add(time.Hour))
	w.changeStatus(func(s *v1alpha1.OutboxRelayStatus) {
		s.Scaling.PerRelayPerMinute, s.Scaling.ScaleUpBlockedUntil = new(int64(3000)), &until
		s.Scaling.LastScaleFrom = new(int32(2)) // Else it would first be found out whether the second relay helps.
	})
	w.loaded(o, pod)
	stop = w.startOperator()
	got = w.decided(scaling.ScaleUpIneffective, 2)
	require.Equal(t, until.UTC(), got.Status.Scaling.ScaleUpBlockedUntil.UTC())
	require.Contains(t, got.Status.Scaling.Message, "the relays that were added last did not help")
	require.Len(t, got.Status.Scaling.Recent, 1)
	require.True(t, got.Status.Scaling.HistoryCompleteAt.After(got.Status.Scaling.LastScaleTime.Time))
	stop()

	w.changeStatus(func(s *v1alpha1.OutboxRelayStatus) { s.Scaling.ScaleUpBlockedUntil = nil })
	w.startOperator()
	got = w.decided(scaling.BacklogOverTarget, 6) // Without the rate it would be twice as many as before.
	require.Equal(t, []int32{6, 2}, []int32{got.Status.Scaling.Recent[0].To, got.Status.Scaling.Recent[1].To})
	require.EqualValues(t, 3000, *got.Status.Scaling.PerRelayPerMinute)
}

// loaded lets the relay report a table that 200 rows per second are inserted into, and
// that 100 are published.
func (w *world) loaded(o *v1alpha1.OutboxRelay, pod *corev1.Pod) {
	w.Helper()
	begin := time.Now()
	r := healthy()
	r.Namespace, r.Resource, r.Pod = o.Namespace, string(o.UID), string(pod.UID)
	r.Rates.Published = 100 * 60
	w.relays.set(pod.Status.PodIP+":8080", func() (report.Report, error) {
		now, b := r, *r.Backlog
		b.OldestEligibleAgeSeconds, b.Eligible = 90, 9000
		b.Inserted = new(int64(1_000_000 + 200*time.Since(begin).Seconds()))
		now.Backlog = &b
		return now, nil
	})
}
