//go:build verify

//verify:check operator/api_server

package suite

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/manager"
)

// All fleets can still be scaled.
func TestRefusedVersionHaltsUpgrade(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.rollOut(func(appsv1.Deployment) bool { return true })
	f.refuseDeployments(func(d appsv1.Deployment) bool { return image(d.Spec) == "refused" })
	names := f.createOldFleets(4)
	f.startOperator(func(o *manager.Options) { o.RelayImage, o.Upgrades = "refused", 1 })
	stalled := func() (fleets []string) {
		var list v1beta1.OutboxRelayList
		require.NoError(t, admin.List(t.Context(), &list, client.InNamespace(f.namespace)))
		for _, o := range list.Items {
			if meta.IsStatusConditionTrue(o.Status.Conditions, v1beta1.ConditionStalled) {
				fleets = append(fleets, o.Name)
			}
		}
		return fleets
	}
	require.Eventually(t, func() bool { return len(stalled()) == 1 }, waitTimeout, waitInterval)
	for size, name := range names {
		f.edit(name, func(s *v1beta1.OutboxRelaySpec) {
			s.Scaling.Mode, s.Replicas = v1beta1.ScalingManual, new(int32(size+2))
		})
	}
	for size, name := range names {
		require.Eventually(t, func() bool { return int(*f.deploymentOf(name).Spec.Replicas) == size+2 }, waitTimeout, waitInterval, name)
	}
	require.Len(t, stalled(), 1)
}

func TestTerminatingFleetDoesNotBlockUpgrade(t *testing.T) {
	t.Parallel()
	const lingering = "fleet-01"
	f := newFixture(t)
	var mayStart atomic.Bool
	f.rollOut(func(d appsv1.Deployment) bool { return image(d.Spec) == "old" || mayStart.Load() })
	f.createOldFleets(3)
	f.startOperator(func(o *manager.Options) { o.RelayImage, o.Upgrades = "new", 1 })
	require.Eventually(t, func() bool { return image(f.deploymentOf("fleet-00").Spec) == "new" }, waitTimeout, waitInterval)
	f.edit(lingering, func(s *v1beta1.OutboxRelaySpec) { s.Scaling.MaxReplicas = 9 }) // It has been seen, and waits.
	var o v1beta1.OutboxRelay
	require.NoError(t, admin.Get(t.Context(), types.NamespacedName{Namespace: f.namespace, Name: lingering}, &o))
	o.Finalizers = []string{"example.com/lingers"}
	require.NoError(t, admin.Update(t.Context(), &o))
	require.NoError(t, admin.Delete(t.Context(), &o))
	mayStart.Store(true)
	require.Eventually(t, func() bool { return image(f.deploymentOf("fleet-02").Spec) == "new" }, waitTimeout, waitInterval)
	require.Equal(t, "old", image(f.deploymentOf(lingering).Spec))
	f.Cleanup(func() {
		_ = admin.Patch(context.Background(), &o, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`)))
	})
}
