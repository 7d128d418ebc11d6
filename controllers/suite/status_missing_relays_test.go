package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

func TestRefusedRelayIsAWarningAtOnce(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Scaling.MinReplicas = 2 })
	f.create(o)
	f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionAvailable, metav1.ConditionTrue, "RelaysRunning")
	d := f.deployment()
	d.Status.Conditions = []appsv1.DeploymentCondition{{Type: appsv1.DeploymentReplicaFailure, Status: corev1.ConditionTrue, Message: "exceeded quota: full"}}
	require.NoError(t, admin.Status().Update(t.Context(), d))

	c := f.waitFor(v1beta1.ConditionAvailable, metav1.ConditionTrue, "RelaysMissing")
	require.Regexp(t, "only 1 of 2 relays are ready: .* exceeded quota: full", c.Message)
	f.waitForPolls(3)
	require.Equal(t, "Warning", f.get().Status.Summary.State)
	require.Equal(t, status.CurrentStatus, f.kstatus())
	require.Equal(t, 1, f.countEvents("RelaysMissing"))
}
