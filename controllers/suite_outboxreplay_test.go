package controllers

import (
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
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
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
