package suite

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
)

func TestPausedRolloutIsNamed(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	f.startOperator()
	f.markDeployed(1)
	setPaused := func(paused bool) {
		require.NoError(t, admin.Patch(t.Context(), f.deployment(), client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"paused":%t}}`, paused))))
	}
	const remedy = "rollout resume deployment/orders-relay"
	setPaused(true)
	f.waitForText(v1beta1.ConditionReady, conditions.ReasonRelaysRunning, remedy)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.BatchSize = 7 })
	f.waitForText(v1beta1.ConditionReconciling, conditions.ReasonRolloutPaused, remedy)
	setPaused(false)
	f.waitFor(v1beta1.ConditionReconciling, metav1.ConditionTrue, conditions.ReasonRolloutInProgress)
}
