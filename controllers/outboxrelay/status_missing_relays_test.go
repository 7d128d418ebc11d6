package outboxrelay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// statusWithOneOfTwoRelays returns the status after a relay has been missing for that long.
func statusWithOneOfTwoRelays(lasted time.Duration, change func(*relayScope)) (*relayScope, v1beta1.OutboxRelayStatus) {
	s := runningScope(func(*report.Report) {})
	s.deployment.Spec.Replicas, s.schedulingObstacle = new(int32(2)), "0/3 nodes are available"
	change(s)
	first := s.status(v1beta1.OutboxRelayStatus{})
	s.now = s.now.Add(lasted)
	s.observation.Responses[0].At = s.now
	return s, s.status(first)
}

func TestMissingRelayIsAWarningAfterFiveMinutes(t *testing.T) {
	t.Parallel()
	unchanged := func(*relayScope) {}
	s, status := statusWithOneOfTwoRelays(299*time.Second, unchanged)
	require.Equal(t, "Publishing RelaysRunning", headlineOf(status))
	require.Equal(t, time.Second, s.recheckAfter)

	s, status = statusWithOneOfTwoRelays(5*time.Minute, unchanged)
	require.Equal(t, "Warning RelaysMissing", headlineOf(status))
	require.Equal(t, "only 1 of 2 relays are ready: 0/3 nodes are available", meta.FindStatusCondition(status.Conditions, "Available").Message)
	require.True(t, meta.IsStatusConditionTrue(status.Conditions, v1beta1.ConditionReady))
	s.state = &relayState{}
	require.Equal(t, "Warning RelaysMissing", headlineOf(s.status(status)), "after a restart of the operator")
	s.deployment.Status.ReadyReplicas = 2
	require.Equal(t, "Publishing RelaysRunning", headlineOf(s.status(status)))

	for cause, change := range map[string]func(*relayScope){
		"rollout":    func(s *relayScope) { s.deployment.Status.Replicas = 2 },
		"suspension": func(s *relayScope) { s.relay.Spec.Suspend, s.deployment.Spec.Replicas = true, new(int32(0)) },
		"outage":     func(s *relayScope) { s.observation.Responses[0].Report.Broker.Code = problem.Unreachable },
	} {
		_, status = statusWithOneOfTwoRelays(time.Hour, change)
		require.Equal(t, "RelaysRunning", meta.FindStatusCondition(status.Conditions, "Available").Reason, cause)
	}
}
