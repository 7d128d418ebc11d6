package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestSchemaRegistryProblemsSetCondition(t *testing.T) {
	t.Parallel()
	const condition = v1beta1.ConditionSchemaRegistryReachable
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.SchemaRegistry = &v1beta1.SchemaRegistry{URL: "http://registry:8081", Versions: map[string]int32{o.Spec.Topic + "-value": 3}}
	})
	f.create(o)
	has := func(code problem.Code) func(*report.Report) {
		return func(r *report.Report) { r.SchemaRegistry = &report.Health{Code: code} }
	}
	pod := f.pod(o, has(problem.OK))
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(condition, metav1.ConditionTrue, conditions.ReasonReachable)

	f.setReport(o, pod, has(problem.Unreachable))
	require.Contains(t, f.waitFor(condition, metav1.ConditionFalse, "RegistryUnreachable").Message, "http://registry:8081 does not answer")
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	require.Equal(t, "Outage", f.get().Status.Summary.State)
	require.Regexp(t, `True +Outage .* RegistryUnreachable `, f.kubectl(nil, "get", "outboxrelays"))

	f.setReport(o, pod, has(problem.SubjectMissing))
	require.Contains(t, f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, "SubjectUnusable").Message, `version 3 of subject "`+o.Spec.Topic+`-value"`)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.SchemaRegistry = nil })
	f.wait("no condition without a registry", func(o *v1beta1.OutboxRelay) bool {
		return meta.FindStatusCondition(o.Status.Conditions, condition) == nil
	})
}

func TestStoredFleetWithEncodedAvroIsAskedForItsPin(t *testing.T) {
	t.Parallel()
	const condition = v1beta1.ConditionSchemaRegistryReachable
	f := newFixture(t)
	f.storeWithoutDefaults(metav1.ManagedFieldsOperationApply, byShard, func(o *v1beta1.OutboxRelay) {
		o.Spec.SchemaRegistry = &v1beta1.SchemaRegistry{URL: "http://registry:8081", AvroInput: "Binary"}
	})
	f.startOperator()
	f.waitForText(v1beta1.ConditionStalled, conditions.ReasonSettingsInvalid, "schemaRegistry.versions: is required with avroInput Binary")
	f.edit("orders", func(s *v1beta1.OutboxRelaySpec) { s.BatchSize = 7 })

	f.edit("orders", func(s *v1beta1.OutboxRelaySpec) { s.SchemaRegistry.Versions = map[string]int32{"other-value": 1} })
	f.pod(f.get(), func(r *report.Report) { r.SchemaRegistry = &report.Health{Code: problem.OK} })
	f.markDeployed(1)
	f.waitFor(condition, metav1.ConditionTrue, conditions.ReasonVersionNotPinned)
	f.wait("the state Warning", func(o *v1beta1.OutboxRelay) bool { return o.Status.Summary.State == "Warning" })
}
