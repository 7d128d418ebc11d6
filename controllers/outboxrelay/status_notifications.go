package outboxrelay

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// setNotificationsHeard concerns latency only: without notifications, relays poll the table.
func (s *relayScope) setNotificationsHeard(status *v1alpha1.OutboxRelayStatus) {
	if s.relay.Spec.WakeUp.Mode != v1alpha1.WakeUpNotify {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionNotificationsHeard)
		return
	}
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1alpha1.ConditionNotificationsHeard, value, reason, message)
	}
	answers := map[problem.Code]int{}
	for _, a := range s.observation.Responses {
		answers[a.Report.Notifications]++
	}
	for _, row := range problem.Notifications.Rows() {
		if answers[row.Code] > 0 {
			set(metav1.ConditionFalse, row.Reason, remedies.Message(row, &s.relay.Spec, nil))
			return
		}
	}
	channel := remedies.ChannelName(&s.relay.Spec)
	if answers[problem.OK] > 0 {
		set(metav1.ConditionTrue, conditions.ReasonHeard, "relays receive notifications on "+channel)
	} else {
		set(metav1.ConditionUnknown, conditions.ReasonNotReported, "no relay has reported yet whether it receives notifications on "+channel)
	}
}
