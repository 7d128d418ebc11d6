package outboxrelay

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestFailingNewConnectionsAreAWarning(t *testing.T) {
	t.Parallel()
	var status v1beta1.OutboxRelayStatus
	// The fleet's second relay is healthy.
	messageWith := func(database problem.Code, refusal *report.Health) string {
		status = runningScope(func(r *report.Report) { r.Database.Code, r.NewConnections = database, refusal }, healthy()).status(status)
		return meta.FindStatusCondition(status.Conditions, v1beta1.ConditionDatabaseReachable).Message
	}
	unanswered := &report.Health{Code: problem.Unreachable, Details: []string{problem.DetailTCPUnanswered}}
	require.Regexp(t, "smart shutdown.*TCP connection to the database gets no answer", messageWith(problem.OK, unanswered))
	require.Equal(t, "Warning NewConnectionsFail", headlineOf(status))
	require.True(t, meta.IsStatusConditionTrue(status.Conditions, v1beta1.ConditionReady))

	limit := messageWith(problem.OK, &report.Health{Code: problem.DatabaseFailed, Details: []string{problem.DetailConnectionLimit}})
	require.Contains(t, limit, "max_connections")
	require.NotContains(t, limit, "shutdown")

	messageWith(problem.Unreachable, unanswered)
	require.Equal(t, "Outage DatabaseUnreachable", headlineOf(status))
	messageWith(problem.OK, nil)
	require.Equal(t, "Publishing RelaysRunning", headlineOf(status))
}

func TestCorrectedTopicNoLongerBlocksTheTable(t *testing.T) {
	t.Parallel()
	// The relay still lists the topic, as it does for minutes after the topic's last row has gone.
	statusWith := func(mode string, backlog *report.Backlog) (headline, message string) {
		s := runningScope(func(r *report.Report) {
			r.RefusingTopics = []report.RefusingTopic{{Name: "ordres", Code: problem.TopicMissing}}
			r.Publishing.Code, r.Rates.Published, r.Backlog = problem.OK, 100, backlog
		})
		s.relay.Spec.Ordering.Mode = mode
		status := s.status(v1beta1.OutboxRelayStatus{})
		return headlineOf(status), meta.FindStatusCondition(status.Conditions, v1beta1.ConditionBrokerReachable).Message
	}
	flowing := &report.Backlog{Eligible: 3, OldestEligibleAgeSeconds: 1, OldestUnsentAgeSeconds: 1}
	headline, message := statusWith(v1beta1.OrderingTable, flowing)
	require.NotContains(t, message, "all events wait")
	require.Equal(t, "Publishing RelaysRunning", headline)

	for name, backlog := range map[string]*report.Backlog{
		"blocked events":         {Blocked: 3},
		"only the refused event": {OldestUnsentAgeSeconds: 10},
		"no sample":              nil,
	} {
		_, message = statusWith(v1beta1.OrderingTable, backlog)
		require.Contains(t, message, "all events wait", name)
	}
	_, message = statusWith(v1beta1.OrderingKey, flowing)
	require.Contains(t, message, "ordres")
}
