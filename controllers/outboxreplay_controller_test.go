package controllers

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// replays are a world with a relay and one OutboxReplay.
type replays struct{ *world }

func newReplays(t *testing.T, change ...func(*v1alpha1.OutboxReplay)) replays {
	t.Helper()
	w := replays{newWorld(t)}
	r := &v1alpha1.OutboxReplay{
		ObjectMeta: metav1.ObjectMeta{Namespace: w.namespace, Name: "again"},
		Spec: v1alpha1.OutboxReplaySpec{
			Relay: v1alpha1.ObjectReference{Name: "orders"}, Reason: "mended", RequestedBy: "somebody",
			Selection: v1alpha1.ReplaySelection{FailedBefore: metav1.Date(2026, 12, 1, 10, 0, 0, 0, time.UTC)},
		},
	}
	for _, c := range change {
		c(r)
	}
	w.create(r)
	return w
}

func executed(r *v1alpha1.OutboxReplay) { r.Spec.Execute = true }

func (w replays) get() *v1alpha1.OutboxReplay {
	w.Helper()
	var r v1alpha1.OutboxReplay
	require.NoError(w, admin.Get(w.Context(), types.NamespacedName{Namespace: w.namespace, Name: "again"}, &r))
	return &r
}

func (w replays) change(change func(*v1alpha1.OutboxReplaySpec)) {
	w.Helper()
	r := w.get()
	base := r.DeepCopy()
	change(&r.Spec)
	require.NoError(w, admin.Patch(w.Context(), r, client.MergeFrom(base)))
}

// waitFor waits until the replay stands for that reason, and returns it.
func (w replays) waitFor(reason string) *v1alpha1.OutboxReplay {
	w.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(pause) {
		r := w.get()
		c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReady)
		if c != nil && c.Reason == reason && r.Status.ObservedGeneration == r.Generation && c.ObservedGeneration == r.Generation {
			return r
		}
		if time.Now().After(deadline) {
			text, _ := yaml.Marshal(r.Status)
			w.Fatalf("%s: waited in vain; status:\n%s", reason, text)
		}
	}
}

func (w replays) kstatus() status.Status {
	w.Helper()
	object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(w.get())
	require.NoError(w, err)
	u := &unstructured.Unstructured{Object: object}
	u.SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind("OutboxReplay"))
	result, err := status.Compute(u)
	require.NoError(w, err)
	return result.Status
}

// job waits for the Job of that name, another one than before.
func (w replays) job(name string, before types.UID) *batchv1.Job {
	w.Helper()
	var job batchv1.Job
	require.Eventually(w, func() bool {
		job = batchv1.Job{}
		err := admin.Get(w.Context(), types.NamespacedName{Namespace: w.namespace, Name: name}, &job)
		return err == nil && job.UID != before && job.DeletionTimestamp == nil
	}, patience, pause, name)
	return &job
}

// runs does what the Job controller and the kubelet do: a pod runs and says how far
// it is.
func (w replays) runs(job *batchv1.Job, say report.Replay) *corev1.Pod {
	w.Helper()
	job.Status = batchv1.JobStatus{StartTime: new(metav1.Now()), Active: 1, Ready: new(int32(1)), UncountedTerminatedPods: &batchv1.UncountedTerminatedPods{}}
	require.NoError(w, admin.Status().Update(w.Context(), job))
	n := addresses.Add(1)
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: w.namespace, GenerateName: job.Name + "-", Labels: job.Spec.Template.Labels,
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(job, batchv1.SchemeGroupVersion.WithKind("Job"))},
		},
		Spec: job.Spec.Template.Spec,
	}
	w.create(pod)
	pod.Status.Phase, pod.Status.PodIP = corev1.PodRunning, fmt.Sprintf("10.1.%d.%d", n/250, n%250+1)
	pod.Status.PodIPs = []corev1.PodIP{{IP: pod.Status.PodIP}}
	require.NoError(w, admin.Status().Update(w.Context(), pod))
	w.answers(pod, say)
	return pod
}

