package remedies

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestServedTableIsNeverAdvisedToSkip(t *testing.T) {
	t.Parallel()
	advice := func(table v1beta1.ProvisionTable, details ...string) string {
		spec := &v1beta1.OutboxRelaySpec{Provision: v1beta1.Provision{Table: &table}}
		return Provision(spec, report.ProvisionFailure{Step: report.StepTable, Code: problem.StatusUnmapped, Details: details}).Message
	}
	skip := v1beta1.ProvisionTable{ExistingRows: "Skip"}
	served := advice(skip, problem.DetailServed, "status")
	require.Equal(t, advice(v1beta1.ProvisionTable{}, problem.DetailServed, "status"), served)
	require.Regexp(t, "if it has never kept a published or skipped row, .*Publish sends", served)
	require.NotContains(t, served, "--existing-rows skip")
	require.Contains(t, advice(skip, "status"), "Skip is not applied a second time")
}

func TestStatusAsksForRetentionBesideExistingRows(t *testing.T) {
	t.Parallel()
	remedy := func(existingRows string, code problem.Code, details ...string) Remedy {
		spec := &v1beta1.OutboxRelaySpec{Provision: v1beta1.Provision{Table: &v1beta1.ProvisionTable{ExistingRows: existingRows}}}
		return Provision(spec, report.ProvisionFailure{Step: report.StepTable, Code: code, Details: details})
	}
	for _, marker := range []string{"status", problem.DetailCandidatePrefix + "processed"} {
		both := remedy("", problem.StatusUnmapped, problem.DetailRetention, marker)
		require.Regexp(t, "existingRows.*must also set spec.retention.policy", both.Message)
		require.NotContains(t, both.Message, "deletes them at once")
	}
	for _, choice := range []string{"Publish", "Skip"} {
		left := remedy(choice, problem.ColumnsMissing, problem.DetailRetention)
		require.Equal(t, "ExistingRows", left.Reason)
		require.Contains(t, left.Message, "set spec.retention.policy")
		require.NotContains(t, left.Message, "existingRows")
	}
	withoutJob := Message(problem.Schema.Row(problem.ColumnsMissing), &v1beta1.OutboxRelaySpec{}, []string{problem.DetailRetention})
	require.Contains(t, withoutJob, "set spec.retention.policy")
}

func TestStatusAsksForRetentionBeforeAMoveToShards(t *testing.T) {
	t.Parallel()
	spec := &v1beta1.OutboxRelaySpec{Provision: v1beta1.Provision{Table: &v1beta1.ProvisionTable{}}}
	details := []string{problem.DetailNewMarkPrefix + "sentAt_sent_at", problem.DetailOldMarkPrefix + "status_phase", problem.DetailRetention}
	remedy := Provision(spec, report.ProvisionFailure{Step: report.StepTable, Code: problem.MarkChanged, Details: details})
	require.Equal(t, "MarkChanged", remedy.Reason)
	require.Regexp(t, `from status "phase" to sentAt "sent_at": .*first set spec.retention.policy`, remedy.Message)
	require.NotContains(t, remedy.Message, "SQL", "none is printed yet")
}

func TestRefusedTopicIsNotBlamedOnReplicasAlone(t *testing.T) {
	t.Parallel()
	message := Provision(&v1beta1.OutboxRelaySpec{Topic: "orders"}, report.ProvisionFailure{Step: report.StepTopic}).Message
	require.Regexp(t, `"orders", and the Job's log has its reason: .*policy.*partitions.*no more replicas than there are brokers`, message)
}
