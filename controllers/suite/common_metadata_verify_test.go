//go:build verify

//verify:check operator/api_server

package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/namespaces"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestCommonMetadataSatisfiesAnAdmissionPolicy(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.requireCostLabel()
	f.create(&coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: namespaces.LeaseName, Labels: map[string]string{costLabel: "0"}}})
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Labels, o.Annotations = map[string]string{costLabel: "0", "example.com/tracked": "yes"}, map[string]string{"example.com/wave": "1"}
		o.Spec.NetworkPolicy.Mode, o.Spec.Provision.Table = v1beta1.ModeCreate, &v1beta1.ProvisionTable{}
	}))
	f.startOperator()
	f.waitForText(v1beta1.ConditionStalled, conditions.ReasonChildRejected, costMessage)

	labels, annotations := map[string]string{costLabel: "1", "example.com/team": "shop"}, map[string]string{"example.com/contact": "shop"}
	f.setCommonMetadata(labels, annotations)
	jobs := f.withReplay()
	provision, dryRun := jobs.job("orders-provision", ""), jobs.job("again-dry-run", "")
	for _, job := range []*batchv1.Job{provision, dryRun} {
		require.Equal(t, labels, examplesOf(job.Spec.Template.Labels))
		require.Equal(t, annotations, examplesOf(job.Spec.Template.Annotations))
		jobs.completeJob(job, jobs.startJob(job, report.Replay{}), report.Replay{Selected: new(int64(0)), Done: true})
	}
	f.waitFor(v1beta1.ConditionProvisioned, metav1.ConditionTrue, conditions.ReasonProvisioned)
	jobs.waitFor(conditions.ReasonDryRun)
	f.edit("orders", func(s *v1beta1.OutboxRelaySpec) { s.BatchSize = 7 })
	const children = 9 // Among them are two Jobs that have ended, and the settings of the previous template.
	f.waitForMetadata(children, labels, annotations)

	labels, annotations = map[string]string{costLabel: "2", "example.com/tier": "1"}, map[string]string{"example.com/note": "a b"}
	f.setCommonMetadata(labels, annotations)
	f.waitForMetadata(children, labels, annotations)
	labels = map[string]string{costLabel: "2"}
	f.setCommonMetadata(labels, nil)
	f.waitForMetadata(children, labels, nil)
	require.Equal(t, provision.UID, jobs.job(provision.Name, "").UID, "labels are no reason to provision again")

	template := f.deployment().Spec.Template
	f.edit("orders", func(s *v1beta1.OutboxRelaySpec) {
		s.Pod.Labels, s.CommonMetadata.Labels = s.CommonMetadata.Labels, map[string]v1beta1.LabelValue{costLabel: "3"}
	})
	require.Equal(t, "3", f.deployment().Labels[costLabel])
	require.Equal(t, template, f.deployment().Spec.Template, "the pods' labels are the same")

	f.setCommonMetadata(nil, nil)
	f.waitForText(v1beta1.ConditionStalled, conditions.ReasonChildRejected, costMessage)
}
