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

func TestRefusedTopicIsNotBlamedOnReplicasAlone(t *testing.T) {
	t.Parallel()
	message := Provision(&v1beta1.OutboxRelaySpec{Topic: "orders"}, report.ProvisionFailure{Step: report.StepTopic}).Message
	require.Regexp(t, `"orders", and the Job's log has its reason: .*policy.*partitions.*no more replicas than there are brokers`, message)
}
