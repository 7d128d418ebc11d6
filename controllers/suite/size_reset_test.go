package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

func TestSizeThatSomethingElseSetsIsResetWithOneEvent(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	f.change(func(spec *v1beta1.OutboxRelaySpec) { spec.Scaling.MinReplicas = 2 })
	f.waitForReplicas(2)
	f.waitForPolls(2)
	for _, size := range []string{"3", "0", "4"} {
		require.NoError(t, admin.Patch(t.Context(), f.deployment(), client.RawPatch(types.MergePatchType, []byte(`{"spec": {"replicas": `+size+`}}`))))
		f.waitForReplicas(2)
	}
	f.waitForPolls(2)
	require.Equal(t, 1, f.countEvents("SizeReset"))
	var events eventsv1.EventList
	require.NoError(t, admin.List(t.Context(), &events, client.InNamespace(f.namespace), client.MatchingFields{"reason": "SizeReset"}))
	require.Regexp(t, "autoscaler.* to 3, and the operator has reset it to 2: .*Manual.*suspend", events.Items[0].Note)
	require.Equal(t, corev1.EventTypeWarning, events.Items[0].Type)
	require.Nil(t, events.Items[0].Series)
}
