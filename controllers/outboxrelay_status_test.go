package controllers

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
)

func TestOverwrittenStatusIsRestored(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
	o = f.get()
	o.Status = v1alpha1.OutboxRelayStatus{}
	require.NoError(t, admin.Status().Update(t.Context(), o))
	f.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
}

func TestStaleCacheDoesNotRevertStatus(t *testing.T) {
	t.Parallel()
	written := baseStatus()
	relayState := &relayState{status: &written, statusVersion: "1005"}
	stale := &v1alpha1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "998"}}
	require.Equal(t, written, relayState.newestStatus(stale))
	newer := &v1alpha1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "1006"}}
	require.Equal(t, newer.Status, relayState.newestStatus(newer))
}
