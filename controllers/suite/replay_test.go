package suite

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// A pod inherits its ServiceAccount's pull secrets and cloud identity.
func TestReplayRefusesForeignServiceAccount(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t)
	f.create(&corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "orders-relay"}})
	f.create(f.outbox())
	f.startOperator()
	r := f.waitFor(conditions.ReasonForeignObject)
	require.Contains(t, meta.FindStatusCondition(r.Status.Conditions, v1beta1.ConditionStalled).Message,
		`ServiceAccount "orders-relay" exists and does not belong`)
	var jobs batchv1.JobList
	require.NoError(t, admin.List(t.Context(), &jobs, client.InNamespace(f.namespace)))
	require.Empty(t, jobs.Items)
}

func TestReplayRunsDryThenExecutesOnce(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t)
	require.Equal(t, status.InProgressStatus, f.kstatus())
	f.startOperator()
	r := f.waitFor(conditions.ReasonRelayMissing)
	require.Equal(t, status.InProgressStatus, f.kstatus())
	require.Contains(t, meta.FindStatusCondition(r.Status.Conditions, v1beta1.ConditionReady).Message, `no OutboxRelay "orders"`)

	f.create(f.outbox())
	dryRun := f.job("again-dry-run", "")
	f.requireRestricted(dryRun)
	pod := f.startJob(dryRun, report.Replay{})
	f.waitFor(conditions.ReasonCounting)
	f.completeJob(dryRun, pod, report.Replay{Selected: new(int64(3)), Replayed: new(int64(0)), Sample: []string{"1", "2", "3"}, Done: true})
	r = f.waitFor(conditions.ReasonDryRun)
	require.EqualValues(t, 3, *r.Status.Selected)
	require.Equal(t, []string{"1", "2", "3"}, r.Status.Sample)
	require.Nil(t, r.Status.StartedAt)
	require.False(t, isDone(r))
	require.Equal(t, status.CurrentStatus, f.kstatus())

	f.change(func(s *v1beta1.OutboxReplaySpec) { s.Execute = true })
	job := f.job("again-replay", "")
	pod = f.startJob(job, report.Replay{Selected: new(int64(3)), Replayed: new(int64(1))})
	r = f.waitFor(conditions.ReasonRunning)
	require.Equal(t, status.InProgressStatus, f.kstatus())
	require.NotNil(t, r.Status.StartedAt)
	f.completeJob(job, pod, report.Replay{Selected: new(int64(3)), Replayed: new(int64(3)), Skipped: new(int64(0)), Done: true})
	r = f.waitFor(conditions.ReasonReplayed)
	require.True(t, isDone(r))
	require.Equal(t, []int64{3, 3, 0}, []int64{*r.Status.Selected, *r.Status.Replayed, *r.Status.Skipped})
	require.NotNil(t, r.Status.FinishedAt)
	require.Equal(t, status.CurrentStatus, f.kstatus())
	require.Equal(t, resources.ReplayRequest(r), r.Status.Request)

	// Neither deleting the Job nor changing the spec runs it again.
	require.NoError(t, admin.Delete(t.Context(), job, client.PropagationPolicy(metav1.DeletePropagationBackground)))
	f.change(func(s *v1beta1.OutboxReplaySpec) { s.RowsPerSecond = 7 })
	require.Eventually(t, func() bool { return f.get().Status.ObservedGeneration == f.get().Generation }, waitTimeout, waitInterval)
	require.True(t, apierrors.IsNotFound(admin.Get(t.Context(), client.ObjectKeyFromObject(job), &batchv1.Job{})))
	require.Equal(t, []string{conditions.ReasonDryRun, conditions.ReasonReplayed, conditions.ReasonRunning}, f.eventReasons())
}

