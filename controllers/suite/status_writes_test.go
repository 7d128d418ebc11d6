package suite

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestNothingIsWrittenWhenNothingChanges(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionTrue, conditions.ReasonSampled)
	f.waitForPolls(1)

	versions := func() []string {
		var account corev1.ServiceAccount
		require.NoError(t, admin.Get(t.Context(), types.NamespacedName{Namespace: f.namespace, Name: "orders-relay"}, &account))
		return []string{f.get().ResourceVersion, f.deployment().ResourceVersion, account.ResourceVersion, f.settings()[0].ResourceVersion}
	}
	before := versions()
	f.requests.takeWrites()
	f.waitForPolls(3)
	require.Equal(t, before, versions())
	require.Empty(t, f.requests.takeWrites(), "no-op writes count too")
}

func TestNumbersInTheStatusMoveInSteps(t *testing.T) {
	t.Parallel()
	const stepInterval = 30 * time.Second // As docs/contributing/invariants.md has it.
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	eligible := func(count int64) func(*report.Report) {
		return func(r *report.Report) { r.Backlog.Eligible = count }
	}
	written := func(o *v1beta1.OutboxRelay) int64 { return *o.Status.Backlog.Eligible }
	pod := f.pod(o, eligible(1000))
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionTrue, conditions.ReasonSampled)
	f.waitForPolls(1)

	f.setReport(o, pod, eligible(1900))
	time.Sleep(stepInterval)
	f.waitForPolls(2)
	require.EqualValues(t, 1000, written(f.get()), "less than a factor of two is no step")

	beforeWrite := time.Now()
	f.setReport(o, pod, eligible(2000))
	f.wait("the first step", func(o *v1beta1.OutboxRelay) bool { return written(o) == 2000 })

	f.setReport(o, pod, eligible(4000))
	f.wait("the second step", func(o *v1beta1.OutboxRelay) bool { return written(o) == 4000 })
	require.GreaterOrEqual(t, time.Since(beforeWrite), stepInterval, "steps alone cause at most one write in 30 s")
}
