package controllers

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
)

func TestPausedRolloutIsNamed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.create(w.outbox())
	w.startOperator()
	w.deployed(1)
	setPaused := func(paused bool) {
		require.NoError(t, admin.Patch(t.Context(), w.deployment(), client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"paused":%t}}`, paused))))
	}
	const advice = "rollout resume deployment/orders-relay"
	setPaused(true)
	w.waitForText(v1alpha1.ConditionReady, reasonRelaysRunning, advice)
	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.BatchSize = 7 })
	w.waitForText(v1alpha1.ConditionReconciling, reasonRolloutPaused, advice)
	setPaused(false)
	w.waitFor(v1alpha1.ConditionReconciling, metav1.ConditionTrue, reasonRolloutInProgress)
}
