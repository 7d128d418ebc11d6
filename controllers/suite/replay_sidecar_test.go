package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// exitsBesideSidecar runs the Job until only a sidecar is left.
func (f replayFixture) exitsBesideSidecar(job *batchv1.Job, code int32, progress report.Replay) {
	f.Helper()
	pod := f.startJob(job, report.Replay{})
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{
		{Name: "proxy", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
		{Name: resources.ReplayContainer, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{
			ExitCode: code, Message: string(must(report.EncodeReplay(progress))), FinishedAt: metav1.Now(),
		}}},
	}
	require.NoError(f, admin.Status().Update(f.Context(), pod))
	job.Status.Ready = new(int32(0))
	require.NoError(f, admin.Status().Update(f.Context(), job))
}

func TestReplayEndsBesideASidecar(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t)
	f.create(f.outbox())
	f.startOperator()
	f.exitsBesideSidecar(f.job("again-dry-run", ""), 0, report.Replay{Selected: new(int64(3)), Done: true})
	require.EqualValues(t, 3, *f.waitFor(conditions.ReasonDryRun).Status.Selected)

	f.change(func(s *v1beta1.OutboxReplaySpec) { s.Execute = true })
	failed := f.job("again-replay", "")
	f.exitsBesideSidecar(failed, 137, report.Replay{})
	require.Contains(t, meta.FindStatusCondition(f.waitFor(conditions.ReasonReplayFailed).Status.Conditions, v1beta1.ConditionStalled).Message, "code 137")

	require.NoError(t, admin.Delete(t.Context(), failed, client.PropagationPolicy(metav1.DeletePropagationBackground)))
	f.exitsBesideSidecar(f.job(failed.Name, failed.UID), 0, report.Replay{Replayed: new(int64(3)), Done: true})
	require.Eventually(t, func() bool {
		var jobs batchv1.JobList
		return admin.List(t.Context(), &jobs, client.InNamespace(f.namespace)) == nil && len(jobs.Items) == 0
	}, waitTimeout, waitInterval, "no sidecar is left running")
	r := f.get()
	require.True(t, isDone(r))
	require.EqualValues(t, 3, *r.Status.Replayed)
	require.NotNil(t, r.Status.FinishedAt)
}
