package controllers

import (
	"encoding/json"
	"os"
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

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// What an account may do, its pods may: pull images, or be somebody in a cloud.
func TestAReplayDoesNotRunAsSomebodyElse(t *testing.T) {
	t.Parallel()
	w := newReplays(t)
	w.create(&corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: w.namespace, Name: "orders-relay"}})
	w.create(w.outbox())
	w.startOperator()
	r := w.waitFor(reasonForeignObject)
	require.Contains(t, meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionStalled).Message,
		`ServiceAccount "orders-relay" exists and does not belong`)
	var jobs batchv1.JobList
	require.NoError(t, admin.List(t.Context(), &jobs, client.InNamespace(w.namespace)))
	require.Empty(t, jobs.Items)
}

func TestAReplayLooksFirstAndIsThenDoneOnce(t *testing.T) {
	t.Parallel()
	w := newReplays(t)
	require.Equal(t, status.InProgressStatus, w.kstatus())
	w.startOperator()
	r := w.waitFor(reasonRelayMissing)
	require.Equal(t, status.InProgressStatus, w.kstatus())
	require.Contains(t, meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReady).Message, `no OutboxRelay "orders"`)

	w.create(w.outbox())
	look := w.job("again-dry-run", "")
	w.requireRestricted(look)
	pod := w.runs(look, report.Replay{})
	w.ends(look, pod, report.Replay{Selected: new(int64(3)), Replayed: new(int64(0)), Sample: []string{"1", "2", "3"}, Done: true})
	r = w.waitFor(reasonDryRun)
	require.EqualValues(t, 3, *r.Status.Selected)
	require.Equal(t, []string{"1", "2", "3"}, r.Status.Sample)
	require.Nil(t, r.Status.StartedAt)
	require.False(t, isDone(r))
	require.Equal(t, status.CurrentStatus, w.kstatus())

	w.change(func(s *v1alpha1.OutboxReplaySpec) { s.Execute = true })
	job := w.job("again-replay", "")
	pod = w.runs(job, report.Replay{Selected: new(int64(3)), Replayed: new(int64(1))})
	r = w.waitFor(reasonRunning)
	require.Equal(t, status.InProgressStatus, w.kstatus())
	require.NotNil(t, r.Status.StartedAt)
	w.ends(job, pod, report.Replay{Selected: new(int64(3)), Replayed: new(int64(2)), Skipped: new(int64(1)), Done: true})
	r = w.waitFor(reasonReplayed)
	require.True(t, isDone(r))
	require.Equal(t, []int64{3, 2, 1}, []int64{*r.Status.Selected, *r.Status.Replayed, *r.Status.Skipped})
	require.NotNil(t, r.Status.FinishedAt)
	require.Equal(t, status.CurrentStatus, w.kstatus())
	require.Equal(t, resources.ReplayRequest(r), r.Status.Request)

	// It is done, whatever becomes of the Job and of what may still change.
	require.NoError(t, admin.Delete(t.Context(), job, client.PropagationPolicy(metav1.DeletePropagationBackground)))
	w.change(func(s *v1alpha1.OutboxReplaySpec) { s.RowsPerSecond = 7 })
	require.Eventually(t, func() bool { return w.get().Status.ObservedGeneration == w.get().Generation }, patience, pause)
	require.True(t, apierrors.IsNotFound(admin.Get(t.Context(), client.ObjectKeyFromObject(job), &batchv1.Job{})))
	require.Equal(t, []string{reasonDryRun, reasonReplayed, reasonRunning}, w.told())
}

// requireRestricted lets the API server judge the pods: the strictest of its standards.
func (w replays) requireRestricted(job *batchv1.Job) {
	w.Helper()
	name := w.namespace + "-restricted"
	w.create(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}}})
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: name, Name: "judged"}, Spec: job.Spec.Template.Spec}
	require.NoError(w, admin.Create(w.Context(), pod, client.DryRunAll))
	spec := job.Spec.Template.Spec
	require.False(w, *spec.AutomountServiceAccountToken)
	require.Equal(w, corev1.RestartPolicyNever, spec.RestartPolicy)
	require.Equal(w, batchv1.Failed, *job.Spec.PodReplacementPolicy)
}

