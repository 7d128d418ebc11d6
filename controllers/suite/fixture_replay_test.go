package suite

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/report"
)

// replayFixture is a fixture with one OutboxReplay.
type replayFixture struct{ *fixture }

func newReplayFixture(t *testing.T, change ...func(*v1beta1.OutboxReplay)) replayFixture {
	t.Helper()
	return newFixture(t).withReplay(change...)
}

func (f *fixture) withReplay(change ...func(*v1beta1.OutboxReplay)) replayFixture {
	f.Helper()
	r := &v1beta1.OutboxReplay{
		ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "again"},
		Spec: v1beta1.OutboxReplaySpec{
			Relay: v1beta1.ObjectReference{Name: "orders"}, Reason: "fixed", RequestedBy: "the payments team",
			Selection: v1beta1.ReplaySelection{FailedBefore: metav1.Date(2026, 12, 1, 10, 0, 0, 0, time.UTC)},
		},
	}
	for _, c := range change {
		c(r)
	}
	f.create(r)
	return replayFixture{f}
}

func executed(r *v1beta1.OutboxReplay) { r.Spec.Execute = true }

func (f replayFixture) get() *v1beta1.OutboxReplay {
	f.Helper()
	var r v1beta1.OutboxReplay
	require.NoError(f, admin.Get(f.Context(), types.NamespacedName{Namespace: f.namespace, Name: "again"}, &r))
	return &r
}

func (f replayFixture) change(change func(*v1beta1.OutboxReplaySpec)) {
	f.Helper()
	r := f.get()
	base := r.DeepCopy()
	change(&r.Spec)
	require.NoError(f, admin.Patch(f.Context(), r, client.MergeFrom(base)))
}

// waitFor returns the replay once Ready has the reason.
func (f replayFixture) waitFor(reason string) *v1beta1.OutboxReplay {
	f.Helper()
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(waitInterval) {
		r := f.get()
		c := meta.FindStatusCondition(r.Status.Conditions, v1beta1.ConditionReady)
		if c != nil && c.Reason == reason && r.Status.ObservedGeneration == r.Generation && c.ObservedGeneration == r.Generation {
			return r
		}
		if time.Now().After(deadline) {
			text, _ := yaml.Marshal(r.Status)
			f.Fatalf("%s: timed out; status:\n%s", reason, text)
		}
	}
}

func (f replayFixture) kstatus() status.Status {
	f.Helper()
	object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(f.get())
	require.NoError(f, err)
	u := &unstructured.Unstructured{Object: object}
	u.SetGroupVersionKind(v1beta1.SchemeGroupVersion.WithKind("OutboxReplay"))
	result, err := status.Compute(u)
	require.NoError(f, err)
	return result.Status
}

// job waits for a Job of that name whose uid differs from before.
func (f replayFixture) job(name string, before types.UID) *batchv1.Job {
	f.Helper()
	var job batchv1.Job
	require.Eventually(f, func() bool {
		job = batchv1.Job{}
		err := admin.Get(f.Context(), types.NamespacedName{Namespace: f.namespace, Name: name}, &job)
		return err == nil && job.UID != before && job.DeletionTimestamp == nil
	}, waitTimeout, waitInterval, name)
	return &job
}

// startJob acts as Job controller and kubelet: it starts a pod that reports its progress.
func (f replayFixture) startJob(job *batchv1.Job, progress report.Replay) *corev1.Pod {
	f.Helper()
	job.Status = batchv1.JobStatus{StartTime: new(metav1.Now()), Active: 1, Ready: new(int32(1)), UncountedTerminatedPods: &batchv1.UncountedTerminatedPods{}}
	require.NoError(f, admin.Status().Update(f.Context(), job))
	n := addresses.Add(1)
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: f.namespace, GenerateName: job.Name + "-", Labels: job.Spec.Template.Labels,
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(job, batchv1.SchemeGroupVersion.WithKind("Job"))},
		},
		Spec: job.Spec.Template.Spec,
	}
	f.create(pod)
	pod.Status.Phase, pod.Status.PodIP = corev1.PodRunning, fmt.Sprintf("10.1.%d.%d", n/250, n%250+1)
	pod.Status.PodIPs = []corev1.PodIP{{IP: pod.Status.PodIP}}
	require.NoError(f, admin.Status().Update(f.Context(), pod))
	f.setProgress(pod, progress)
	return pod
}

func (f replayFixture) setProgress(pod *corev1.Pod, progress report.Replay) {
	r := report.Report{Version: report.Version, Namespace: f.namespace, Resource: string(f.get().UID), Pod: string(pod.UID), Replay: &progress}
	f.relays.set(pod.Status.PodIP+":8080", func() (report.Report, error) { return r, nil })
}

