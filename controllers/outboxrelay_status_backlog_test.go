package controllers

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestConditionsOfTheBacklog(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(func(o *v1alpha1.OutboxRelay) {
		o.Spec.Backlog.LimitRows = 500
		o.Spec.Scaling.MaxReplicas = 1
	})
	w.create(o)
	pod := w.pod(o, well)
	w.startOperator()
	w.deployed(1)
	w.waitFor(v1alpha1.ConditionBacklogWithinTarget, metav1.ConditionTrue, reasonWithinTarget)
	w.waitFor(v1alpha1.ConditionBacklogOverLimit, metav1.ConditionFalse, reasonWithinLimits)
	w.waitFor(v1alpha1.ConditionFailedEvents, metav1.ConditionFalse, reasonNoFailedEvents)
	w.waitFor(v1alpha1.ConditionAvailable, metav1.ConditionTrue, reasonRelaysRunning)
	w.waitFor(v1alpha1.ConditionScalingLimited, metav1.ConditionFalse, reasonWithinLimits)

	w.says(o, pod, func(r *report.Report) {
		aged(31)(r)
		r.Backlog.Eligible, r.Backlog.Failed = 501, 2
	})
	w.waitFor(v1alpha1.ConditionBacklogWithinTarget, metav1.ConditionFalse, reasonBacklogOverTarget)
	w.waitFor(v1alpha1.ConditionBacklogOverLimit, metav1.ConditionTrue, reasonTooManyRows)
	w.waitFor(v1alpha1.ConditionFailedEvents, metav1.ConditionTrue, reasonEventsFailed)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
	for _, reason := range []string{reasonBacklogOverTarget, reasonTooManyRows, reasonEventsFailed} {
		require.Equal(t, 1, w.events(reason), reason)
	}

	// Around the target it is one time of trouble.
	w.says(o, pod, aged(29))
	w.passes(2)
	require.True(t, meta.IsStatusConditionFalse(w.get().Status.Conditions, v1alpha1.ConditionBacklogWithinTarget))
	w.says(o, pod, aged(15))
	w.waitFor(v1alpha1.ConditionBacklogWithinTarget, metav1.ConditionTrue, reasonWithinTarget)

	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.Backlog.LimitRows = 1_000_000 })
	w.says(o, pod, func(r *report.Report) { r.Backlog.Eligible = r.Backlog.Cap })
	w.waitFor(v1alpha1.ConditionBacklogOverLimit, metav1.ConditionUnknown, reasonCountingStops)
	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.Backlog = v1alpha1.BacklogLimits{} })
	w.wait("no limit", func(o *v1alpha1.OutboxRelay) bool { return w.conditionOf(o, v1alpha1.ConditionBacklogOverLimit) == nil })
}

// A backlog that moves around its limit is one time of trouble, not many.
func TestABacklogAroundItsLimit(t *testing.T) {
	t.Parallel()
	o := (&world{}).outbox(func(o *v1alpha1.OutboxRelay) {
		o.Spec.Backlog = v1alpha1.BacklogLimits{LimitRows: 1000, LimitBytes: 1000}
	})
	waiting := func(rows, bytes int64) *scope {
		return seen(o, reporting(func(r *report.Report) { r.Backlog.Eligible, r.Backlog.TableBytes = rows, &bytes }))
	}
	before := waiting(1001, 1).status(o.Status)
	require.False(t, worthWriting(before, waiting(901, 1).status(before), time.Second))
	require.True(t, worthWriting(before, waiting(900, 1).status(before), time.Second))
	before = waiting(1, 1001).status(o.Status)
	require.False(t, worthWriting(before, waiting(1, 901).status(before), time.Second))
	require.True(t, worthWriting(before, waiting(1, 900).status(before), time.Second))
}

// What one relay says that the table cannot record is off for the fleet; it goes
// when no relay says so any more.
func TestWhatATableCannotRecordIsInTheStatus(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox()
	w.create(o)
	lab := func(r *report.Report) { r.Limits = []string{"attempts", "failed", "age", "token", "nonsense"} }
	first, second := w.pod(o, lab), w.pod(o, well)
	w.startOperator()
	w.deployed(1)
	w.wait("limits", func(o *v1alpha1.OutboxRelay) bool {
		return slices.Equal(o.Status.Limits, []string{"age", "attempts", "failed", "token"})
	})
	w.says(o, first, well)
	w.says(o, second, func(r *report.Report) { r.Limits = []string{"age"} })
	w.wait("one limit", func(o *v1alpha1.OutboxRelay) bool { return slices.Equal(o.Status.Limits, []string{"age"}) })
	w.says(o, second, well)
	w.wait("no limits", func(o *v1alpha1.OutboxRelay) bool { return o.Status.Limits == nil })
}

// Status says what was known last, and since when; the size stays.
func TestARelayThatDoesNotAnswer(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(quick)
	w.create(o)
	pod := w.pod(o, aged(90))
	stop := w.startOperator()
	w.deployed(1)
	written := w.desired(2)
	w.deployed(2)
	w.desired(4)

	w.says(o, pod, aged(100)) // No step that would be written by itself.
	w.passes(2)
	w.relays.set(pod.Status.PodIP+":8080", w.relays.nobody)
	c := w.waitFor(v1alpha1.ConditionBacklogKnown, metav1.ConditionFalse, reasonNoRelayAnswers)
	require.Contains(t, c.Message, "a network policy or a mesh may forbid it")
	got := w.get()
	require.EqualValues(t, 100, *got.Status.Backlog.OldestEligibleAgeSeconds)
	require.Greater(t, got.Status.Backlog.SampledAt.Time, written.Status.Backlog.SampledAt.Time)
	since := got.Status.Backlog.SampledAt.UTC().Format(time.RFC3339)
	require.Contains(t, c.Message, "status.backlog is of "+since+", its ages mean at least, and the size is held")
	require.Equal(t, "SampleUnavailable", got.Status.Scaling.Reason)
	require.True(t, meta.IsStatusConditionTrue(got.Status.Conditions, v1alpha1.ConditionReady), "relays run all the same")

	// Nothing of it changes by itself, nor under another operator.
	w.deployed(4)
	w.passes(3)
	stop()
	w.startOperator()
	w.passes(3)
	after := w.get()
	require.EqualValues(t, 4, *after.Status.Scaling.DesiredReplicas)
	require.Equal(t, got.Status.Backlog, after.Status.Backlog)
	require.Equal(t, c, w.waitFor(v1alpha1.ConditionBacklogKnown, metav1.ConditionFalse, reasonNoRelayAnswers))
}

func TestAReportOfSomebodyElseIsDiscarded(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*report.Report){
		"another pod":       func(r *report.Report) { r.Pod = "other" },
		"another resource":  func(r *report.Report) { r.Resource = "other" },
		"another namespace": func(r *report.Report) { r.Namespace = "other" },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			o := w.outbox()
			w.create(o)
			w.pod(o, change)
			w.startOperator()
			w.deployed(1)
			c := w.waitFor(v1alpha1.ConditionBacklogKnown, metav1.ConditionFalse, reasonNoRelayAnswers)
			require.Contains(t, c.Message, "something else answers at the pods' addresses")
			require.Nil(t, w.get().Status.Backlog)
		})
	}
}
