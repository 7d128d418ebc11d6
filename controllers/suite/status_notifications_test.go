package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestMissingNotificationsSetCondition(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.WakeUp = v1beta1.WakeUp{Mode: v1beta1.WakeUpNotify, Channel: "inserts"}
	})
	f.create(o)
	hears := func(code problem.Code) func(*report.Report) { return func(r *report.Report) { r.Notifications = code } }
	first, second := f.pod(o, noProblem), f.pod(o, hears("nonsense"))
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionNotificationsHeard, metav1.ConditionUnknown, conditions.ReasonNotReported)
	f.setReport(o, first, hears(problem.OK))
	f.waitFor(v1beta1.ConditionNotificationsHeard, metav1.ConditionTrue, conditions.ReasonHeard)
	f.setReport(o, first, hears(problem.NotAnnounced))
	c := f.waitFor(v1beta1.ConditionNotificationsHeard, metav1.ConditionFalse, string(problem.NotAnnounced))
	require.Contains(t, c.Message, `create the trigger that notifies it, or correct spec.wakeUp.channel`)
	f.setReport(o, second, hears(problem.NotHeard))
	c = f.waitFor(v1beta1.ConditionNotificationsHeard, metav1.ConditionFalse, string(problem.NotHeard))
	require.Contains(t, c.Message, `relays do not receive notifications on channel "inserts"`)
	require.Equal(t, 1, f.countEvents(string(problem.NotHeard)))
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.WakeUp = v1beta1.WakeUp{} })
	f.wait("no condition without listening", func(o *v1beta1.OutboxRelay) bool {
		return meta.FindStatusCondition(o.Status.Conditions, v1beta1.ConditionNotificationsHeard) == nil
	})
}
