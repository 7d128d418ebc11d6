package controllers

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// exitsBesideSidecar runs the Job until only a sidecar is left.
func (w replays) exitsBesideSidecar(job *batchv1.Job, code int32, say report.Replay) {
	w.Helper()
	pod := w.runs(job, report.Replay{})
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{
		{Name: "proxy", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
		{Name: resources.ReplayContainer, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{
			ExitCode: code, Message: string(must(report.EncodeReplay(say))), FinishedAt: metav1.Now(),
		}}},
	}
	require.NoError(w, admin.Status().Update(w.Context(), pod))
	job.Status.Ready = new(int32(0))
	require.NoError(w, admin.Status().Update(w.Context(), job))
}

func TestReplayEndsBesideASidecar(t *testing.T) {
	t.Parallel()
	w := newReplays(t)
	w.create(w.outbox())
	w.startOperator()
	w.exitsBesideSidecar(w.job("again-dry-run", ""), 0, report.Replay{Selected: new(int64(3)), Done: true})
	require.EqualValues(t, 3, *w.waitFor(reasonDryRun).Status.Selected)

	w.change(func(s *v1alpha1.OutboxReplaySpec) { s.Execute = true })
	failed := w.job("again-replay", "")
	w.exitsBesideSidecar(failed, 137, report.Replay{})
	require.Contains(t, meta.FindStatusCondition(w.waitFor(reasonReplayFailed).Status.Conditions, v1alpha1.ConditionStalled).Message, "code 137")

	require.NoError(t, admin.Delete(t.Context(), failed, client.PropagationPolicy(metav1.DeletePropagationBackground)))
	w.exitsBesideSidecar(w.job(failed.Name, failed.UID), 0, report.Replay{Replayed: new(int64(3)), Done: true})
	require.Eventually(t, func() bool {
		var jobs batchv1.JobList
		return admin.List(t.Context(), &jobs, client.InNamespace(w.namespace)) == nil && len(jobs.Items) == 0
	}, patience, pause, "no sidecar is left running")
	r := w.get()
	require.True(t, isDone(r))
	require.EqualValues(t, 3, *r.Status.Replayed)
	require.NotNil(t, r.Status.FinishedAt)
}

func TestEvictedReplayIsLeftToItsJob(t *testing.T) {
	t.Parallel()
	pod := corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{
		{Name: resources.ReplayContainer, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 143}}},
		{Name: "proxy"},
	}}}
	require.True(t, isHeldBySidecar(pod))
	deleted, evicted, alone := pod, pod, pod
	deleted.DeletionTimestamp = new(metav1.Now())
	evicted.Status.Conditions = []corev1.PodCondition{{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue}}
	alone.Status.ContainerStatuses = pod.Status.ContainerStatuses[:1]
	require.False(t, slices.ContainsFunc([]corev1.Pod{deleted, evicted, alone}, isHeldBySidecar))
}
