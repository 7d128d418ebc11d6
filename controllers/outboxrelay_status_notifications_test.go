package controllers

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Notifications that do not come are a condition, and change nothing else.
func TestNotificationsThatAreNotHeard(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(func(o *v1alpha1.OutboxRelay) {
		o.Spec.WakeUp = v1alpha1.WakeUp{Mode: v1alpha1.WakeUpNotify, Channel: "inserts"}
	})
	w.create(o)
	hears := func(code report.Code) func(*report.Report) { return func(r *report.Report) { r.Notifications = code } }
	first, second := w.pod(o, well), w.pod(o, hears("nonsense"))
	w.startOperator()
	w.deployed(1)
	w.waitFor(v1alpha1.ConditionNotificationsHeard, metav1.ConditionUnknown, reasonNotReported)
	w.says(o, first, hears(report.OK))
	w.waitFor(v1alpha1.ConditionNotificationsHeard, metav1.ConditionTrue, reasonHeard)
	w.says(o, first, hears(report.NotAnnounced))
	c := w.waitFor(v1alpha1.ConditionNotificationsHeard, metav1.ConditionFalse, reasonNotAnnounced)
	require.Contains(t, c.Message, `create the trigger that notifies it, or correct spec.wakeUp.channel`)
	w.says(o, second, hears(report.NotHeard))
	c = w.waitFor(v1alpha1.ConditionNotificationsHeard, metav1.ConditionFalse, reasonNotHeard)
	require.Contains(t, c.Message, `relays do not hear notifications of channel "inserts"`)
	require.Equal(t, 1, w.events(reasonNotHeard))
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.WakeUp = v1alpha1.WakeUp{} })
	w.wait("no condition without listening", func(o *v1alpha1.OutboxRelay) bool {
		return meta.FindStatusCondition(o.Status.Conditions, v1alpha1.ConditionNotificationsHeard) == nil
	})
}
