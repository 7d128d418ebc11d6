package plugintest

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
)

// Fleet creates a healthy fleet, and deletes it when the test ends. change may be nil, and may edit spec and status.
func Fleet(t testing.TB, namespace, name string, change func(*v1alpha1.OutboxRelay)) *v1alpha1.OutboxRelay {
	t.Helper()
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

// HealthyFleet is what Fleet starts from: two relays, 10 events/s, and 12 waiting events of which the oldest is 2 s old.
func HealthyFleet(namespace, name string) *v1alpha1.OutboxRelay {
	relay := &v1alpha1.OutboxRelay{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
		Spec: v1alpha1.OutboxRelaySpec{
			Table: "public.outbox", Topic: "events",
			Database: v1alpha1.Database{URIFrom: v1alpha1.SecretSource{SecretKeyRef: v1alpha1.KeyReference{Name: "database", Key: "uri"}}},
			Kafka:    v1alpha1.Kafka{BootstrapServers: []string{"kafka.invalid:9092"}},
		},
		Status: v1alpha1.OutboxRelayStatus{
			ObservedGeneration: 1, Replicas: new(int32(2)), ReadyReplicas: new(int32(2)),
			Backlog: &v1alpha1.BacklogStatus{
				OldestEligibleAgeSeconds: new(int64(2)), Eligible: new(int64(12)), Failed: new(int64(0)), CountLimit: new(int64(10_000)),
				PublishedPerMinute: new(int64(600)), SampledAt: new(metav1.Now()),
			},
			Scaling: &v1alpha1.ScalingStatus{DesiredReplicas: new(int32(2))},
		},
	}
	SetCondition(relay, v1alpha1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning, "2 of 2 relays are ready")
	SetCondition(relay, v1alpha1.ConditionAvailable, metav1.ConditionTrue, conditions.ReasonRelaysRunning, "2 of 2 relays are ready")
	SetCondition(relay, v1alpha1.ConditionDatabaseReachable, metav1.ConditionTrue, conditions.ReasonReachable, "the relays can use the database")
	SetCondition(relay, v1alpha1.ConditionBrokerReachable, metav1.ConditionTrue, conditions.ReasonReachable, "the relays can publish")
	SetCondition(relay, v1alpha1.ConditionBacklogKnown, metav1.ConditionTrue, conditions.ReasonSampled, "a relay has sampled the backlog")
	SetCondition(relay, v1alpha1.ConditionBacklogWithinTarget, metav1.ConditionTrue, conditions.ReasonWithinTarget, "the backlog is within its target")
	SetCondition(relay, v1alpha1.ConditionFailedEvents, metav1.ConditionFalse, conditions.ReasonNoFailedEvents, "no row is FAILED")
	return relay
}

// SetCondition changes a fleet in memory.
func SetCondition(relay *v1alpha1.OutboxRelay, condition string, status metav1.ConditionStatus, reason, message string) {
	meta.SetStatusCondition(&relay.Status.Conditions, metav1.Condition{Type: condition, Status: status, Reason: reason, Message: message})
}
