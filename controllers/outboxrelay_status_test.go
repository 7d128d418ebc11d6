package controllers

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
)

func TestAStatusThatSomebodyHasWrittenIsCorrected(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox()
	w.create(o)
	w.pod(o, well)
	w.startOperator()
	w.deployed(1)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
	o = w.get()
	o.Status = v1alpha1.OutboxRelayStatus{}
	require.NoError(t, admin.Status().Update(t.Context(), o))
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
}

// The cache may still show the status of before the last write, which must then
// not be taken for the newest.
func TestAStaleCacheDoesNotTurnBackTheStatus(t *testing.T) {
	t.Parallel()
	written := calm()
	track := &track{status: &written, statusVersion: "1005"}
	stale := &v1alpha1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "998"}}
	require.Equal(t, written, track.newestStatus(stale))
	newer := &v1alpha1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "1006"}}
	require.Equal(t, newer.Status, track.newestStatus(newer))
}