// requireRestricted checks the Job's pod against the restricted Pod Security Standard.
func (f replayFixture) requireRestricted(job *batchv1.Job) {
	f.Helper()
	name := f.namespace + "-restricted"
	f.create(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}}})
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: name, Name: "probe"}, Spec: job.Spec.Template.Spec}
	require.NoError(f, admin.Create(f.Context(), pod, client.DryRunAll))
	spec := job.Spec.Template.Spec
	require.False(f, *spec.AutomountServiceAccountToken)
	require.Equal(f, corev1.RestartPolicyNever, spec.RestartPolicy)
	require.Equal(f, batchv1.Failed, *job.Spec.PodReplacementPolicy)
}

func TestReplayMarksTheRowsOfATopic(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t, executed, func(r *v1beta1.OutboxReplay) {
		r.Spec.MarkFailed, r.Spec.Selection = true, v1beta1.ReplaySelection{Until: r.Spec.Selection.FailedBefore, Topics: []string{"ordres"}}
	})
	f.create(f.outbox())
	f.startOperator()
	job := f.job("again-replay", "")
	rendered, err := resources.RenderReplay(f.outbox(), f.get())
	require.NoError(t, err)
	require.Regexp(t, `(?s)markFailed: true.*failedBefore: "2026-12-01T10:00:00Z"\s+topics:\s+- ordres`, string(rendered.Content))
	f.completeJob(job, f.startJob(job, report.Replay{}), report.Replay{Selected: new(int64(3)), Replayed: new(int64(3)), Done: true})
	r := f.waitFor(conditions.ReasonMarkedFailed)
	require.EqualValues(t, 3, *r.Status.Marked)
	require.Nil(t, r.Status.Replayed)

	// This is what an operator without the fields reads. It must refuse the request, and not replay
	// all FAILED rows.
	r.Spec.MarkFailed, r.Spec.Selection.Until, r.Spec.Selection.Topics = false, metav1.Time{}, nil
	_, err = resources.RenderReplay(f.outbox(), r)
	require.ErrorContains(t, err, "failedBefore: is required")
}

func TestRepublishNamesFailuresAndDeletedRows(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t, executed, func(r *v1beta1.OutboxReplay) { r.Spec.Republish = true })
	o := f.outbox()
	o.Spec.Mapping.Preset = "Queue"
	f.create(o)
	f.startOperator()
	job := f.job("again-replay", "")
	f.completeJob(job, f.startJob(job, report.Replay{}), report.Replay{Replayed: new(int64(3)), FailedAgain: new(int64(2)), Pending: new(int64(1)), Done: true})
	r := f.requireWarning(conditions.ReasonFailedAgain, "^2 of the replayed rows failed again.*; relays delete published rows")
	require.Equal(t, []int64{2, 1}, []int64{*r.Status.FailedAgain, *r.Status.Pending})
	require.Subset(t, f.defaultColumns(), map[string]any{"Ready": "True", "Reason": "FailedAgain", "Failed-Again": 2.0})
}

func TestReplayCountsRowsThatChangedAfterItsDryRun(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		discard     bool
		found, done int64
	}{
		"a discard finds none":                        {true, 0, 0},
		"a replay finds three, and loses one of them": {false, 3, 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newReplayFixture(t, func(r *v1beta1.OutboxReplay) { r.Spec.Discard = test.discard })
			f.create(f.outbox())
			f.startOperator()
			job := f.job("again-dry-run", "")
			f.completeJob(job, f.startJob(job, report.Replay{}), report.Replay{Selected: new(int64(4)), Replayed: new(int64(0)), Done: true})
			f.waitFor(conditions.ReasonDryRun)

			f.change(func(s *v1beta1.OutboxReplaySpec) { s.Execute = true })
			job = f.job("again-replay", "")
			pod := f.startJob(job, report.Replay{Selected: &test.found, Replayed: new(int64(0))})
			f.waitFor(conditions.ReasonRunning)
			f.completeJob(job, pod, report.Replay{Selected: &test.found, Replayed: &test.done, Skipped: new(test.found - test.done), Done: true})
			r := f.requireWarning(conditions.ReasonEventsChanged, fmt.Sprintf("^skipped %d of the selected rows", 4-test.done))
			require.Equal(t, []int64{4, 4 - test.done}, []int64{*r.Status.Selected, *r.Status.Skipped})
		})
	}
}

