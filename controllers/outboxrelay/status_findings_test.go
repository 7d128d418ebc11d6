package outboxrelay

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func statusWithFindings(findings ...problem.Code) v1beta1.OutboxRelayStatus {
	s := runningScope(func(r *report.Report) { r.Findings = findings })
	s.observation.CurrentPod = "orders-relay-a"
	return s.status(v1beta1.OutboxRelayStatus{})
}

func TestCriticalFindingsOfTheAlertMakeTheStateWarning(t *testing.T) {
	t.Parallel()
	rules, err := os.ReadFile("../../config/addons/prometheus/alerts.yaml")
	require.NoError(t, err)
	alert := regexp.MustCompile(`(?s)alert: RelayfleetRowsNobodyTakes\n.*?code=~"([\w|]+)"`).FindSubmatch(rules)
	require.NotNil(t, alert)

	var warned []string
	for _, code := range problem.WarningCodes() {
		headline := headlineOf(statusWithFindings(code))
		if headline == "Warning RowsUnclaimable" || headline == "Warning MarkUnconfirmed" {
			warned = append(warned, string(code))
		}
	}
	require.ElementsMatch(t, strings.Split(string(alert[1]), "|"), warned)
}

func TestUnclaimableRowsLeadTheMessageAndChangeNoStatus(t *testing.T) {
	t.Parallel()
	healthy := statusWithFindings()
	for code, want := range map[problem.Code]struct{ beginning, command string }{
		problem.RowsWithoutLease:   {"some claimed rows have no lease", "schema check --config"},
		problem.RowsWithoutDueTime: {"some rows have a zero time such as the year 1", "schema check --config"},
		problem.RowsVanish:         {"rows are deleted before a relay can claim them", "schema check --watch 1m --config"},
	} {
		// Four more severe warnings would fill the usual list.
		status := statusWithFindings(problem.SequenceRunsOut, problem.ForeignKeyCascades, problem.DefaultGrants, problem.Unlogged, code)
		require.Equal(t, "Warning RowsUnclaimable", headlineOf(status))
		message := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionSchemaValid).Message
		require.Regexp(t, "^"+want.beginning+".*"+string(code)+".*Unlogged", message)
		require.Contains(t, resources.FindExecCommand(message), want.command)
		require.Equal(t, code == problem.RowsVanish, strings.Contains(message, "while the application writes"), message)
		require.Len(t, status.Conditions, len(healthy.Conditions))
		for _, c := range healthy.Conditions {
			require.True(t, meta.IsStatusConditionPresentAndEqual(status.Conditions, c.Type, c.Status), c.Type)
		}
	}
}

func TestUnclaimableRowsHideNoOtherReason(t *testing.T) {
	t.Parallel()
	require.Equal(t, "Warning MarkUnconfirmed", headlineOf(statusWithFindings(problem.RowsVanish, problem.MarkChanged)))
	require.Equal(t, "Warning IndexesMissing", headlineOf(statusWithFindings(problem.RowsVanish, problem.IndexMissing)))

	for condition, reason := range map[string]string{
		v1beta1.ConditionTableOwned: conditions.ReasonRivalWaiting, v1beta1.ConditionAvailable: conditions.ReasonRelaysMissing,
	} {
		status := statusWithFindings(problem.RowsVanish)
		meta.SetStatusCondition(&status.Conditions, metav1.Condition{Type: condition, Status: metav1.ConditionTrue, Reason: reason})
		problems := conditions.Problems(&v1beta1.OutboxRelaySpec{}, &status)
		require.Len(t, problems, 2)
		require.Equal(t, []string{reason, "RowsUnclaimable"}, []string{problems[0].Reason, problems[1].Reason})
	}
}
