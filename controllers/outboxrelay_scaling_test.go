package controllers

import (
	"testing"

	"github.com/stretchr/testify/require"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestTheSizeFollowsTheAge(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(quick)
	w.create(o)
	pod := w.pod(o, aged(90))
	w.startOperator()
	w.deployed(1)
	got := w.desired(2)
	require.Equal(t, "oldest eligible row 90 s, target 30 s: from 1 to 2 relays", got.Status.Scaling.Message)
	require.NotNil(t, got.Status.Scaling.LastScaleTime)
	require.Eventually(t, func() bool { return *w.deployment().Spec.Replicas == 2 }, patience, pause)

	// The second relay has not started: no third before it has.
	w.passes(2)
	require.EqualValues(t, 2, *w.get().Status.Scaling.DesiredReplicas)
	w.deployed(2)
	w.desired(4)
	w.deployed(4)
	w.desired(7)
	w.deployed(7)
	got = w.wait("limited", func(o *v1alpha1.OutboxRelay) bool { return o.Status.Scaling.LimitedBy == "MaxReplicas" })
	require.EqualValues(t, 14, *got.Status.Scaling.RecommendedReplicas)

	w.says(o, pod, aged(0))
	w.desired(6)
	require.Equal(t, o.Generation, w.get().Generation, "the spec is the user's")
	require.Equal(t, 1, w.events("BacklogLow"))
}

func TestABrokerOutageHoldsTheSize(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(quick)
	w.create(o)
	w.pod(o, func(r *report.Report) { aged(600)(r); broker(report.Unreachable)(r) })
	w.startOperator()
	w.deployed(1)
	w.wait("held", func(o *v1alpha1.OutboxRelay) bool {
		return o.Status.Scaling != nil && o.Status.Scaling.Reason == "BrokerUnavailable"
	})
	w.passes(3)
	got := w.get()
	require.EqualValues(t, 1, *got.Status.Scaling.DesiredReplicas)
	require.True(t, meta.IsStatusConditionTrue(got.Status.Conditions, v1alpha1.ConditionReady), "an outage is not unready")
}

func TestAChangedBoundCountsAtOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.create(w.outbox(quick))
	w.startOperator()
	w.desired(1)
	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.Scaling.MinReplicas = 3 })
	w.desired(3)
}

// What relays see of keys, table and connections is in the status and in the decision.
func TestWhatLimitsAFleet(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(quick, func(o *v1alpha1.OutboxRelay) { o.Spec.Backlog.LimitBytes = 1 << 30 })
	w.create(o)
	pod := w.pod(o, well)
	w.startOperator()
	w.deployed(1)
	w.waitFor(v1alpha1.ConditionBacklogOverLimit, metav1.ConditionUnknown, reasonNotReported)
	w.says(o, pod, func(r *report.Report) {
		aged(90)(r)
		r.Backlog.ActiveKeys, r.Backlog.TableBytes = new(int64(1)), new(int64(1<<30+1))
	})
	got := w.decided(scaling.KeyParallelism, 1)
	require.Equal(t, "KeyParallelism", got.Status.Scaling.LimitedBy)
	require.EqualValues(t, 1, *got.Status.Scaling.ActiveKeys)
	w.waitFor(v1alpha1.ConditionBacklogOverLimit, metav1.ConditionTrue, reasonTableTooLarge)
	w.waitFor(v1alpha1.ConditionScalingLimited, metav1.ConditionTrue, "KeyParallelism")

	w.says(o, pod, func(r *report.Report) { aged(90)(r); r.Backlog.SpareConnections = new(int64(2)) })
	w.decided(scaling.DatabaseSaturated, 1)
	w.says(o, pod, func(r *report.Report) { aged(0)(r); r.Backlog.HeldBack = 5 })
	w.decided(scaling.HeadOfLineBlocked, 1)
	w.says(o, pod, broker(report.AuthenticationFailed))
	w.waitFor(v1alpha1.ConditionScalingActive, metav1.ConditionFalse, string(scaling.CredentialsInvalid))
	w.says(o, pod, aged(90))
	w.desired(2)
}

func TestScalingIsNotActiveInAnOutage(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(quick)
	w.create(o)
	pod := w.pod(o, broker(report.Unreachable))
	w.startOperator()
	w.deployed(1)
	w.waitFor(v1alpha1.ConditionScalingActive, metav1.ConditionFalse, string(scaling.BrokerUnavailable))
	w.relays.set(pod.Status.PodIP+":8080", w.relays.nobody)
	w.waitFor(v1alpha1.ConditionScalingActive, metav1.ConditionUnknown, string(scaling.SampleUnavailable))
	w.waitFor(v1alpha1.ConditionFailedEvents, metav1.ConditionUnknown, reasonNotReported)
}

func TestASizeInModeAutoIsNotedAndIgnored(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(func(o *v1alpha1.OutboxRelay) { o.Spec.Replicas = new(int32(7)) })
	w.create(o)
	w.pod(o, well)
	w.startOperator()
	w.deployed(1)
	c := w.waitFor(v1alpha1.ConditionScalingActive, metav1.ConditionTrue, reasonFollowingBacklog)
	require.Contains(t, c.Message, "spec.replicas means nothing in mode Auto")
	w.runs(1)
}

func TestInModeManualTheScaleSubresourceIsTheSize(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(quick, func(o *v1alpha1.OutboxRelay) { o.Spec.Scaling.Mode = v1alpha1.ScalingManual })
	w.create(o)
	w.pod(o, aged(90))
	w.startOperator()
	w.deployed(1)
	w.decided(scaling.Manual, 1)
	require.Contains(t, w.waitFor(v1alpha1.ConditionScalingActive, metav1.ConditionTrue, reasonManual).Message, "not set")

	scale, editor := &autoscalingv1.Scale{Spec: autoscalingv1.ScaleSpec{Replicas: 9}}, w.as("relayfleet-edit")
	o = w.get()
	require.Eventually(t, func() bool { // The API server takes a moment to learn of a binding.
		return editor.SubResource("scale").Update(t.Context(), o, client.WithSubResourceBody(scale)) == nil
	}, patience, pause, "as kubectl scale does it")
	w.decided(scaling.Manual, 9)
	w.runs(9) // Over maxReplicas, which is for sizes that the operator decides.
	w.waitFor(v1alpha1.ConditionScalingActive, metav1.ConditionTrue, reasonManual)
	w.deployed(9)
	w.wait("counted", func(o *v1alpha1.OutboxRelay) bool {
		return o.Status.ReadyReplicas != nil && *o.Status.ReadyReplicas == 9
	})
	require.NoError(t, admin.SubResource("scale").Get(t.Context(), w.get(), scale))
	require.EqualValues(t, 9, scale.Status.Replicas)
	require.Contains(t, scale.Status.Selector, "app.kubernetes.io/instance=orders")

	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.Replicas = nil })
	got := w.decided(scaling.Manual, 9)
	require.Contains(t, got.Status.Scaling.Message, "without spec.replicas: the size stays 9", "what is not said stays")
}

// as is a user who has one of the roles for people in the namespace.
func (w *world) as(role string) client.Client {
	w.Helper()
	w.create(&rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Namespace: w.namespace, Name: role},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: w.namespace + "-user"}},
	})
	config := rest.CopyConfig(adminConfig)
	config.Impersonate.UserName = w.namespace + "-user"
	user, err := client.New(config, client.Options{Scheme: admin.Scheme()})
	require.NoError(w, err)
	return user
}
