package suite

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// endProvision ends the Job's container, as a kubelet reports it. The Job itself stays active, as
// it does beside a sidecar.
func (f *fixture) endProvision(job *batchv1.Job, exitCode int32, message string, ago time.Duration) {
	f.Helper()
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: f.namespace, GenerateName: job.Name + "-", Labels: job.Spec.Template.Labels,
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(job, batchv1.SchemeGroupVersion.WithKind("Job"))},
		},
		Spec: job.Spec.Template.Spec,
	}
	f.create(pod)
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "provision", State: corev1.ContainerState{
		Terminated: &corev1.ContainerStateTerminated{ExitCode: exitCode, Message: message, FinishedAt: metav1.NewTime(time.Now().Add(-ago))},
	}}}
	require.NoError(f, admin.Status().Update(f.Context(), pod))
}

func TestProvisionRunsBeforeTheRelaysThatNeedIt(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	jobs, asJSON := replayFixture{f}, func(v any) string {
		data, err := json.Marshal(v)
		require.NoError(t, err)
		return string(data)
	}
	o := f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.Mapping.Preset = v1beta1.PresetQueue
		o.Spec.Provision.Table = &v1beta1.ProvisionTable{OwnerURIFrom: &v1beta1.SecretSource{SecretKeyRef: v1beta1.KeyReference{Name: "the-owner", Key: "uri"}}}
	})
	f.create(o)
	f.startOperator()
	job := jobs.job("orders-provision", "")
	jobs.requireRestricted(job)
	require.Contains(t, asJSON(job), "the-owner")
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, "Provisioning")

	f.endProvision(job, 1, `{"step": "Owner", "code": "CredentialsMissing"}`, time.Minute)
	f.waitForText(v1beta1.ConditionProvisioned, "CredentialsMissing", `Secret "the-owner" with key "uri" is missing: create it, or correct spec.provision.table.ownerURIFrom`)
	job = jobs.job(job.Name, job.UID)
	require.Equal(t, status.InProgressStatus, f.kstatus(), "the Secret may be about to be made")
	// The end lies in the future, so that only the change of the spec replaces this Job, however slow
	// the test is.
	f.endProvision(job, 1, `{"step": "Table", "code": "StatusUnmapped"}`, -time.Hour)
	f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, "ExistingRows")
	require.False(t, f.child(&appsv1.Deployment{}))

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Provision.Table.ExistingRows = "Skip" })
	job = jobs.job(job.Name, job.UID)
	require.Contains(t, job.Spec.Template.Spec.Containers[0].Args, "--existing-rows=skip")
	f.endProvision(job, 0, "", 0)
	f.waitFor(v1beta1.ConditionProvisioned, metav1.ConditionTrue, "Provisioned")
	pod := f.pod(o, noProblem)
	f.markDeployed(1)
	first := f.deployment()
	require.NotContains(t, asJSON(first), "the-owner")

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Delivery = v1beta1.DeliveryExactlyOnce })
	job = jobs.job(job.Name, job.UID)
	f.waitForText(v1beta1.ConditionReconciling, "Provisioning", "the previous relays still publish")
	require.Equal(t, first.Spec.Template, f.deployment().Spec.Template)
	f.endProvision(job, 0, "", 0)
	f.waitFor(v1beta1.ConditionProvisioned, metav1.ConditionTrue, "Provisioned")
	require.NotEqual(t, first.Spec.Template, f.deployment().Spec.Template)

	f.setReport(o, pod, func(r *report.Report) { r.Findings = []problem.Code{problem.IndexDifferent} })
	f.waitForText(v1beta1.ConditionProvisioned, "Provisioned", "relayfleet schema apply builds the right one (IndexDifferent)")

	f.setReport(o, pod, schemaProblem(problem.TableMissing, problem.DetailCrashes))
	require.NotContains(t, asJSON(jobs.job(job.Name, job.UID)), "--existing-rows", "a repair must not skip a backlog")
}

