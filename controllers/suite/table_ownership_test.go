package suite

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// tableOwnedBy reports that another fleet owns the table.
func tableOwnedBy(uid types.UID) func(*report.Report) {
	return func(r *report.Report) {
		r.State = report.Waiting
		r.Table = report.Health{Code: problem.TableOwnedBy, Details: []string{fmt.Sprintf("%08x", settings.Fleet{UID: string(uid)}.Tag())}}
	}
}

func waitingForPreviousRelays(r *report.Report) {
	r.State, r.Table = report.Waiting, report.Health{Code: problem.RelaysOfBefore}
}

func TestSecondFleetKeepsOneStandbyRelay(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	first := f.outbox(func(o *v1beta1.OutboxRelay) { o.Name = "first" })
	f.create(first)
	o := f.outbox(fastScaling, func(o *v1beta1.OutboxRelay) { o.Spec.Scaling.MinReplicas = 3 })
	f.create(o)
	pod := f.pod(o, tableOwnedBy(first.UID))
	f.startOperator()
	f.markDeployed(0)
	c := f.waitFor(v1beta1.ConditionTableOwned, metav1.ConditionFalse, string(problem.TableOwnedBy))
	require.Contains(t, c.Message, `OutboxRelay "first" works on table "public.outbox"`)
	require.Contains(t, c.Message, "delete or suspend one of the two, or correct spec.table")
	f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, string(problem.TableOwnedBy))
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, string(problem.TableOwnedBy))
	f.waitFor(v1beta1.ConditionScalingLimited, metav1.ConditionTrue, string(scaling.LimitTableOwner))
	require.Equal(t, status.FailedStatus, f.kstatus())
	f.waitForDecision(scaling.TableOwnedBy, 1)
	f.waitForReplicas(1)
	require.Equal(t, 1, f.countEvents(string(problem.TableOwnedBy)))

	// A name from another namespace is not disclosed.
	other := newFixture(t)
	foreign := other.outbox()
	other.create(foreign)
	f.setReport(o, pod, tableOwnedBy(foreign.UID))
	f.wait("no name", func(o *v1beta1.OutboxRelay) bool {
		return meta.FindStatusCondition(o.Status.Conditions, v1beta1.ConditionTableOwned).Message ==
			`another fleet (in another namespace or cluster, or run without an operator) works on table "public.outbox", and two fleets cannot share a table: `+
				"delete or suspend one of the two, or correct spec.table; one relay stays on standby and takes over when the other fleet has stopped"
	})

	f.setReport(o, pod, noProblem)
	f.waitFor(v1beta1.ConditionTableOwned, metav1.ConditionTrue, conditions.ReasonOwned)
	f.waitForReplicas(3)
	f.markDeployed(3)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
}

// Relays with a new ordering mode are ready while they wait, so that the rollout continues.
func TestWaitingForPreviousRelaysIsNotAnOutage(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling)
	f.create(o)
	old := f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	d := f.deployment()
	require.Equal(t, "0", d.Spec.Strategy.RollingUpdate.MaxUnavailable.String())

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Ordering.Mode = v1beta1.OrderingKey })
	f.pod(o, waitingForPreviousRelays)
	require.Eventually(t, func() bool { return f.deployment().Generation > d.Generation }, waitTimeout, waitInterval)
	c := f.waitFor(v1beta1.ConditionReconciling, metav1.ConditionTrue, string(problem.RelaysOfBefore))
	require.Contains(t, c.Message, "look for pods on unreachable nodes")
	f.markDeployed(1) // The new one is ready, and the old one is lost with its node.
	require.NoError(t, admin.Delete(t.Context(), old))
	f.waitForPolls(2)
	got := f.get()
	for _, condition := range []string{
		v1beta1.ConditionReady, v1beta1.ConditionAvailable, v1beta1.ConditionDatabaseReachable, v1beta1.ConditionSchemaValid,
		v1beta1.ConditionTableOwned, v1beta1.ConditionBrokerReachable, v1beta1.ConditionBacklogKnown,
	} {
		require.True(t, meta.IsStatusConditionTrue(got.Status.Conditions, condition), condition)
	}
	require.True(t, meta.IsStatusConditionTrue(got.Status.Conditions, v1beta1.ConditionReconciling))
	require.Equal(t, status.InProgressStatus, f.kstatus())
}

func TestOwnershipIsUnknownWithTransactionPooling(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Database.Pooling = v1beta1.PoolingTransaction })
	f.create(o)
	f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	c := f.waitFor(v1beta1.ConditionTableOwned, metav1.ConditionUnknown, conditions.ReasonNotProven)
	require.Contains(t, c.Message, "make sure that no other fleet uses it")
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
}
