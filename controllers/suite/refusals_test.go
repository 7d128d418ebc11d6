package suite

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
	admissionv1 "k8s.io/api/admission/v1"
	registrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/report"
)

// forbidByQuota allows no object of the resource. It fills the status, as the quota controller
// would.
func (f *fixture) forbidByQuota(name corev1.ResourceName) *corev1.ResourceQuota {
	f.Helper()
	none := corev1.ResourceList{name: {}}
	quota := &corev1.ResourceQuota{
		ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, GenerateName: "team-"}, Spec: corev1.ResourceQuotaSpec{Hard: none},
	}
	f.create(quota)
	quota.Status = corev1.ResourceQuotaStatus{Hard: none, Used: none}
	require.NoError(f, admin.Status().Update(f.Context(), quota))
	return quota
}

func TestQuotaRefusalIsQuoted(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	quotas := []*corev1.ResourceQuota{f.forbidByQuota("count/leases.coordination.k8s.io"), f.forbidByQuota("count/deployments.apps")}
	f.create(f.outbox())
	f.startOperator()
	for _, quota := range quotas {
		f.waitForText(v1beta1.ConditionStalled, conditions.ReasonChildRejected, "exceeded quota: "+quota.Name)
		require.NoError(t, admin.Delete(t.Context(), quota))
	}
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, conditions.ReasonRelaysNotReady)

	// New settings are refused, and the size still follows the spec.
	quota := f.forbidByQuota("configmaps")
	probe := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "probe"}}
	require.Eventually(t, func() bool {
		return apierrors.IsForbidden(admin.Create(t.Context(), probe.DeepCopy(), client.DryRunAll))
	}, waitTimeout, waitInterval)
	f.change(func(s *v1beta1.OutboxRelaySpec) {
		s.Topic, s.Scaling.Mode, s.Replicas = "another", v1beta1.ScalingManual, new(int32(2))
	})
	f.waitForText(v1beta1.ConditionStalled, conditions.ReasonChildRejected, "exceeded quota: "+quota.Name)
	require.EqualValues(t, 2, *f.deployment().Spec.Replicas)
}

func TestRefusedPodsAreQuoted(t *testing.T) {
	t.Parallel()
	const refusal = `pods "orders-x7k2p" is forbidden: exceeded quota: team`
	f := newReplayFixture(t)
	f.create(f.outbox())
	f.startOperator()
	job := f.job("again-dry-run", "")
	f.create(&corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Namespace: f.namespace, Name: "refused"},
		InvolvedObject: corev1.ObjectReference{Kind: "Job", Namespace: f.namespace, Name: job.Name, UID: job.UID},
		Reason:         "FailedCreate", Message: "Error creating: " + refusal,
	})
	for ready, reason := range []string{conditions.ReasonPodsRefused, conditions.ReasonRelaysRunning} {
		f.markDeployed(int32(ready))
		d := f.deployment()
		d.Status.Conditions = []appsv1.DeploymentCondition{{Type: appsv1.DeploymentReplicaFailure, Status: corev1.ConditionTrue, Message: refusal}}
		require.NoError(t, admin.Status().Update(t.Context(), d))
		f.waitForText(v1beta1.ConditionReady, reason, `pods of Deployment "orders-relay": exceeded quota: team`)
	}
	f.markDeployed(0)
	d := f.deployment()
	d.Status.Conditions = []appsv1.DeploymentCondition{{
		Type: appsv1.DeploymentProgressing, Status: corev1.ConditionFalse, Reason: "ReplicaSetCreateError", Message: "exceeded quota: replica sets",
	}}
	require.NoError(t, admin.Status().Update(t.Context(), d))
	f.waitForText(v1beta1.ConditionReady, conditions.ReasonPodsRefused, "exceeded quota: replica sets")
	c := meta.FindStatusCondition(f.waitFor(conditions.ReasonPodsRefused).Status.Conditions, v1beta1.ConditionReady)
	require.Equal(t, `the cluster refuses pods of Job "again-dry-run": exceeded quota: team`, c.Message)
	f.startJob(job, report.Replay{})
	f.waitFor(conditions.ReasonCounting)
}

func TestInvalidChildSetsStalled(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.Pod.Resources.Requests = resourceList("1Gi")
		o.Spec.Pod.Resources.Limits = resourceList("64Mi")
	}))
	f.startOperator()
	c := f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonChildRejected)
	require.Contains(t, c.Message, "spec.template.spec.containers[0].resources.requests")
	require.Equal(t, status.FailedStatus, f.kstatus())
}

// A resource's author cannot read the operator's log.
func TestWebhookRefusalIsQuoted(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.refuseDeployments(func(appsv1.Deployment) bool { return true })
	f.create(f.outbox())
	f.startOperator()
	c := f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonChildRejected)
	require.Equal(t, `the API server refuses the Deployment: admission webhook "images.example.com" denied the request: images come from our registry`, c.Message)
}

// refuseDeployments installs a webhook that denies the matching Deployments.
func (f *fixture) refuseDeployments(refused func(appsv1.Deployment) bool) {
	f.Helper()
	webhook := httptest.NewTLSServer(http.HandlerFunc(func(answer http.ResponseWriter, request *http.Request) {
		var review admissionv1.AdmissionReview
		var d appsv1.Deployment
		if json.NewDecoder(request.Body).Decode(&review) != nil || json.Unmarshal(review.Request.Object.Raw, &d) != nil {
			return
		}
		review.Response = &admissionv1.AdmissionResponse{UID: review.Request.UID, Allowed: !refused(d)}
		if !review.Response.Allowed {
			review.Response.Result = &metav1.Status{Code: http.StatusForbidden, Message: "images come from our registry"}
		}
		_ = json.NewEncoder(answer).Encode(review)
	}))
	f.Cleanup(webhook.Close)
	registration := &registrationv1.ValidatingWebhookConfiguration{
		ObjectMeta: metav1.ObjectMeta{Name: f.namespace},
		Webhooks: []registrationv1.ValidatingWebhook{{
			Name: "images.example.com", AdmissionReviewVersions: []string{"v1"}, SideEffects: new(registrationv1.SideEffectClassNone),
			ClientConfig: registrationv1.WebhookClientConfig{
				URL: &webhook.URL, CABundle: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: webhook.Certificate().Raw}),
			},
			NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: f.namespace}},
			Rules: []registrationv1.RuleWithOperations{{
				Operations: []registrationv1.OperationType{registrationv1.Create, registrationv1.Update},
				Rule:       registrationv1.Rule{APIGroups: []string{"apps"}, APIVersions: []string{"v1"}, Resources: []string{"deployments"}},
			}},
		}},
	}
	f.create(registration)
	f.Cleanup(func() { _ = admin.Delete(context.Background(), registration) })
	probe := f.foreignDeployment("probe")
	probe.Spec.Template.Spec.Containers[0].Image = "refused"
	require.Eventually(f, func() bool { return admin.Create(f.Context(), probe, client.DryRunAll) != nil }, waitTimeout, waitInterval)
}