// completeJob terminates the pod with its result and marks the Job as complete.
func (f replayFixture) completeJob(job *batchv1.Job, pod *corev1.Pod, progress report.Replay) {
	f.Helper()
	message, err := report.EncodeReplay(progress)
	require.NoError(f, err)
	pod.Status.Phase = corev1.PodSucceeded
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "replay", State: corev1.ContainerState{
		Terminated: &corev1.ContainerStateTerminated{Message: string(message)},
	}}}
	require.NoError(f, admin.Status().Update(f.Context(), pod))
	require.NoError(f, admin.Get(f.Context(), client.ObjectKeyFromObject(job), job))
	now := metav1.Now()
	job.Status.Active, job.Status.Ready, job.Status.Succeeded, job.Status.CompletionTime = 0, new(int32(0)), 1, &now
	job.Status.Conditions = []batchv1.JobCondition{
		{Type: batchv1.JobSuccessCriteriaMet, Status: corev1.ConditionTrue, LastTransitionTime: now},
		{Type: batchv1.JobComplete, Status: corev1.ConditionTrue, LastTransitionTime: now},
	}
	require.NoError(f, admin.Status().Update(f.Context(), job))
}

func (f replayFixture) failJob(job *batchv1.Job, reason string) {
	f.Helper()
	require.NoError(f, admin.Get(f.Context(), client.ObjectKeyFromObject(job), job))
	now := metav1.Now()
	if job.Status.StartTime == nil {
		job.Status.StartTime = &now
	}
	job.Status.Active, job.Status.Ready, job.Status.Failed = 0, new(int32(0)), 1
	job.Status.Conditions = []batchv1.JobCondition{
		{Type: batchv1.JobFailureTarget, Status: corev1.ConditionTrue, LastTransitionTime: now, Reason: reason},
		{Type: batchv1.JobFailed, Status: corev1.ConditionTrue, LastTransitionTime: now, Reason: reason},
	}
	require.NoError(f, admin.Status().Update(f.Context(), job))
}

// eventReasons are the reasons of the replay's events, sorted.
func (f replayFixture) eventReasons() []string {
	f.Helper()
	var reasons []string
	require.Eventually(f, func() bool {
		var list eventsv1.EventList
		require.NoError(f, admin.List(f.Context(), &list, client.InNamespace(f.namespace)))
		found := map[string]bool{}
		reasons = nil
		for _, e := range list.Items {
			if e.Regarding.Kind == "OutboxReplay" && !found[e.Reason] {
				found[e.Reason] = true
				reasons = append(reasons, e.Reason)
			}
		}
		return found[conditions.ReasonReplayed]
	}, waitTimeout, waitInterval)
	slices.Sort(reasons)
	return reasons
}

// requireWarning waits for a replay that ends with a warning event, and is healthy all the same.
func (f replayFixture) requireWarning(reason, pattern string) *v1beta1.OutboxReplay {
	f.Helper()
	r := f.waitFor(reason)
	require.Regexp(f, pattern, meta.FindStatusCondition(r.Status.Conditions, v1beta1.ConditionReady).Message)
	require.True(f, isDone(r))
	require.Equal(f, status.CurrentStatus, f.kstatus())
	require.Eventually(f, func() bool {
		var list eventsv1.EventList
		require.NoError(f, admin.List(f.Context(), &list, client.InNamespace(f.namespace)))
		return slices.ContainsFunc(list.Items, func(e eventsv1.Event) bool { return e.Reason == reason && e.Type == corev1.EventTypeWarning })
	}, waitTimeout, waitInterval)
	return r
}

// defaultColumns returns what kubectl get shows for the replay, by the name of each column.
func (f replayFixture) defaultColumns() map[string]any {
	f.Helper()
	data, err := kubernetes.NewForConfigOrDie(operator).RESTClient().Get().
		AbsPath("/apis", v1beta1.SchemeGroupVersion.String(), "namespaces", f.namespace, "outboxreplays/again").
		SetHeader("Accept", "application/json;as=Table;v=v1;g=meta.k8s.io").DoRaw(f.Context())
	require.NoError(f, err)
	var table metav1.Table
	require.NoError(f, json.Unmarshal(data, &table))
	columns := map[string]any{}
	for i, column := range table.ColumnDefinitions {
		if column.Priority == 0 {
			columns[column.Name] = table.Rows[0].Cells[i]
		}
	}
	return columns
}

func isDone(replay *v1beta1.OutboxReplay) bool {
	return meta.IsStatusConditionTrue(replay.Status.Conditions, v1beta1.ConditionComplete)
}
