package suite

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestConditionsOfTheBacklog(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.Backlog.LimitRows = 500
		o.Spec.Scaling.MaxReplicas = 1
	})
	f.create(o)
	pod := f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionBacklogWithinTarget, metav1.ConditionTrue, conditions.ReasonWithinTarget)
	f.waitFor(v1beta1.ConditionBacklogOverLimit, metav1.ConditionFalse, conditions.ReasonWithinLimits)
	f.waitFor(v1beta1.ConditionFailedEvents, metav1.ConditionFalse, conditions.ReasonNoFailedEvents)
	f.waitFor(v1beta1.ConditionAvailable, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	f.waitFor(v1beta1.ConditionScalingLimited, metav1.ConditionFalse, conditions.ReasonWithinLimits)

	f.setReport(o, pod, func(r *report.Report) {
		backlogAge(31)(r)
		r.Backlog.Eligible, r.Backlog.Failed = 501, 2
	})
	f.waitFor(v1beta1.ConditionBacklogWithinTarget, metav1.ConditionFalse, conditions.ReasonBacklogOverTarget)
	f.waitFor(v1beta1.ConditionBacklogOverLimit, metav1.ConditionTrue, conditions.ReasonTooManyRows)
	f.waitFor(v1beta1.ConditionFailedEvents, metav1.ConditionTrue, conditions.ReasonEventsFailed)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	for _, reason := range []string{conditions.ReasonBacklogOverTarget, conditions.ReasonTooManyRows, conditions.ReasonEventsFailed} {
		require.Equal(t, 1, f.countEvents(reason), reason)
	}

	// The condition does not flap around the target.
	f.setReport(o, pod, backlogAge(29))
	f.waitForPolls(2)
	require.True(t, meta.IsStatusConditionFalse(f.get().Status.Conditions, v1beta1.ConditionBacklogWithinTarget))
	f.setReport(o, pod, backlogAge(15))
	f.waitFor(v1beta1.ConditionBacklogWithinTarget, metav1.ConditionTrue, conditions.ReasonWithinTarget)

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Backlog.LimitRows = 1_000_000 })
	f.setReport(o, pod, func(r *report.Report) { r.Backlog.Eligible = r.Backlog.Cap })
	f.waitFor(v1beta1.ConditionBacklogOverLimit, metav1.ConditionUnknown, conditions.ReasonCountingStops)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Backlog = v1beta1.BacklogLimits{} })
	f.wait("no limit", func(o *v1beta1.OutboxRelay) bool { return f.conditionOf(o, v1beta1.ConditionBacklogOverLimit) == nil })
}

func TestFailedEventsNamesTheCauses(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	failed := func(age float64, causes ...string) func(*report.Report) {
		return func(r *report.Report) {
			r.Backlog.Failed, r.Backlog.AgeSeconds, r.Backlog.FailureCauses = 2, age, causes
		}
	}
	first, second := f.pod(o, failed(0)), f.pod(o, failed(0)) // Older relays report no causes.
	f.startOperator()
	f.markDeployed(1)
	waitForText := func(text string) { f.waitForText(v1beta1.ConditionFailedEvents, conditions.ReasonEventsFailed, text) }
	waitForText("some events are FAILED: replay or discard them")
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)

	f.setReport(o, first, failed(0, "private text", problem.FailedTooLarge))
	waitForText("among the oldest: too large for the topic, another cause. Too large for the topic: set kafka.compression")
	message := f.conditionOf(f.get(), v1beta1.ConditionFailedEvents).Message
	require.NotContains(t, message, "private")
	require.Eventually(t, func() bool {
		var list eventsv1.EventList
		require.NoError(t, admin.List(t.Context(), &list, client.InNamespace(f.namespace)))
		return slices.ContainsFunc(list.Items, func(e eventsv1.Event) bool { return e.Note == message && e.Type == corev1.EventTypeWarning })
	}, waitTimeout, waitInterval)

	// The newest sample has no causes, and then the same ones in another order.
	version := f.get().ResourceVersion
	f.setReport(o, first, failed(2, problem.FailedTooLarge, problem.FailedOther))
	f.waitForPolls(3)
	f.setReport(o, second, failed(0, problem.FailedOther, problem.FailedTooLarge, problem.FailedTooLarge))
	f.waitForPolls(3)
	require.Equal(t, version, f.get().ResourceVersion)
	require.Equal(t, 2, f.countEvents(conditions.ReasonEventsFailed))
}

