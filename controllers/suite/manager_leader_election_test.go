package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/manager"
)

// Both managers have only the generated roles.
func TestStandbyManagerTakesOver(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	elect := func(o *manager.Options) {
		o.LeaderElection = true
		o.Pod = types.NamespacedName{Namespace: "relayfleet-system"}
	}
	f.create(f.outbox())
	stop := f.startOperator(elect)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, conditions.ReasonRelaysNotReady)
	holder := func() string {
		var lease coordinationv1.Lease
		key := types.NamespacedName{Namespace: "relayfleet-system", Name: leaderElectionID}
		require.NoError(f, admin.Get(f.Context(), key, &lease))
		if lease.Spec.HolderIdentity == nil {
			return ""
		}
		return *lease.Spec.HolderIdentity
	}
	first := holder()
	require.NotEmpty(t, first)

	f.startOperator(elect)
	stop()
	o := f.change(func(s *v1beta1.OutboxRelaySpec) { s.BatchSize = 7 })
	f.wait("observed by the next", func(got *v1beta1.OutboxRelay) bool { return got.Status.ObservedGeneration == o.Generation })
	require.NotEqual(t, first, holder())
}