func TestAReplayIsStoppedAndGoesOn(t *testing.T) {
	t.Parallel()
	w := newReplays(t, executed)
	w.create(w.outbox())
	stop := w.startOperator()
	job := w.job("again-replay", "")
	w.runs(job, report.Replay{Selected: new(int64(10)), Replayed: new(int64(4))})
	w.waitFor(reasonRunning)

	// Another manager takes over in the middle: it starts nothing anew.
	stop()
	w.startOperator()
	w.change(func(s *v1alpha1.OutboxReplaySpec) { s.ActiveDeadlineSeconds = 120 })
	require.Eventually(t, func() bool { return *w.job(job.Name, "").Spec.ActiveDeadlineSeconds == 120 }, patience, pause)
	w.change(func(s *v1alpha1.OutboxReplaySpec) { s.Suspend = true })
	w.waitFor(reasonSuspending)
	same := w.job(job.Name, "")
	require.Equal(t, job.UID, same.UID)
	require.True(t, *same.Spec.Suspend)
	same.Status.Active, same.Status.Ready, same.Status.StartTime = 0, new(int32(0)), nil
	same.Status.Conditions = []batchv1.JobCondition{{Type: batchv1.JobSuspended, Status: corev1.ConditionTrue, LastTransitionTime: metav1.Now()}}
	require.NoError(t, admin.Status().Update(t.Context(), same))
	r := w.waitFor(reasonSuspended)
	require.EqualValues(t, 4, *r.Status.Replayed)
	require.Equal(t, status.InProgressStatus, w.kstatus())

	w.change(func(s *v1alpha1.OutboxReplaySpec) { s.Suspend, s.RowsPerSecond = false, 7 })
	next := w.job(job.Name, job.UID)
	require.False(t, *next.Spec.Suspend)
	require.NotEqual(t, job.Spec.Template.Spec.Volumes, next.Spec.Template.Spec.Volumes, "the new speed holds from the next start")
	w.fails(next, batchv1.JobReasonDeadlineExceeded)
	w.waitFor(reasonDeadlineExceeded)
	require.Equal(t, status.FailedStatus, w.kstatus())
	w.change(func(s *v1alpha1.OutboxReplaySpec) { s.ActiveDeadlineSeconds = 3600 })
	last := w.job(job.Name, next.UID)
	w.runs(last, report.Replay{})
	w.fails(last, batchv1.JobReasonBackoffLimitExceeded)
	w.waitFor(reasonReplayFailed)
}

// A relay that named the wrong Secret is corrected: so is a replay that waits for it.
func TestAReplayThatWaitsFollowsItsRelay(t *testing.T) {
	t.Parallel()
	w := newReplays(t, executed)
	o := w.outbox()
	w.create(o)
	w.startOperator()
	job := w.job("again-replay", "")
	pod := w.runs(job, report.Replay{Replayed: new(int64(4))})
	w.waitFor(reasonRunning)
	name := func(secret string) {
		require.NoError(t, admin.Get(t.Context(), client.ObjectKeyFromObject(o), o))
		base := o.DeepCopy()
		o.Spec.Database.URIFrom.SecretKeyRef.Name = secret
		require.NoError(t, admin.Patch(t.Context(), o, client.MergeFrom(base)))
	}
	name("another")
	asked := w.relays.asked.Load()
	require.Eventually(t, func() bool { return w.relays.asked.Load() >= asked+3 }, patience, pause)
	require.Equal(t, job.UID, w.job(job.Name, "").UID, "it is at work")

	w.answers(pod, report.Replay{Waiting: &report.Health{Code: report.CredentialsMissing}})
	next := w.job(job.Name, job.UID)
	require.Contains(t, string(must(json.Marshal(next.Spec.Template.Spec.Volumes))), `"another"`)
	w.runs(next, report.Replay{Waiting: &report.Health{Code: report.CredentialsMissing}})
	w.waitFor("CredentialsMissing")
	require.Equal(t, next.UID, w.job(job.Name, "").UID, "nothing has changed since")
}

// A queue for Jobs suspends each until it has room. A new Job would only be suspended too.
func TestAJobThatSomebodyElseSuspendsIsTheirsToResume(t *testing.T) {
	t.Parallel()
	w := newReplays(t, executed)
	w.create(w.outbox())
	w.startOperator()
	job := w.job("again-replay", "")
	suspend := func(value bool) {
		require.NoError(t, admin.Get(t.Context(), client.ObjectKeyFromObject(job), job))
		base := job.DeepCopy()
		job.Spec.Suspend = &value
		require.NoError(t, admin.Patch(t.Context(), job, client.MergeFrom(base)))
	}
	suspend(true)
	require.Eventually(t, func() bool {
		c := meta.FindStatusCondition(w.get().Status.Conditions, v1alpha1.ConditionReady)
		return c != nil && strings.Contains(c.Message, "somebody else has suspended")
	}, patience, pause)
	same := w.job(job.Name, "")
	require.Equal(t, job.UID, same.UID)
	require.True(t, *same.Spec.Suspend)
	suspend(false)
	w.runs(job, report.Replay{})
	w.waitFor(reasonRunning)
	require.Equal(t, job.UID, w.job(job.Name, "").UID)
}