func (w replays) answers(pod *corev1.Pod, say report.Replay) {
	r := report.Report{Version: report.Version, Namespace: w.namespace, Resource: string(w.get().UID), Pod: string(pod.UID), Replay: &say}
	w.relays.set(pod.Status.PodIP+":8080", func() (report.Report, error) { return r, nil })
}

// ends ends the pod with its last words, and the Job well.
func (w replays) ends(job *batchv1.Job, pod *corev1.Pod, say report.Replay) {
	w.Helper()
	message, err := report.EncodeReplay(say)
	require.NoError(w, err)
	pod.Status.Phase = corev1.PodSucceeded
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "replay", State: corev1.ContainerState{
		Terminated: &corev1.ContainerStateTerminated{Message: string(message)},
	}}}
	require.NoError(w, admin.Status().Update(w.Context(), pod))
	require.NoError(w, admin.Get(w.Context(), client.ObjectKeyFromObject(job), job))
	now := metav1.Now()
	job.Status.Active, job.Status.Ready, job.Status.Succeeded, job.Status.CompletionTime = 0, new(int32(0)), 1, &now
	job.Status.Conditions = []batchv1.JobCondition{
		{Type: batchv1.JobSuccessCriteriaMet, Status: corev1.ConditionTrue, LastTransitionTime: now},
		{Type: batchv1.JobComplete, Status: corev1.ConditionTrue, LastTransitionTime: now},
	}
	require.NoError(w, admin.Status().Update(w.Context(), job))
}

func (w replays) fails(job *batchv1.Job, reason string) {
	w.Helper()
	require.NoError(w, admin.Get(w.Context(), client.ObjectKeyFromObject(job), job))
	now := metav1.Now()
	if job.Status.StartTime == nil {
		job.Status.StartTime = &now
	}
	job.Status.Active, job.Status.Ready, job.Status.Failed = 0, new(int32(0)), 1
	job.Status.Conditions = []batchv1.JobCondition{
		{Type: batchv1.JobFailureTarget, Status: corev1.ConditionTrue, LastTransitionTime: now, Reason: reason},
		{Type: batchv1.JobFailed, Status: corev1.ConditionTrue, LastTransitionTime: now, Reason: reason},
	}
	require.NoError(w, admin.Status().Update(w.Context(), job))
}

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

// told are the reasons of the replay's events, sorted.
func (w replays) told() []string {
	w.Helper()
	var reasons []string
	require.Eventually(w, func() bool {
		var list eventsv1.EventList
		require.NoError(w, admin.List(w.Context(), &list, client.InNamespace(w.namespace)))
		found := map[string]bool{}
		reasons = nil
		for _, e := range list.Items {
			if e.Regarding.Kind == "OutboxReplay" && !found[e.Reason] {
				found[e.Reason] = true
				reasons = append(reasons, e.Reason)
			}
		}
		return found[reasonReplayed]
	}, patience, pause)
	slices.Sort(reasons)
	return reasons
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

func must(data []byte, err error) []byte {
	if err != nil {
		panic(err)
	}
	return data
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

// silent never answers before the question is given up.
type silent struct{ asked chan struct{} }

func (s silent) Read(ctx context.Context, _ string) (report.Report, error) {
	s.asked <- struct{}{}
	<-ctx.Done()
	return report.Report{}, ctx.Err()
}

func TestPodsThatHangTakeUpHalfOfThePasses(t *testing.T) {
	t.Parallel()
	reader := silent{make(chan struct{})}
	r := &OutboxReplayReconciler{reader: reader, questions: make(chan struct{}, 1)}
	s := &replayScope{replay: &v1alpha1.OutboxReplay{}}
	pod := &corev1.Pod{Status: corev1.PodStatus{Phase: corev1.PodRunning, PodIP: "10.1.0.1"}}
	ctx, giveUp := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); r.ask(ctx, s, pod) }()
	<-reader.asked
	_, known := r.ask(t.Context(), s, pod)
	require.False(t, known, "it does not wait")
	giveUp()
	<-ended
	require.Empty(t, r.questions)
}