func TestResumedFleetWaitsForProvision(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.Mapping.Preset, o.Spec.Suspend, o.Spec.Provision.Table = v1beta1.PresetQueue, true, &v1beta1.ProvisionTable{ExistingRows: "Skip"}
	}))
	f.startOperator()
	f.waitFor(v1beta1.ConditionProvisioned, metav1.ConditionUnknown, "Suspended")
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Suspend = false })
	f.waitFor(v1beta1.ConditionProvisioned, metav1.ConditionFalse, "Provisioning")
	require.Zero(t, *f.deployment().Spec.Replicas, "a relay would publish the rows that are to be skipped")
	f.endProvision(replayFixture{f}.job("orders-provision", ""), 0, "", 0)
	f.waitForReplicas(1)
}

// provisionedFleet starts a fleet whose Job found nothing to create.
func (f *fixture) provisionedFleet() (*v1beta1.OutboxRelay, *batchv1.Job) {
	f.Helper()
	o := f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Provision.Table = &v1beta1.ProvisionTable{} })
	f.create(o)
	f.startOperator()
	job := replayFixture{f}.job("orders-provision", "")
	f.endProvision(job, 0, "", time.Hour)
	f.waitFor(v1beta1.ConditionProvisioned, metav1.ConditionTrue, "Provisioned")
	return o, job
}

func TestRepairThatCreatesTheTableWarnsOfARename(t *testing.T) {
	t.Parallel()
	for name, relaysRecoverFirst := range map[string]bool{"the Job ends first": false, "the relays recover first": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			o, first := f.provisionedFleet()
			pod := f.pod(o, schemaProblem(problem.TableMissing))
			repair := replayFixture{f}.job(first.Name, first.UID)
			f.waitFor(v1beta1.ConditionProvisioned, metav1.ConditionFalse, "Provisioning")
			if relaysRecoverFirst {
				f.setReport(o, pod, noProblem)
				f.waitFor(v1beta1.ConditionProvisioned, metav1.ConditionTrue, "Provisioned")
			}
			f.endProvision(repair, 0, `{"created": {"table": true}}`, 0)
			created := f.event("TableCreated")
			require.Equal(t, corev1.EventTypeWarning, created.Type)
			require.Contains(t, created.Note, "renamed")
		})
	}
}

func TestRefusalOfAServedTableKeepsItsLogAndOffersNoFields(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Provision.Table = &v1beta1.ProvisionTable{} })
	f.create(o)
	f.startOperator()
	job := replayFixture{f}.job("orders-provision", "")
	// Other failures are retried after 10 s.
	f.endProvision(job, 1, `{"step": "Table", "code": "ColumnsMissing", "details": ["served", "recordUnmapped", "topic", "candidate_stream"]}`, 15*time.Second)
	f.waitForText(v1beta1.ConditionProvisioned, "ColumnsMissing", "set topic to the right column")
	require.NoError(t, admin.Get(f.Context(), client.ObjectKeyFromObject(o), o))
	for _, c := range o.Status.Conditions {
		require.NotRegexp(t, "suggest|served", c.Message)
	}
	var kept batchv1.Job
	require.NoError(t, admin.Get(f.Context(), client.ObjectKeyFromObject(job), &kept))
	require.Equal(t, job.UID, kept.UID)
	require.Nil(t, kept.DeletionTimestamp)
}

// These are the steps of conditions.RebuildIndexAction.
func TestProvisionRunsAgainWhenItIsRemovedAndAdded(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o, first := f.provisionedFleet()
	before := f.deployment().Spec.Template
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Provision = v1beta1.Provision{} })
	require.Eventually(t, func() bool {
		err := admin.Get(f.Context(), client.ObjectKeyFromObject(o), o)
		return err == nil && meta.FindStatusCondition(o.Status.Conditions, v1beta1.ConditionProvisioned) == nil
	}, time.Minute, 20*time.Millisecond)
	require.Equal(t, before, f.deployment().Spec.Template, "the relays are not replaced")
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Provision.Table = &v1beta1.ProvisionTable{} })
	replayFixture{f}.job(first.Name, first.UID)
}