// A replay says what keeps it from its work; when that has passed it goes on.
func TestAReplayWithoutAnAuditTable(t *testing.T) {
	t.Parallel()
	w := newReplays(t, executed)
	w.create(w.outbox())
	w.startOperator()
	pod := w.runs(w.job("again-replay", ""), report.Replay{Waiting: &report.Health{Code: report.AuditTableMissing}})
	r := w.waitFor("AuditTableMissing")
	require.Equal(t, status.FailedStatus, w.kstatus())
	require.Contains(t, meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionStalled).Message, "relayfleet schema apply")
	w.answers(pod, report.Replay{Waiting: &report.Health{Code: report.CredentialsMissing}})
	r = w.waitFor("CredentialsMissing")
	require.Contains(t, meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReady).Message, `Secret "orders-db-app" with key "uri" is missing`)

	// What it says is not believed: lengths, numbers and words.
	w.answers(pod, report.Replay{
		Selected: new(int64(-5)), Replayed: new(int64(1 << 62)), Waiting: &report.Health{Code: "<script>"},
		Sample: append([]string{strings.Repeat("x", 201), "\x1b[2J", "7"}, make([]string, 30)...),
	})
	r = w.waitFor("Failed")
	require.Zero(t, *r.Status.Selected)
	require.EqualValues(t, 1_000_000_000, *r.Status.Replayed)
	require.Equal(t, "7", r.Status.Sample[0])
	require.NotContains(t, string(must(json.Marshal(r.Status))), "script")

	// Calm, it writes nothing.
	version, asked := w.get().ResourceVersion, w.relays.asked.Load()
	require.Eventually(t, func() bool { return w.relays.asked.Load() >= asked+3 }, patience, pause)
	require.Equal(t, version, w.get().ResourceVersion)
}

func TestReplaysThatCannotBe(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		arrange func(replays)
		reason  string
		says    string
	}{
		"a table without FAILED": {func(w replays) {
			w.create(w.outbox(func(o *v1alpha1.OutboxRelay) { o.Spec.Mapping.Preset = v1alpha1.PresetLab }))
		}, reasonNotRecorded, "cannot record FAILED"},
		"somebody else's Job": {func(w replays) {
			w.create(w.outbox())
			w.create(&batchv1.Job{
				ObjectMeta: metav1.ObjectMeta{Namespace: w.namespace, Name: "again-replay"},
				Spec: batchv1.JobSpec{Template: corev1.PodTemplateSpec{Spec: corev1.PodSpec{
					RestartPolicy: corev1.RestartPolicyNever, Containers: []corev1.Container{{Name: "theirs", Image: "theirs"}},
				}}},
			})
		}, reasonForeignObject, `Job "again-replay" exists and does not belong to this resource`},
		"a text that no column can hold": {func(w replays) {
			w.create(w.outbox())
			r := w.get()
			require.NoError(w, admin.Delete(w.Context(), r))
			r = &v1alpha1.OutboxReplay{ObjectMeta: metav1.ObjectMeta{Namespace: r.Namespace, Name: r.Name}, Spec: r.Spec}
			r.Spec.Reason = "a\x00b"
			w.create(r)
		}, reasonSettingsInvalid, "NUL"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newReplays(t, executed)
			test.arrange(w)
			w.startOperator()
			r := w.waitFor(test.reason)
			require.Contains(t, meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionStalled).Message, test.says)
			require.Equal(t, status.FailedStatus, w.kstatus())
		})
	}
}

// The page of repairs says what to do about each reason that a replay alone has.
func TestThePageOfRepairsHasEveryReason(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../docs/operations/failed-events.md")
	require.NoError(t, err)
	reasons := []string{
		reasonRelayMissing, reasonStarting, reasonRunning, reasonDryRun, reasonReplayed, reasonDeadlineExceeded, reasonReplayFailed,
		reasonNotRecorded, reasonChildTerminating, reasonRetrying, reasonSuspending, reasonSuspended, reasonForeignObject, reasonChildRejected, reasonSettingsInvalid,
		reasonPodsRefused, reasonUndecodable,
	}
	for _, a := range replayAdvice {
		reasons = append(reasons, a.reason)
	}
	for _, reason := range reasons {
		require.Regexp(t, `(?m)^\| ([A-Za-z]+, )*`+reason+`(, [A-Za-z]+)* \|`, string(page))
	}
}
