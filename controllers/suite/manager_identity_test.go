package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/manager"
	"github.com/relayfleet/relayfleet/controllers/namespaces"
)

func TestOutOfClusterManagerLeavesInstalledOneAlone(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	f.startOperator(func(o *manager.Options) { o.Pod.Namespace = installNamespace })
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, conditions.ReasonRelaysNotReady)
	before := f.deployment()
	f.startOperator(func(o *manager.Options) { o.OutOfCluster, o.RelayImage = true, "v2" })
	require.Equal(t, 1, f.countEvents("HeldByAnotherOperator"))
	require.Equal(t, before.Generation, f.deployment().Generation)
}

func TestStandaloneManagerFreesItsNamespaces(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	stop := f.startOperator()
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, conditions.ReasonRelaysNotReady)
	stop()
	var lease coordinationv1.Lease
	require.NoError(t, admin.Get(t.Context(), client.ObjectKey{Namespace: f.namespace, Name: namespaces.LeaseName}, &lease))
	require.Nil(t, lease.Spec.HolderIdentity)
}