// A finished replay that Git applies to a new cluster may find nothing either, and must not hold up
// the sync.
func TestExecutionThatSelectsNothingWarnsAndIsReady(t *testing.T) {
	t.Parallel()
	for name, discard := range map[string]bool{"replay": false, "discard": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newReplayFixture(t, executed, func(r *v1beta1.OutboxReplay) { r.Spec.Discard = discard })
			f.create(f.outbox())
			f.startOperator()
			job, none := f.job("again-replay", ""), new(int64(0))
			f.completeJob(job, f.startJob(job, report.Replay{}), report.Replay{Selected: none, Replayed: none, Skipped: none, Done: true})
			r := f.requireWarning(conditions.ReasonNoEvents, "^no event matches the selection, so nothing was changed")
			require.True(t, meta.IsStatusConditionTrue(r.Status.Conditions, v1beta1.ConditionReady))
			require.True(t, meta.IsStatusConditionTrue(r.Status.Conditions, v1beta1.ConditionComplete))
			require.Len(t, r.Status.Conditions, 2, "it is neither Stalled nor Reconciling")
		})
	}
}

func TestDryRunThatSelectsNothingAdvisesNoExecution(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t)
	f.create(f.outbox())
	f.startOperator()
	job, none := f.job("again-dry-run", ""), new(int64(0))
	f.completeJob(job, f.startJob(job, report.Replay{}), report.Replay{Selected: none, Replayed: none, Done: true})
	ready := meta.FindStatusCondition(f.waitFor(conditions.ReasonDryRun).Status.Conditions, v1beta1.ConditionReady)
	require.Equal(t, report.NoEventsWarning, ready.Message)
}

func TestRepublishOfUnnumberedRowsLeadsToTheLog(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t, executed, func(r *v1beta1.OutboxReplay) { r.Spec.Republish = true })
	f.create(f.outbox())
	f.startOperator()
	f.startJob(f.job("again-replay", ""), report.Replay{Waiting: &report.Health{Code: "HistoryUnnumbered"}})
	stalled := meta.FindStatusCondition(f.waitFor("HistoryUnnumbered").Status.Conditions, v1beta1.ConditionStalled)
	require.NotNil(t, stalled)
	require.Contains(t, stalled.Message, "`kubectl logs -n "+f.namespace+" job/again-replay -c replay`")
}

func TestReplaySuspendsAndResumes(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t, executed)
	f.create(f.outbox())
	stop := f.startOperator()
	job := f.job("again-replay", "")
	f.startJob(job, report.Replay{Selected: new(int64(10)), Replayed: new(int64(4))})
	f.waitFor(conditions.ReasonRunning)

	// Another manager takes over in the middle: it starts nothing anew.
	stop()
	f.startOperator()
	f.change(func(s *v1beta1.OutboxReplaySpec) { s.ActiveDeadlineSeconds = 120 })
	require.Eventually(t, func() bool { return *f.job(job.Name, "").Spec.ActiveDeadlineSeconds == 120 }, waitTimeout, waitInterval)
	f.change(func(s *v1beta1.OutboxReplaySpec) { s.Suspend = true })
	f.waitFor(conditions.ReasonSuspending)
	same := f.job(job.Name, "")
	require.Equal(t, job.UID, same.UID)
	require.True(t, *same.Spec.Suspend)
	same.Status.Active, same.Status.Ready, same.Status.StartTime = 0, new(int32(0)), nil
	same.Status.Conditions = []batchv1.JobCondition{{Type: batchv1.JobSuspended, Status: corev1.ConditionTrue, LastTransitionTime: metav1.Now()}}
	require.NoError(t, admin.Status().Update(t.Context(), same))
	r := f.waitFor(conditions.ReasonSuspended)
	require.EqualValues(t, 4, *r.Status.Replayed)
	require.Equal(t, status.InProgressStatus, f.kstatus())

	f.change(func(s *v1beta1.OutboxReplaySpec) { s.Suspend, s.RowsPerSecond = false, 7 })
	next := f.job(job.Name, job.UID)
	require.False(t, *next.Spec.Suspend)
	require.NotEqual(t, job.Spec.Template.Spec.Volumes, next.Spec.Template.Spec.Volumes, "the new speed holds from the next start")
	f.failJob(next, batchv1.JobReasonDeadlineExceeded)
	f.waitFor(conditions.ReasonDeadlineExceeded)
	require.Equal(t, status.FailedStatus, f.kstatus())
	f.change(func(s *v1beta1.OutboxReplaySpec) { s.ActiveDeadlineSeconds = 3600 })
	last := f.job(job.Name, next.UID)
	f.startJob(last, report.Replay{})
	f.failJob(last, batchv1.JobReasonBackoffLimitExceeded)
	f.waitFor(conditions.ReasonReplayFailed)
}

