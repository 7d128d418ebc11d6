//go:build verify

//verify:check operator/api_server

package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestReportedLimitsPreventScaleUp(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling, func(o *v1beta1.OutboxRelay) { o.Spec.Backlog.LimitBytes = 1 << 30 })
	f.create(o)
	pod := f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionBacklogOverLimit, metav1.ConditionUnknown, conditions.ReasonNotReported)
	f.setReport(o, pod, func(r *report.Report) {
		backlogAge(90)(r)
		r.Backlog.ActiveKeys, r.Backlog.TableBytes = new(int64(1)), new(int64(1<<30+1))
	})
	got := f.waitForDecision(scaling.KeyParallelism, 1)
	require.Equal(t, "KeyParallelism", got.Status.Scaling.LimitedBy)
	require.EqualValues(t, 1, *got.Status.Scaling.ActiveKeys)
	f.waitFor(v1beta1.ConditionBacklogOverLimit, metav1.ConditionTrue, conditions.ReasonTableTooLarge)
	f.waitFor(v1beta1.ConditionScalingLimited, metav1.ConditionTrue, "KeyParallelism")

	f.setReport(o, pod, func(r *report.Report) { backlogAge(90)(r); r.Backlog.SpareConnections = new(int64(2)) })
	f.waitForDecision(scaling.DatabaseSaturated, 1)
	f.setReport(o, pod, func(r *report.Report) { backlogAge(0)(r); r.Backlog.Blocked = 5 })
	f.waitForDecision(scaling.HeadOfLineBlocked, 1)
	f.setReport(o, pod, brokerProblem(problem.AuthenticationFailed))
	f.waitFor(v1beta1.ConditionScalingActive, metav1.ConditionFalse, string(scaling.CredentialsInvalid))
	f.setReport(o, pod, backlogAge(90))
	f.waitForDesired(2)
}
