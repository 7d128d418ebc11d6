package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
)

func TestNewFleetBecomesReady(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	o := f.get()
	require.EqualValues(t, -1, o.Status.ObservedGeneration)
	require.Equal(t, status.InProgressStatus, f.kstatus(), "before the first reconcile")

	f.startOperator()
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, conditions.ReasonRelaysNotReady)
	require.Equal(t, status.InProgressStatus, f.kstatus())
	f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionUnknown, conditions.ReasonWaitingForRelays)
	require.EqualValues(t, 1, *f.deployment().Spec.Replicas)
	require.Equal(t, "relayfleet:test", f.get().Status.Image)

	f.pod(o, noProblem)
	f.markDeployed(1)
	o = f.wait("ready, with a backlog", func(o *v1beta1.OutboxRelay) bool {
		return meta.IsStatusConditionTrue(o.Status.Conditions, v1beta1.ConditionReady) &&
			meta.IsStatusConditionTrue(o.Status.Conditions, v1beta1.ConditionBacklogKnown)
	})
	require.Equal(t, status.CurrentStatus, f.kstatus())
	require.EqualValues(t, 1, *o.Status.Backlog.OldestEligibleAgeSeconds)
	require.EqualValues(t, 3, *o.Status.Backlog.Eligible)
	require.EqualValues(t, 1, *o.Status.Scaling.DesiredReplicas)
	require.EqualValues(t, 30, o.Status.Scaling.Effective.TargetBacklogAgeSeconds)
	require.Nil(t, meta.FindStatusCondition(o.Status.Conditions, v1beta1.ConditionReconciling))
	for _, c := range []string{
		v1beta1.ConditionDatabaseReachable, v1beta1.ConditionSchemaValid, v1beta1.ConditionBrokerReachable,
	} {
		require.True(t, meta.IsStatusConditionTrue(o.Status.Conditions, c), c)
	}
}