// A Job queue suspends Jobs until it has capacity, and would suspend a recreated Job too.
func TestExternallySuspendedJobIsKept(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t, executed)
	f.create(f.outbox())
	f.startOperator()
	job := f.job("again-replay", "")
	suspend := func(value bool) {
		require.NoError(t, admin.Get(t.Context(), client.ObjectKeyFromObject(job), job))
		base := job.DeepCopy()
		job.Spec.Suspend = &value
		require.NoError(t, admin.Patch(t.Context(), job, client.MergeFrom(base)))
	}
	suspend(true)
	require.Eventually(t, func() bool {
		c := meta.FindStatusCondition(f.get().Status.Conditions, v1beta1.ConditionReady)
		return c != nil && strings.Contains(c.Message, "another controller or user has suspended")
	}, waitTimeout, waitInterval)
	same := f.job(job.Name, "")
	require.Equal(t, job.UID, same.UID)
	require.True(t, *same.Spec.Suspend)
	suspend(false)
	f.startJob(job, report.Replay{})
	f.waitFor(conditions.ReasonRunning)
	require.Equal(t, job.UID, f.job(job.Name, "").UID)
}

func TestImpossibleReplaysSetStalled(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		arrange func(replayFixture)
		reason  string
		message string
	}{
		"a table without FAILED": {func(f replayFixture) {
			f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Mapping.Preset = v1beta1.PresetLab }))
		}, conditions.ReasonNotRecorded, "has no FAILED status"},
		"foreign Job": {func(f replayFixture) {
			f.create(f.outbox())
			f.create(&batchv1.Job{
				ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "again-replay"},
				Spec: batchv1.JobSpec{Template: corev1.PodTemplateSpec{Spec: corev1.PodSpec{
					RestartPolicy: corev1.RestartPolicyNever, Containers: []corev1.Container{{Name: "theirs", Image: "theirs"}},
				}}},
			})
		}, conditions.ReasonForeignObject, `Job "again-replay" exists and does not belong to this resource`},
		"a text that no column can hold": {func(f replayFixture) {
			f.create(f.outbox())
			r := f.get()
			require.NoError(f, admin.Delete(f.Context(), r))
			r = &v1beta1.OutboxReplay{ObjectMeta: metav1.ObjectMeta{Namespace: r.Namespace, Name: r.Name}, Spec: r.Spec}
			r.Spec.Reason = "a\x00b"
			f.create(r)
		}, conditions.ReasonSettingsInvalid, "NUL"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newReplayFixture(t, executed)
			test.arrange(f)
			f.startOperator()
			r := f.waitFor(test.reason)
			require.Contains(t, meta.FindStatusCondition(r.Status.Conditions, v1beta1.ConditionStalled).Message, test.message)
			require.Equal(t, status.FailedStatus, f.kstatus())
		})
	}
}
