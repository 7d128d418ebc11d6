package outboxrelay

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestConditionNamesTheStepAtWhichAnExportFails(t *testing.T) {
	t.Parallel()
	s := runningScope(func(r *report.Report) {
		r.Collector, r.CollectorDetails = problem.CollectorFailed, []string{problem.DetailHTTPLookup}
	})
	s.relay.Spec.Tracing = &v1beta1.Tracing{Collector: &v1beta1.Collector{URL: "https://collector:4318"}}
	condition := meta.FindStatusCondition(s.status(v1beta1.OutboxRelayStatus{}).Conditions, v1beta1.ConditionSpansExported)
	require.Contains(t, condition.Message, "the DNS lookup of the collector fails")
}
