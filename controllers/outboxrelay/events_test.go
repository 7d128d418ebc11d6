package outboxrelay

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

func onlyEventBetween(t *testing.T, before, after v1beta1.OutboxRelayStatus) string {
	t.Helper()
	recorder := events.NewFakeRecorder(10)
	(&reconciler{events: recorder}).recordEvents(outbox(), before, after)
	require.Len(t, recorder.Events, 1)
	return <-recorder.Events
}

func TestPlannedDrainIsNoWarning(t *testing.T) {
	t.Parallel()
	behind := func(reason string) v1beta1.OutboxRelayStatus {
		return v1beta1.OutboxRelayStatus{Conditions: []metav1.Condition{
			{Type: v1beta1.ConditionBacklogWithinTarget, Status: metav1.ConditionFalse, Reason: reason},
		}}
	}
	require.Contains(t, onlyEventBetween(t, behind("BacklogOverTarget"), behind("CatchingUp")), "Normal CatchingUp")
	require.Contains(t, onlyEventBetween(t, behind("CatchingUp"), behind("BacklogOverTarget")), "Warning BacklogOverTarget")
}

func TestScaleEventStatesTheStep(t *testing.T) {
	t.Parallel()
	before := v1beta1.OutboxRelayStatus{Scaling: &v1beta1.ScalingStatus{DesiredReplicas: new(int32(3))}}
	for _, tc := range []struct {
		to                    int32
		reason, message, want string
	}{
		{2, "BacklogLow", "scaling from 3 to 2 relays (figures)", "BacklogLow scaling from 3 to 2 relays (figures)"},
		{4, "Manual", "spec.replicas is 9", "Manual scaling from 3 to 4 relays; spec.replicas is 9"},
		{0, "Suspended", "spec.suspend is true", "Suspended scaling from 3 to 0 relays; spec.suspend is true"},
		{1, "TableOwnedBy", "on standby", "TableOwnedBy scaling from 3 to 1 relay; on standby"},
		{2, "Cooldown", "the size stays 2", "BacklogLow scaling from 3 to 2 relays"}, // The first status write has failed.
	} {
		after := v1beta1.OutboxRelayStatus{Scaling: &v1beta1.ScalingStatus{
			DesiredReplicas: &tc.to, Reason: tc.reason, Message: tc.message,
			Recent: []v1beta1.ScaleChange{{From: 3, To: 2, Reason: "BacklogLow"}},
		}}
		require.Equal(t, "Normal "+tc.want, onlyEventBetween(t, before, after))
	}
}
