package suite

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func byShard(o *v1beta1.OutboxRelay) { o.Spec.Mapping.Preset = v1beta1.PresetQueue }

func allShardsBehind(r *report.Report) {
	r.Backlog.OldestEligibleAgeSeconds, r.Backlog.ActiveKeys = 90, new(int64(settings.Shards))
}

func TestFleetHasNoMoreRelaysThanShards(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling, byShard)
	o.Spec.Scaling.MinReplicas, o.Spec.Scaling.MaxReplicas = 20, 100
	f.create(o)
	pod := f.pod(o, allShardsBehind)
	f.startOperator()
	requireLimited := func(recommended int32) {
		got := f.wait("a recommendation", func(o *v1beta1.OutboxRelay) bool {
			return o.Status.Scaling != nil && assert.ObjectsAreEqual(&recommended, o.Status.Scaling.RecommendedReplicas)
		})
		require.EqualValues(t, settings.Shards, *got.Status.Scaling.DesiredReplicas)
		require.Contains(t, got.Status.Scaling.Message, "the table has 32 shards")
		f.waitFor(v1beta1.ConditionScalingLimited, metav1.ConditionTrue, "Shards")
		f.waitForReplicas(settings.Shards)
	}
	f.rollOut(everyFleetStarts)
	requireLimited(64)

	f.setReport(o, pod, noProblem)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Scaling.MinReplicas = 45 })
	requireLimited(45)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Scaling.Mode, s.Replicas = v1beta1.ScalingManual, new(int32(50)) })
	requireLimited(50)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Replicas = new(int32(settings.Shards)) })
	f.waitFor(v1beta1.ConditionScalingLimited, metav1.ConditionFalse, conditions.ReasonWithinLimits)

	f.change(func(s *v1beta1.OutboxRelaySpec) {
		s.Mapping.Preset, s.Ordering.Mode, s.Replicas = v1beta1.PresetRelayfleet, v1beta1.OrderingNone, new(int32(50))
	})
	f.waitForDesired(50)
}

func TestSaturatedDatabaseHoldsShardFleet(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling, byShard)
	f.create(o)
	pod := f.pod(o, func(r *report.Report) { allShardsBehind(r); r.Rates.Overloads = 1 })
	f.startOperator()
	f.markDeployed(1)
	f.waitForDecision(scaling.DatabaseSaturated, 1)
	f.setReport(o, pod, allShardsBehind)
	f.waitForDesired(2)
}

func TestStatusOfShardFleet(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.Mapping = v1beta1.Mapping{Preset: v1beta1.PresetLab, Columns: v1beta1.Columns{Status: new("")}}
	})
	f.create(o)
	require.True(t, resources.RecordsFailed(o), "replays work, although Lab has no FAILED status")
	hash := must(resources.RenderSettings(o)).Hash
	pod := f.pod(o, func(r *report.Report) { r.Settings, r.Partitions, r.Backlog.Failed = hash, 4, 1 })
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionKeyOrderKept, metav1.ConditionTrue, conditions.ReasonPartitionsUnchanged)
	f.waitFor(v1beta1.ConditionFailedEvents, metav1.ConditionTrue, conditions.ReasonEventsFailed)
	b := f.get().Status.Backlog
	require.EqualValues(t, 3, *b.Eligible)
	require.Equal(t, []*int64{nil, nil, nil}, []*int64{b.InFlight, b.ExpiredLeases, b.ReclaimedPerMinute})

	f.setReport(o, pod, func(r *report.Report) {
		r.Settings, r.State, r.Refused = hash, report.Refusing, []string{"mapping.columns.status"}
	})
	f.waitForText(v1beta1.ConditionStalled, conditions.ReasonImageTooOld, "too old for mapping.columns.status")

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Ordering.Mode = v1beta1.OrderingNone })
	f.wait("no condition without ordering", func(o *v1beta1.OutboxRelay) bool {
		return f.conditionOf(o, v1beta1.ConditionKeyOrderKept) == nil
	})
}
