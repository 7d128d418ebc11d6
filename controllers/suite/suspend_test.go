package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/manager"
	"github.com/relayfleet/relayfleet/controllers/scaling"
)

func TestSuspendScalesToZero(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling)
	f.create(o)
	f.pod(o, backlogAge(90))
	f.startOperator()
	f.markDeployed(1)
	f.waitForDesired(2)

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Suspend = true })
	f.waitForDecision(scaling.Suspended, 0)
	f.waitForReplicas(0)
	f.waitFor(v1beta1.ConditionReconciling, metav1.ConditionTrue, conditions.ReasonSuspending)
	require.Equal(t, status.InProgressStatus, f.kstatus())
	f.markDeployed(0)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonSuspended)
	f.waitFor(v1beta1.ConditionAvailable, metav1.ConditionTrue, conditions.ReasonSuspended)
	f.waitFor(v1beta1.ConditionScalingActive, metav1.ConditionFalse, conditions.ReasonSuspended)
	f.wait("settled", func(o *v1beta1.OutboxRelay) bool { return f.conditionOf(o, v1beta1.ConditionReconciling) == nil })
	require.Equal(t, status.CurrentStatus, f.kstatus())

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Suspend = false })
	f.waitForReplicas(1)
	f.waitFor(v1beta1.ConditionReconciling, metav1.ConditionTrue, conditions.ReasonRolloutInProgress)
}

func TestSuspendSurvivesRestart(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Suspend = true }))
	stop := f.startOperator()
	f.waitForDecision(scaling.Suspended, 0)
	f.waitForReplicas(0)
	stop()
	f.startOperator()
	f.markDeployed(0)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonSuspended)
	f.waitForReplicas(0)
}

func TestSuspendAppliesToStalledFleet(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Name = "a" }))
	f.create(f.outbox())
	stop := f.startOperator()
	f.markDeployed(1)
	stop()
	f.startOperator(func(o *manager.Options) { o.Limits.Fleets = 1 })
	f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonTooManyFleets)
	f.waitForReplicas(1)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Suspend = true })
	f.waitForReplicas(0)
	f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonTooManyFleets)
}
