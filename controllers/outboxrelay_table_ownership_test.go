package controllers

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// tableOf is what a relay says whose table another fleet has.
func tableOf(uid types.UID) func(*report.Report) {
	return func(r *report.Report) {
		r.State = report.Waiting
		r.Table = report.Health{Code: report.TableOwnedBy, Slots: []string{fmt.Sprintf("%08x", settings.Fleet{UID: string(uid)}.Tag())}}
	}
}

func afterThoseOfBefore(r *report.Report) {
	r.State, r.Table = report.Waiting, report.Health{Code: report.RelaysOfBefore}
}

func TestASecondFleetKeepsOneRelayUntilTheFirstHasGone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	first := w.outbox(func(o *v1alpha1.OutboxRelay) { o.Name = "first" })
	w.create(first)
	o := w.outbox(quick, func(o *v1alpha1.OutboxRelay) { o.Spec.Scaling.MinReplicas = 3 })
	w.create(o)
	pod := w.pod(o, tableOf(first.UID))
	w.startOperator()
	w.deployed(0)
	c := w.waitFor(v1alpha1.ConditionTableOwned, metav1.ConditionFalse, reasonTableOwnedBy)
	require.Contains(t, c.Message, `OutboxRelay "first" works on table "public.outbox"`)
	require.Contains(t, c.Message, "delete or suspend one of the two, or correct spec.table")
	w.waitFor(v1alpha1.ConditionStalled, metav1.ConditionTrue, reasonTableOwnedBy)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionFalse, reasonTableOwnedBy)
	w.waitFor(v1alpha1.ConditionScalingLimited, metav1.ConditionTrue, string(scaling.LimitTableOwner))
	require.Equal(t, status.FailedStatus, w.kstatus())
	w.decided(scaling.TableOwnedBy, 1)
	w.runs(1)
	require.Equal(t, 1, w.events(reasonTableOwnedBy))

	// Nobody learns a name of another namespace.
	other := newWorld(t)
	foreign := other.outbox()
	other.create(foreign)
	w.says(o, pod, tableOf(foreign.UID))
	w.wait("no name", func(o *v1alpha1.OutboxRelay) bool {
		return meta.FindStatusCondition(o.Status.Conditions, v1alpha1.ConditionTableOwned).Message ==
			`another fleet, of another namespace or cluster or without an operator, works on table "public.outbox", and a table is for one fleet: `+
				"delete or suspend one of the two, or correct spec.table; one relay waits here and takes over when the other fleet has gone"
	})

	w.says(o, pod, well)
	w.waitFor(v1alpha1.ConditionTableOwned, metav1.ConditionTrue, reasonOwned)
	w.runs(3)
	w.deployed(3)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
}

// Relays of another order wait for those of before and are ready: the roll-out goes on,
// and nothing of it looks like an outage.
func TestRelaysThatWaitForThoseOfBeforeAreNoOutage(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(quick)
	w.create(o)
	old := w.pod(o, well)
	w.startOperator()
	w.deployed(1)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
	d := w.deployment()
	require.Equal(t, "0", d.Spec.Strategy.RollingUpdate.MaxUnavailable.String())

	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.Ordering.Mode = v1alpha1.OrderingKey })
	w.pod(o, afterThoseOfBefore)
	require.Eventually(t, func() bool { return w.deployment().Generation > d.Generation }, patience, pause)
	c := w.waitFor(v1alpha1.ConditionReconciling, metav1.ConditionTrue, reasonRelaysOfBefore)
	require.Contains(t, c.Message, "look for pods on nodes that are lost")
	w.deployed(1) // The new one is ready, and the old one is lost with its node.
	require.NoError(t, admin.Delete(t.Context(), old))
	w.passes(2)
	got := w.get()
	for _, condition := range []string{
		v1alpha1.ConditionReady, v1alpha1.ConditionAvailable, v1alpha1.ConditionDatabaseReachable, v1alpha1.ConditionSchemaValid,
		v1alpha1.ConditionTableOwned, v1alpha1.ConditionBrokerReachable, v1alpha1.ConditionBacklogKnown,
	} {
		require.True(t, meta.IsStatusConditionTrue(got.Status.Conditions, condition), condition)
	}
	require.True(t, meta.IsStatusConditionTrue(got.Status.Conditions, v1alpha1.ConditionReconciling))
	require.Equal(t, status.InProgressStatus, w.kstatus())
}

func TestWhereOneFleetPerTableCannotBeProven(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(func(o *v1alpha1.OutboxRelay) { o.Spec.Database.Pooling = v1alpha1.PoolingTransaction })
	w.create(o)
	w.pod(o, well)
	w.startOperator()
	w.deployed(1)
	c := w.waitFor(v1alpha1.ConditionTableOwned, metav1.ConditionUnknown, reasonNotProven)
	require.Contains(t, c.Message, "make sure yourself")
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
}

// One relay waits for the table of another fleet, also while it restarts or its database
// is away: its minimum of three would come and go.
func TestARelayThatWaitsForATableStaysAlone(t *testing.T) {
	t.Parallel()
	o := (&world{}).outbox()
	three := scaling.Decision{Desired: 3, Recommended: 3, Reason: scaling.WithinBounds}
	says := func(code report.Code) report.Report {
		return reporting(func(r *report.Report) { r.Table.Code = code })
	}
	require.EqualValues(t, 3, seen(o).awaitTable(three).Desired, "a new fleet")
	d := seen(o, says(report.TableOwnedBy)).awaitTable(three)
	require.EqualValues(t, 1, d.Desired)
	o.Status.Scaling = &v1alpha1.ScalingStatus{LimitedBy: string(d.LimitedBy)}
	require.EqualValues(t, 1, seen(o).awaitTable(three).Desired, "no answer")
	require.EqualValues(t, 1, seen(o, says(report.Unchecked)).awaitTable(three).Desired)
	require.EqualValues(t, 1, seen(o, says(report.Unreachable)).awaitTable(three).Desired)
	require.EqualValues(t, 3, seen(o, says(report.OK)).awaitTable(three).Desired, "the other fleet has gone")
}
