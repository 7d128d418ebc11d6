package suite

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestFleetLogsEachChangeOnceAndNothingAtRest(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.NetworkPolicy.Mode = v1beta1.ModeCreate
		o.Spec.Pod.Env = []v1beta1.EnvironmentVariable{{Name: "TZ", Value: "Private/Value"}}
	})
	f.create(o)
	f.pod(o, noProblem)
	stop := f.startOperator()
	f.markDeployed(1)
	f.requireLoggedOnce("starting the fleet 0 1 WithinBounds", "child created Deployment", "child created ConfigMap",
		"condition changed Ready True RelaysRunning", "condition changed BacklogKnown True Sampled")

	f.change(func(s *v1beta1.OutboxRelaySpec) {
		s.Scaling.MinReplicas, s.NetworkPolicy = 2, v1beta1.NetworkPolicy{}
	})
	f.requireLoggedOnce("scaling the fleet 1 2 WithinBounds", "child changed Deployment", "child deleted NetworkPolicy")
	f.markDeployed(2)
	f.wait("two relays", func(o *v1beta1.OutboxRelay) bool { return *o.Status.ReadyReplicas == 2 })
	f.waitForPolls(1)
	before := f.logged(logKeys...)
	f.waitForPolls(1)
	stop()
	f.startOperator()
	f.waitForPolls(2)
	require.Equal(t, before, f.logged(logKeys...), "neither a poll nor a restart changes anything")

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.BatchSize = 7 })
	f.requireLoggedOnce("rollout started")
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Suspend = true })
	f.requireLoggedOnce("suspending the fleet 2 0 Suspended", "condition changed Ready True Suspended", "rollout started")
	operatorLog.mu.Lock()
	defer operatorLog.mu.Unlock()
	require.NotContains(t, fmt.Sprint(operatorLog.lines), "Private/Value", "the content of a child")
}

func TestReplayLogsEachStepOnce(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t, executed)
	f.create(f.outbox())
	f.startOperator()
	job := f.job("again-replay", "")
	f.waitFor(conditions.ReasonStarting)
	done := report.Replay{Selected: new(int64(3)), Replayed: new(int64(2)), Done: true}
	f.completeJob(job, f.startJob(job, report.Replay{}), done)
	f.requireLoggedOnce("replay step Replayed 3 2", "replay step Starting", "child created Job")
}

func TestOnlyLogLevelDebugReplacesTheRelays(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	f.startOperator()
	f.markDeployed(1)
	before := f.deployment().Spec.Template
	f.edit("orders", func(s *v1beta1.OutboxRelaySpec) { s.LogLevel = v1beta1.LogInfo })
	require.Equal(t, before, f.deployment().Spec.Template)

	f.edit("orders", func(s *v1beta1.OutboxRelaySpec) { s.LogLevel = v1beta1.LogDebug })
	after := f.deployment().Spec.Template
	require.Equal(t, append(before.Spec.Containers[0].Args, "--verbose"), after.Spec.Containers[0].Args)
	require.Equal(t, before.Spec.Volumes, after.Spec.Volumes, "the same settings")
}
