package controllers

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
)

func TestASuspendedFleetHasNoRelayAndIsCurrent(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(quick)
	w.create(o)
	w.pod(o, aged(90))
	w.startOperator()
	w.deployed(1)
	w.desired(2)

	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.Suspend = true })
	w.decided(scaling.Suspended, 0)
	w.runs(0)
	w.waitFor(v1alpha1.ConditionReconciling, metav1.ConditionTrue, reasonSuspending)
	require.Equal(t, status.InProgressStatus, w.kstatus())
	w.deployed(0)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonSuspended)
	w.waitFor(v1alpha1.ConditionAvailable, metav1.ConditionTrue, reasonSuspended)
	w.waitFor(v1alpha1.ConditionScalingActive, metav1.ConditionFalse, reasonSuspended)
	w.wait("settled", func(o *v1alpha1.OutboxRelay) bool { return w.conditionOf(o, v1alpha1.ConditionReconciling) == nil })
	require.Equal(t, status.CurrentStatus, w.kstatus())

	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.Suspend = false })
	w.runs(1)
	w.waitFor(v1alpha1.ConditionReconciling, metav1.ConditionTrue, reasonRolloutInProgress)
}

// A restarted operator leaves a suspended fleet suspended.
func TestASuspendedFleetStaysSo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.create(w.outbox(func(o *v1alpha1.OutboxRelay) { o.Spec.Suspend = true }))
	stop := w.startOperator()
	w.decided(scaling.Suspended, 0)
	w.runs(0)
	stop()
	w.startOperator()
	w.deployed(0)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonSuspended)
	w.runs(0)
}

// A limit leaves the relays of before as they are, as all that ends a pass; spec.suspend
// ends them all the same.
func TestASuspendedFleetHasNoRelayWhateverElseIsWrong(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.create(w.outbox(func(o *v1alpha1.OutboxRelay) { o.Name = "a" }))
	w.create(w.outbox())
	stop := w.startOperator()
	w.deployed(1)
	stop()
	w.startOperator(func(o *Options) { o.Limits.Fleets = 1 })
	w.waitFor(v1alpha1.ConditionStalled, metav1.ConditionTrue, reasonTooManyFleets)
	w.runs(1)
	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.Suspend = true })
	w.runs(0)
	w.waitFor(v1alpha1.ConditionStalled, metav1.ConditionTrue, reasonTooManyFleets)
}