func TestStatusListsTableLimits(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	lab := func(r *report.Report) { r.Limits = []string{"attempts", "failed", "age", "token", "nonsense"} }
	first, second := f.pod(o, lab), f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	f.wait("limits", func(o *v1beta1.OutboxRelay) bool {
		return slices.Equal(o.Status.Limits, []string{"age", "attempts", "failed", "token"})
	})
	f.setReport(o, first, noProblem)
	f.setReport(o, second, func(r *report.Report) { r.Limits = []string{"age"} })
	f.wait("one limit", func(o *v1beta1.OutboxRelay) bool { return slices.Equal(o.Status.Limits, []string{"age"}) })
	f.setReport(o, second, noProblem)
	f.wait("no limits", func(o *v1beta1.OutboxRelay) bool { return o.Status.Limits == nil })
}

func TestUnreachableRelayKeepsBacklogAndSize(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling)
	f.create(o)
	pod := f.pod(o, backlogAge(90))
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	require.NoError(t, admin.Status().Update(t.Context(), pod))
	stop := f.startOperator()
	f.markDeployed(1)
	written := f.waitForDesired(2)
	f.markDeployed(2)
	f.waitForDesired(4)

	f.setReport(o, pod, backlogAge(100)) // Too small a change to cause a write.
	f.waitForPolls(2)
	f.relays.set(pod.Status.PodIP+":8080", f.relays.unreachable)
	c := f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionFalse, conditions.ReasonNoRelayAnswers)
	require.Contains(t, c.Message, "get no answer: check that your network policies and service mesh allow them")
	got := f.get()
	require.EqualValues(t, 100, *got.Status.Backlog.OldestEligibleAgeSeconds)
	require.Greater(t, got.Status.Backlog.SampledAt.Time, written.Status.Backlog.SampledAt.Time)
	since := got.Status.Backlog.SampledAt.UTC().Format(time.RFC3339)
	require.Contains(t, c.Message, "scaling is paused, and status.backlog dates from "+since+", so the real ages may be higher")
	require.Equal(t, "SampleUnavailable", got.Status.Scaling.Reason)
	require.True(t, meta.IsStatusConditionTrue(got.Status.Conditions, v1beta1.ConditionReady), "relays run all the same")
	f.waitFor(v1beta1.ConditionScalingActive, metav1.ConditionUnknown, "SampleUnavailable")
	f.waitFor(v1beta1.ConditionFailedEvents, metav1.ConditionUnknown, conditions.ReasonNotReported)

	// The status is stable, also across a restart.
	f.markDeployed(4)
	f.waitForPolls(3)
	stop()
	f.startOperator()
	f.waitForPolls(3)
	after := f.get()
	require.EqualValues(t, 4, *after.Status.Scaling.DesiredReplicas)
	require.Equal(t, got.Status.Backlog, after.Status.Backlog)
	require.Equal(t, c, f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionFalse, conditions.ReasonNoRelayAnswers))
}

func TestForeignReportIsDiscarded(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*report.Report){
		"another pod":       func(r *report.Report) { r.Pod = "other" },
		"another resource":  func(r *report.Report) { r.Resource = "other" },
		"another namespace": func(r *report.Report) { r.Namespace = "other" },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			o := f.outbox()
			f.create(o)
			f.pod(o, change)
			f.startOperator()
			f.markDeployed(1)
			c := f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionFalse, conditions.ReasonNoRelayAnswers)
			require.Contains(t, c.Message, "something else answers at the pods' addresses")
			require.Nil(t, f.get().Status.Backlog)
		})
	}
}
