package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestPublishingFollowsTheAudits(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(*v1beta1.OutboxRelay) {})
	f.create(o)
	finds := func(p report.Publishing) func(*report.Report) { return func(r *report.Report) { r.Publishing = p } }
	f.pod(o, noProblem) // A relay of the previous version.
	first, second := f.pod(o, noProblem), f.pod(o, finds(report.Publishing{Code: "nonsense"}))
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionTrue, conditions.ReasonSampled)
	f.waitFor(v1beta1.ConditionPublishing, metav1.ConditionUnknown, conditions.ReasonNotReported)

	f.setReport(o, first, finds(report.Publishing{Code: problem.TableUnusable, Cause: problem.Unreachable, Dependency: "database"}))
	f.waitFor(v1beta1.ConditionPublishing, metav1.ConditionFalse, "DatabaseUnreachable")
	f.setReport(o, second, finds(report.Publishing{Code: problem.OK}))
	f.waitFor(v1beta1.ConditionPublishing, metav1.ConditionTrue, conditions.ReasonProgressing)

	f.setReport(o, first, finds(report.Publishing{Code: problem.RowsNotServed, Cause: "<script>", Dependency: "<script>"}))
	c := f.waitFor(v1beta1.ConditionPublishing, metav1.ConditionFalse, conditions.ReasonCauseUnknown)
	require.Equal(t, "events are due but are not being published, and the cause is unknown: see the relays' logs", c.Message)
	f.setReport(o, second, finds(report.Publishing{Code: problem.RowsNotServed, Cause: problem.Unreachable, Dependency: "broker"}))
	f.waitFor(v1beta1.ConditionPublishing, metav1.ConditionFalse, "BrokerUnreachable")
	f.setReport(o, first, finds(report.Publishing{Code: problem.ShardWithoutOwner, Cause: problem.ShardsLocked}))
	c = f.waitFor(v1beta1.ConditionPublishing, metav1.ConditionFalse, string(problem.ShardWithoutOwner))
	require.Contains(t, c.Message, "ShardsLocked")
	f.setReport(o, second, finds(report.Publishing{Code: problem.RowsHidden, Cause: problem.RowSecurity}))
	f.waitFor(v1beta1.ConditionPublishing, metav1.ConditionFalse, string(problem.RowsHidden))

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Suspend = true })
	f.waitFor(v1beta1.ConditionPublishing, metav1.ConditionUnknown, conditions.ReasonSuspended)
}
