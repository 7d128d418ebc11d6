package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestSizeFollowsBacklogAge(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling)
	f.create(o)
	pod := f.pod(o, backlogAge(90))
	f.startOperator()
	f.markDeployed(1)
	got := f.waitForDesired(2)
	require.Equal(t, "scaling from 1 to 2 relays (backlog age 90 s, target 30 s)", got.Status.Scaling.Message)
	require.NotNil(t, got.Status.Scaling.LastScaleTime)
	require.Eventually(t, func() bool { return *f.deployment().Spec.Replicas == 2 }, waitTimeout, waitInterval)

	// The second relay has not started: no third before it has.
	f.waitForPolls(2)
	require.EqualValues(t, 2, *f.get().Status.Scaling.DesiredReplicas)
	f.markDeployed(2)
	f.waitForDesired(4)
	f.markDeployed(4)
	f.waitForDesired(7)
	f.markDeployed(7)
	got = f.wait("limited", func(o *v1beta1.OutboxRelay) bool { return o.Status.Scaling.LimitedBy == "MaxReplicas" })
	require.EqualValues(t, 14, *got.Status.Scaling.RecommendedReplicas)

	f.setReport(o, pod, backlogAge(0))
	f.waitForDesired(6)
	require.Equal(t, o.Generation, f.get().Generation, "the spec is the user's")
	require.Equal(t, 1, f.countEvents("BacklogLow"))
}

func TestABrokerOutageHoldsTheSize(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling)
	f.create(o)
	f.pod(o, func(r *report.Report) { backlogAge(600)(r); brokerProblem(problem.Unreachable)(r) })
	f.startOperator()
	f.markDeployed(1)
	f.wait("held", func(o *v1beta1.OutboxRelay) bool {
		return o.Status.Scaling != nil && o.Status.Scaling.Reason == "BrokerUnavailable"
	})
	f.waitForPolls(3)
	got := f.get()
	require.EqualValues(t, 1, *got.Status.Scaling.DesiredReplicas)
	require.True(t, meta.IsStatusConditionTrue(got.Status.Conditions, v1beta1.ConditionReady), "an outage is not unready")
	f.waitFor(v1beta1.ConditionScalingActive, metav1.ConditionFalse, "BrokerUnavailable")
}

func TestChangedMinReplicasAppliesAtOnce(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox(fastScaling))
	f.startOperator()
	f.waitForDesired(1)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Scaling.MinReplicas = 3 })
	f.waitForDesired(3)
}

func TestRateLimitPreventsScaleUp(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling, func(o *v1beta1.OutboxRelay) { o.Spec.MaxEventsPerSecond = 100 })
	f.create(o)
	pod := f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	f.setReport(o, pod, func(r *report.Report) { backlogAge(90)(r); r.RateLimitedMillis = 50_000 })
	require.Contains(t, f.waitForDecision(scaling.RateLimited, 1).Status.Scaling.Message, "rate limit of 100 events a second")
	f.waitFor(v1beta1.ConditionBacklogWithinTarget, metav1.ConditionFalse, conditions.ReasonRateLimited)
}

func TestAutoModeIgnoresReplicas(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Replicas = new(int32(7)) })
	f.create(o)
	f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	c := f.waitFor(v1beta1.ConditionScalingActive, metav1.ConditionTrue, conditions.ReasonFollowingBacklog)
	require.Contains(t, c.Message, "spec.replicas is ignored in mode Auto")
	f.waitForReplicas(1)
}

func TestManualModeFollowsScaleSubresource(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling, func(o *v1beta1.OutboxRelay) { o.Spec.Scaling.Mode = v1beta1.ScalingManual })
	f.create(o)
	f.pod(o, backlogAge(90))
	f.startOperator()
	f.markDeployed(1)
	f.waitForDecision(scaling.Manual, 1)
	require.Contains(t, f.waitFor(v1beta1.ConditionScalingActive, metav1.ConditionTrue, conditions.ReasonManual).Message, "not set")

	scale, editor := &autoscalingv1.Scale{Spec: autoscalingv1.ScaleSpec{Replicas: 9}}, f.clientWithRole("relayfleet-edit")
	o = f.get()
	require.Eventually(t, func() bool { // The API server takes a moment to learn of a binding.
		return editor.SubResource("scale").Update(t.Context(), o, client.WithSubResourceBody(scale)) == nil
	}, waitTimeout, waitInterval, "as kubectl scale does it")
	f.waitForDecision(scaling.Manual, 9)
	f.waitForReplicas(9) // Over maxReplicas, which is for sizes that the operator decides.
	f.waitFor(v1beta1.ConditionScalingActive, metav1.ConditionTrue, conditions.ReasonManual)
	f.markDeployed(9)
	f.wait("counted", func(o *v1beta1.OutboxRelay) bool {
		return o.Status.ReadyReplicas != nil && *o.Status.ReadyReplicas == 9
	})
	require.NoError(t, admin.SubResource("scale").Get(t.Context(), f.get(), scale))
	require.EqualValues(t, 9, scale.Status.Replicas)
	require.Contains(t, scale.Status.Selector, "app.kubernetes.io/instance=orders")

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Replicas = nil })
	got := f.waitForDecision(scaling.Manual, 9)
	require.Contains(t, got.Status.Scaling.Message, "spec.replicas is not set")
}

// clientWithRole returns a client for a user who has the role in the namespace.
func (f *fixture) clientWithRole(role string) client.Client {
	f.Helper()
	f.create(&rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: role},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: f.namespace + "-user"}},
	})
	config := rest.CopyConfig(adminConfig)
	config.Impersonate.UserName = f.namespace + "-user"
	user, err := client.New(config, client.Options{Scheme: admin.Scheme()})
	require.NoError(f, err)
	return user
}
