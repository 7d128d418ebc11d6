package suite

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// runningFleet starts a fleet with one relay. The pod has a node, so that it gets a grace period
// when it is deleted.
func runningFleet(t *testing.T) (*fixture, *corev1.Pod) {
	t.Helper()
	f := newFixture(t)
	f.create(f.outbox())
	f.startOperator()
	f.markDeployed(1)
	template := f.deployment().Spec.Template
	template.Spec.NodeName = "node"
	pod := f.podFrom(f.get(), template, noProblem)
	f.wait("rolled out", func(o *v1beta1.OutboxRelay) bool {
		return meta.IsStatusConditionTrue(o.Status.Conditions, v1beta1.ConditionReady) && f.conditionOf(o, v1beta1.ConditionReconciling) == nil
	})
	return f, pod
}

func withCompression(s *v1beta1.OutboxRelaySpec) { s.Kafka.Compression = "Gzip" }

// requireWaiting waits until the replay's message has the text, and checks that it has no Job.
func (f replayFixture) requireWaiting(reason, text string) {
	f.Helper()
	var hasJob bool
	require.Eventually(f, func() bool {
		c := meta.FindStatusCondition(f.get().Status.Conditions, v1beta1.ConditionReady)
		hasJob = !apierrors.IsNotFound(admin.Get(f.Context(), client.ObjectKey{Namespace: f.namespace, Name: "again-replay"}, &batchv1.Job{}))
		return hasJob || c != nil && c.Reason == reason && strings.Contains(c.Message, text)
	}, waitTimeout, waitInterval, text)
	require.False(f, hasJob, "the replay has started instead of saying %q", text)
	require.Equal(f, status.InProgressStatus, f.kstatus())
}

func TestReplayWaitsForAFixInTheSameSync(t *testing.T) {
	t.Parallel()
	f, old := runningFleet(t)
	replay := f.withReplay(executed)
	replay.requireWaiting(conditions.ReasonStarting, "unless OutboxRelay")
	f.change(func(s *v1beta1.OutboxRelaySpec) {
		withCompression(s)
		s.Provision.Table = &v1beta1.ProvisionTable{}
	})
	replay.requireWaiting(conditions.ReasonWaitingForRollout, conditions.ReasonProvisioning)

	f.endProvision(replay.job("orders-provision", ""), 0, "", 0)
	replay.requireWaiting(conditions.ReasonWaitingForRollout, conditions.ReasonRolloutInProgress)

	f.podFrom(f.get(), f.deployment().Spec.Template, noProblem)
	require.NoError(t, admin.Delete(t.Context(), old, client.GracePeriodSeconds(3600)))
	f.markDeployed(1)
	replay.requireWaiting(conditions.ReasonWaitingForRollout, "a relay is still stopping")

	require.NoError(t, admin.Delete(t.Context(), old, client.GracePeriodSeconds(0)))
	replay.job("again-replay", "")
}

func TestReplayWaitsOnlyForARolloutThatProgresses(t *testing.T) {
	t.Parallel()
	missDeadline := func(f *fixture) {
		d := f.deployment()
		d.Status.ObservedGeneration, d.Status.Replicas, d.Status.UpdatedReplicas = d.Generation, 2, 1
		d.Status.Conditions = []appsv1.DeploymentCondition{{Type: appsv1.DeploymentProgressing, Status: corev1.ConditionFalse}}
		require.NoError(f, admin.Status().Update(f.Context(), d))
	}
	for name, arrange := range map[string]func(*fixture, *corev1.Pod){
		"stuck during an outage": func(f *fixture, _ *corev1.Pod) {
			f.edit("orders", withCompression)
			f.podFrom(f.get(), f.deployment().Spec.Template, brokerProblem(problem.Unreachable))
			f.waitFor(v1beta1.ConditionBrokerReachable, metav1.ConditionFalse, "BrokerUnreachable")
			missDeadline(f)
		},
		"stalled": func(f *fixture, _ *corev1.Pod) {
			f.edit("orders", func(s *v1beta1.OutboxRelaySpec) { s.Provision.Table = &v1beta1.ProvisionTable{} })
			f.endProvision(replayFixture{f}.job("orders-provision", ""), 1, `{"step": "Table", "code": "StatusUnmapped"}`, 0)
			f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonExistingRows)
		},
		"paused": func(f *fixture, _ *corev1.Pod) {
			require.NoError(f, admin.Patch(f.Context(), f.deployment(), client.RawPatch("application/merge-patch+json", []byte(`{"spec": {"paused": true}}`))))
			f.edit("orders", withCompression)
			f.waitFor(v1beta1.ConditionReconciling, metav1.ConditionTrue, conditions.ReasonRolloutPaused)
		},
		"scaling": func(f *fixture, _ *corev1.Pod) {
			f.edit("orders", func(s *v1beta1.OutboxRelaySpec) { s.Scaling.MinReplicas = 3 })
			f.waitForReplicas(3)
		},
		"suspended with a pod on a lost node": func(f *fixture, pod *corev1.Pod) {
			f.edit("orders", func(s *v1beta1.OutboxRelaySpec) { s.Suspend = true })
			require.NoError(f, admin.Delete(f.Context(), pod, client.GracePeriodSeconds(1)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, pod := runningFleet(t)
			arrange(f, pod)
			f.withReplay(executed).job("again-replay", "")
		})
	}
}

func TestOnlyReplaysThatPublishWaitForARollout(t *testing.T) {
	t.Parallel()
	f, _ := runningFleet(t)
	f.edit("orders", withCompression)
	f.withReplay(func(r *v1beta1.OutboxReplay) { r.Name = "count" }).job("count-dry-run", "")
	f.withReplay(executed, func(r *v1beta1.OutboxReplay) { r.Name, r.Spec.Discard = "discard", true }).job("discard-replay", "")
	f.withReplay(executed, func(r *v1beta1.OutboxReplay) {
		r.Name, r.Spec.MarkFailed = "mark", true
		r.Spec.Selection = v1beta1.ReplaySelection{Until: r.Spec.Selection.FailedBefore, Topics: []string{"ordres"}}
	}).job("mark-replay", "")
	f.withReplay(executed, func(r *v1beta1.OutboxReplay) { r.Spec.Republish = true }).
		requireWaiting(conditions.ReasonWaitingForRollout, conditions.ReasonRolloutInProgress)
}
