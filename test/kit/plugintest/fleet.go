package plugintest

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/namespaces"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// Fleet creates a healthy fleet, and deletes it when the test ends. change may be nil, and may edit
// spec and status.
func Fleet(t testing.TB, namespace, name string, change func(*v1beta1.OutboxRelay)) *v1beta1.OutboxRelay {
	t.Helper()
	Need(t)
	relay := HealthyFleet(namespace, name)
	if change != nil {
		change(relay)
	}
	status := *relay.Status.DeepCopy()
	require.NoError(t, Admin.Create(t.Context(), relay))
	t.Cleanup(func() {
		require.NoError(t, client.IgnoreNotFound(Admin.Delete(context.WithoutCancel(t.Context()), relay.DeepCopy())))
	})
	relay.Status = status
	require.NoError(t, Admin.Status().Update(t.Context(), relay))
	return relay
}

// HealthyFleet is what Fleet starts from: two relays, 10 events/s, and 12 waiting events of which
// the oldest is 2 s old.
func HealthyFleet(namespace, name string) *v1beta1.OutboxRelay {
	relay := &v1beta1.OutboxRelay{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
		Spec: v1beta1.OutboxRelaySpec{
			Table: "public.outbox", Topic: "events", Ordering: v1beta1.Ordering{Mode: v1beta1.OrderingNone},
			Mapping: v1beta1.Mapping{Preset: v1beta1.PresetRelayfleet}, Destination: v1beta1.Destination{Protect: new(false)},
			Database: v1beta1.Database{URIFrom: v1beta1.SecretSource{SecretKeyRef: v1beta1.KeyReference{Name: "database", Key: "uri"}}},
			Kafka:    v1beta1.Kafka{BootstrapServers: []string{"kafka.invalid:9092"}},
		},
		Status: v1beta1.OutboxRelayStatus{
			ObservedGeneration: 1, Replicas: new(int32(2)), ReadyReplicas: new(int32(2)),
			Backlog: &v1beta1.BacklogStatus{
				OldestEligibleAgeSeconds: new(int64(2)), Eligible: new(int64(12)), Failed: new(int64(0)), CountLimit: new(int64(10_000)),
				PublishedPerMinute: new(int64(600)), SampledAt: new(metav1.Now()),
			},
			Scaling: &v1beta1.ScalingStatus{DesiredReplicas: new(int32(2))},
		},
	}
	SetCondition(relay, v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning, "2 of 2 relays are ready")
	SetCondition(relay, v1beta1.ConditionAvailable, metav1.ConditionTrue, conditions.ReasonRelaysRunning, "2 of 2 relays are ready")
	SetCondition(relay, v1beta1.ConditionDatabaseReachable, metav1.ConditionTrue, conditions.ReasonReachable, "the relays can use the database")
	SetCondition(relay, v1beta1.ConditionBrokerReachable, metav1.ConditionTrue, conditions.ReasonReachable, "the relays can publish")
	SetCondition(relay, v1beta1.ConditionBacklogKnown, metav1.ConditionTrue, conditions.ReasonSampled, "a relay has sampled the backlog")
	SetCondition(relay, v1beta1.ConditionBacklogWithinTarget, metav1.ConditionTrue, conditions.ReasonWithinTarget, "the backlog is within its target")
	SetCondition(relay, v1beta1.ConditionFailedEvents, metav1.ConditionFalse, conditions.ReasonNoFailedEvents, "no row is FAILED")
	return relay
}

// SetCondition changes a fleet in memory.
func SetCondition(relay *v1beta1.OutboxRelay, condition string, status metav1.ConditionStatus, reason, message string) {
	meta.SetStatusCondition(&relay.Status.Conditions, metav1.Condition{Type: condition, Status: status, Reason: reason, Message: message})
}

// Deployment creates the Deployment of a fleet, with two replicas. No controller creates its pods.
func Deployment(t testing.TB, relay *v1beta1.OutboxRelay) *appsv1.Deployment {
	t.Helper()
	labels := resources.Selector(relay)
	deployment := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: relay.Namespace, Name: resources.Name(relay), Labels: labels},
		Spec: appsv1.DeploymentSpec{
			Replicas: new(int32(2)), Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: resources.ContainerName, Image: "relayfleet"}}},
			},
		},
	}
	require.NoError(t, Admin.Create(t.Context(), deployment))
	return deployment
}

// AbandonNamespace leaves the Lease of an operator that has stopped an hour ago.
func AbandonNamespace(t testing.TB, namespace string) {
	t.Helper()
	require.NoError(t, Admin.Create(t.Context(), &coordinationv1.Lease{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: namespaces.LeaseName},
		Spec: coordinationv1.LeaseSpec{
			HolderIdentity: new("a removed operator"), LeaseDurationSeconds: new(int32(900)), RenewTime: new(metav1.NewMicroTime(time.Now().Add(-time.Hour))),
		},
	}))
}
