package suite

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/manager"
	"github.com/relayfleet/relayfleet/controllers/outboxrelay"
)

func TestFleetLimitServesOldestResources(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for _, name := range []string{"a", "b", "c"} {
		f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Name = name }))
	}
	f.startOperator(func(o *manager.Options) { o.Limits.Fleets = 2 })
	stalled := func(name string) string {
		if c := meta.FindStatusCondition(f.named(name).Status.Conditions, v1beta1.ConditionStalled); c != nil {
			return c.Reason
		}
		return ""
	}
	require.Eventually(t, func() bool { return stalled("c") == conditions.ReasonTooManyFleets }, waitTimeout, waitInterval)
	require.Eventually(t, func() bool { return f.named("a").Status.Image != "" && f.named("b").Status.Image != "" }, waitTimeout, waitInterval)
	var d appsv1.Deployment
	err := admin.Get(t.Context(), types.NamespacedName{Namespace: f.namespace, Name: "c-relay"}, &d)
	require.True(t, apierrors.IsNotFound(err), "%v", err)

	require.NoError(t, admin.Delete(t.Context(), f.named("a")))
	limit := int64(0)
	require.Eventually(t, func() bool { // Without a change it is looked at once a minute.
		limit++
		f.edit("c", func(s *v1beta1.OutboxRelaySpec) { s.Backlog.LimitRows = limit })
		return stalled("c") == ""
	}, waitTimeout, waitInterval)
	f.deploymentOf("c")
}

func TestReplicaLimitCapsFleet(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling)
	f.create(o)
	f.pod(o, backlogAge(90))
	f.startOperator(func(o *manager.Options) { o.Limits.Replicas = 3 })
	f.rollOut(everyFleetStarts)
	limited := func(recommended int32) func(*v1beta1.OutboxRelay) bool {
		return func(o *v1beta1.OutboxRelay) bool {
			s := o.Status.Scaling
			return s != nil && *s.DesiredReplicas == 3 && s.LimitedBy == "OperatorLimit" && *s.RecommendedReplicas == recommended
		}
	}
	got := f.wait("as large as allowed", func(o *v1beta1.OutboxRelay) bool {
		return o.Status.Scaling != nil && o.Status.Scaling.LimitedBy == "OperatorLimit"
	})
	require.EqualValues(t, 3, *got.Status.Scaling.DesiredReplicas)
	require.Greater(t, *got.Status.Scaling.RecommendedReplicas, int32(3))
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Scaling.Mode, s.Replicas = v1beta1.ScalingManual, new(int32(50)) })
	f.wait("no larger by hand", limited(50))
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Replicas = new(int32(2)) })
	got = f.waitForDesired(2)
	require.Empty(t, got.Status.Scaling.LimitedBy)
}

func TestNegativeLimitIsRefused(t *testing.T) {
	t.Parallel()
	needAPIServer(t)
	for _, limits := range []outboxrelay.Limits{{Fleets: -1}, {Replicas: -1}} {
		_, err := manager.New(t.Context(), operator, manager.Options{
			PollInterval: backlog.MinInterval, RelayImage: "relayfleet:test", ProbeAddress: "0", MetricsAddress: "0",
			Metrics: prometheus.NewRegistry(), Upgrades: 1, SkipNameValidation: true, Limits: limits,
		})
		require.ErrorContains(t, err, "use 0 for no limit")
	}
}
