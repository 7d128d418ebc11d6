package remedies_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestNotPublishingNamesTheSessionsOfAReport(t *testing.T) {
	t.Parallel()
	describe := func(p report.Publishing, details ...string) (reason, message string) {
		p.Details = backlog.ClampDetails(details)
		return remedies.NotPublishing(&v1beta1.OutboxRelaySpec{}, p)
	}
	locked, longest := report.Publishing{Code: problem.RowsNotServed, Cause: problem.ShardsLocked}, strings.Repeat("r", 37)
	reason, message := describe(locked, problem.DetailJournal,
		problem.SessionDetail(11, "admin"), problem.SessionDetail(12, "not plain"), problem.PreparedDetail(4_000_000_000, longest), "pid_13_run_this")
	require.Equal(t, "RowsNotServed", reason)
	require.Contains(t, message, "relayfleet_journal is locked by pid 11 (role admin) and pid 12 and prepared transaction 4000000000 (role "+longest+") (ShardsLocked)")

	_, message = describe(locked, problem.DetailJournal, problem.SessionDetail(11, longest+longest))
	require.Contains(t, message, "by pid 11 (ShardsLocked)")

	reason, message = describe(report.Publishing{Code: problem.TableUnusable, Cause: problem.StandbyMissing, Dependency: "database"}, problem.SessionDetail(11, ""))
	require.Equal(t, "StandbyMissing", reason)
	require.Contains(t, message, "commits of pid 11 wait for a synchronous standby")
}
