//go:build verify

//verify:check operator/api_server

package suite

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestSequenceThatDoesNotRiseIsInBothConditions(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Ordering.Mode = v1beta1.OrderingKey })
	f.create(o)
	settings, err := resources.RenderSettings(o)
	require.NoError(t, err)
	pod := f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	for code, text := range map[problem.Code]string{problem.SequenceBehind: "lower sequence numbers", problem.ColumnsMistyped: "NO CYCLE"} {
		f.setReport(o, pod, schemaProblem(code, "sequence"))
		require.Contains(t, f.waitFor(v1beta1.ConditionSchemaValid, metav1.ConditionFalse, string(code)).Message, text)
		require.Contains(t, f.waitFor(v1beta1.ConditionKeyOrderKept, metav1.ConditionFalse, conditions.ReasonSequenceNotRising).Message, "the relays do not publish")
	}
	f.setReport(o, pod, func(r *report.Report) {
		r.Settings, r.Partitions, r.Findings = settings.Hash, 4, []problem.Code{problem.SequenceUnverified}
	})
	require.Contains(t, f.waitFor(v1beta1.ConditionKeyOrderKept, metav1.ConditionUnknown, string(problem.SequenceUnverified)).Message, "grant SELECT")
}

// Only relays with the current settings count, and Ready is not affected.
func TestAddedPartitionsAreAConditionForAnHour(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Ordering.Mode = v1beta1.OrderingKey })
	f.create(o)
	settings, err := resources.RenderSettings(o)
	require.NoError(t, err)
	has := func(partitions int64) func(*report.Report) {
		return func(r *report.Report) { r.Settings, r.Partitions = settings.Hash, partitions }
	}
	first, second := f.pod(o, noProblem), f.pod(o, func(r *report.Report) { r.Settings, r.Partitions = "older", 99 })
	stop := f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionKeyOrderKept, metav1.ConditionUnknown, conditions.ReasonNotReported)
	require.Nil(t, f.get().Status.Topic)

	f.setReport(o, first, has(4))
	c := f.waitFor(v1beta1.ConditionKeyOrderKept, metav1.ConditionTrue, conditions.ReasonPartitionsUnchanged)
	require.Equal(t, `topic "orders.events" has 4 partitions, and none was added within the last hour`, c.Message)

	f.setReport(o, second, has(6))
	c = f.waitFor(v1beta1.ConditionKeyOrderKept, metav1.ConditionFalse, conditions.ReasonPartitionsAdded)
	require.Contains(t, c.Message, `topic "orders.events" has grown from 4 to 6 partitions, so keys may have moved`)
	require.Equal(t, 1, f.countEvents(conditions.ReasonPartitionsAdded))
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	require.Equal(t, status.CurrentStatus, f.kstatus())

	// The condition survives a restart, even if no relay answers.
	stop()
	for _, pod := range []*corev1.Pod{first, second} {
		f.relays.set(pod.Status.PodIP+":8080", f.relays.unreachable)
	}
	f.partitionsAdded(time.Hour - 5*time.Minute)
	f.startOperator()
	f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionFalse, conditions.ReasonNoRelayAnswers)
	f.waitFor(v1beta1.ConditionKeyOrderKept, metav1.ConditionFalse, conditions.ReasonPartitionsAdded)
	f.partitionsAdded(time.Hour + time.Minute)
	c = f.waitFor(v1beta1.ConditionKeyOrderKept, metav1.ConditionTrue, conditions.ReasonPartitionsUnchanged)
	require.Contains(t, c.Message, "has 6 partitions")
	require.EqualValues(t, 4, *f.get().Status.Topic.PartitionsBefore)

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Topic = "another" })
	f.waitFor(v1beta1.ConditionKeyOrderKept, metav1.ConditionUnknown, conditions.ReasonNotReported)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Ordering.Mode = v1beta1.OrderingNone })
	f.wait("no condition without an order", func(o *v1beta1.OutboxRelay) bool {
		return meta.FindStatusCondition(o.Status.Conditions, v1beta1.ConditionKeyOrderKept) == nil
	})
}
