package suite

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/kit/effort"
)

// The pod with the first mistake stays and keeps reporting, as it does under a real Deployment.
func TestMistakesAreCorrectedOneAfterTheOther(t *testing.T) {
	t.Parallel()
	for name, tc := range effort.Only(map[string]struct {
		first, second problem.Code
		reports       func(*report.Report)
		correct       func(*v1beta1.OutboxRelaySpec)
	}{
		"table, then grant": {
			problem.TableMissing, problem.PermissionDenied, schemaProblem(problem.TableMissing),
			func(s *v1beta1.OutboxRelaySpec) { s.Table = "shop.outbox" },
		},
		"preset, then columns": {
			problem.PresetMismatch, problem.ColumnsMissing, schemaProblem(problem.PresetMismatch),
			func(s *v1beta1.OutboxRelaySpec) { s.Mapping.Preset = v1beta1.PresetQueue },
		},
		"Secret's name, then grant": {
			problem.CredentialsMissing, problem.PermissionDenied, databaseProblem(problem.CredentialsMissing),
			func(s *v1beta1.OutboxRelaySpec) { s.Database.URIFrom.SecretKeyRef.Name = "other" },
		},
		"Secret's key, then table": {
			problem.CredentialsInvalid, problem.TableMissing, databaseProblem(problem.CredentialsInvalid),
			func(s *v1beta1.OutboxRelaySpec) { s.Database.URIFrom.SecretKeyRef.Key = "other" },
		},
		"topic, then grant": {
			problem.TopicMissing, problem.PermissionDenied, brokerProblem(problem.TopicMissing),
			func(s *v1beta1.OutboxRelaySpec) { s.Topic = "other" },
		},
	}, "Secret's key, then table") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			o := f.outbox()
			f.create(o)
			f.startOperator()
			f.markDeployed(0)
			f.podFrom(o, f.deployment().Spec.Template, tc.reports)
			f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, string(tc.first))

			f.edit(o.Name, tc.correct)
			f.requireNoReason(tc.first)
			pod := f.podFrom(o, f.deployment().Spec.Template, schemaProblem(tc.second))
			ready := f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, string(tc.second))
			require.Contains(t, ready.Message, "kubectl exec -n "+f.namespace+" "+pod.Name+" -c relay -- ")
			require.NotContains(t, ready.Message, "some of the relays")
			f.requireNoReason(tc.first)

			f.setReport(o, pod, noProblem)
			f.markDeployed(1)
			f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, "RelaysRunning")
			f.requireNoReason(tc.first)
			require.Equal(t, v1beta1.ConditionReady, f.get().Status.Conditions[0].Type)
		})
	}
}

func TestCorrectionThatWaitsForAJobDropsTheOldProblem(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	f.startOperator()
	f.markDeployed(0)
	f.podFrom(o, f.deployment().Spec.Template, schemaProblem(problem.PresetMismatch))
	f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, "PresetMismatch")

	f.change(func(s *v1beta1.OutboxRelaySpec) {
		s.Mapping.Preset, s.Provision.Table = v1beta1.PresetQueue, &v1beta1.ProvisionTable{}
	})
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, "Provisioning")
	f.requireNoReason(problem.PresetMismatch)
}

func TestNewTopicDoesNotGetThePartitionsOfTheOldOne(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Mapping.Preset = v1beta1.PresetQueue })
	f.create(o)
	settings, err := resources.RenderSettings(o)
	require.NoError(t, err)
	f.startOperator()
	f.markDeployed(1)
	f.podFrom(o, f.deployment().Spec.Template, func(r *report.Report) { r.Settings, r.Partitions = settings.Hash, 3 })
	f.waitForText(v1beta1.ConditionKeyOrderKept, "PartitionsUnchanged", "has 3 partitions")

	// The previous relay keeps running while the new spec waits for its Job.
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Topic, s.Provision.Table = "user", &v1beta1.ProvisionTable{} })
	f.waitFor(v1beta1.ConditionKeyOrderKept, metav1.ConditionUnknown, "NotReported")
	require.Nil(t, f.get().Status.Topic)
}

func (f *fixture) requireNoReason(code problem.Code) {
	f.Helper()
	status := f.get().Status
	require.NotContains(f, fmt.Sprint(status.Conditions, status.Summary.Reason), string(code))
}
