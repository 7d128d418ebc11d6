package controllers

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
	admissionv1 "k8s.io/api/admission/v1"
	registrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

// forbidByQuota allows no object of the resource. It fills the status, as the quota controller would.
func (w *world) forbidByQuota(name corev1.ResourceName) *corev1.ResourceQuota {
	w.Helper()
	none := corev1.ResourceList{name: {}}
	quota := &corev1.ResourceQuota{
		ObjectMeta: metav1.ObjectMeta{Namespace: w.namespace, GenerateName: "team-"}, Spec: corev1.ResourceQuotaSpec{Hard: none},
	}
	w.create(quota)
	quota.Status = corev1.ResourceQuotaStatus{Hard: none, Used: none}
	require.NoError(w, admin.Status().Update(w.Context(), quota))
	return quota
}

func TestQuotaRefusalIsQuoted(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	quotas := []*corev1.ResourceQuota{w.forbidByQuota("count/leases.coordination.k8s.io"), w.forbidByQuota("count/deployments.apps")}
	w.create(w.outbox())
	w.startOperator()
	for _, quota := range quotas {
		w.waitForText(v1alpha1.ConditionStalled, reasonChildRejected, "exceeded quota: "+quota.Name)
		require.NoError(t, admin.Delete(t.Context(), quota))
	}
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionFalse, reasonRelaysNotReady)

	// New settings are refused, and the size still follows the spec.
	quota := w.forbidByQuota("configmaps")
	probe := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: w.namespace, Name: "probe"}}
	require.Eventually(t, func() bool {
		return apierrors.IsForbidden(admin.Create(t.Context(), probe.DeepCopy(), client.DryRunAll))
	}, patience, pause)
	w.change(func(s *v1alpha1.OutboxRelaySpec) {
		s.Topic, s.Scaling.Mode, s.Replicas = "another", v1alpha1.ScalingManual, new(int32(2))
	})
	w.waitForText(v1alpha1.ConditionStalled, reasonChildRejected, "exceeded quota: "+quota.Name)
	require.EqualValues(t, 2, *w.deployment().Spec.Replicas)
}

func TestAdmissionPolicyRefusalIsQuoted(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	policy := &registrationv1.ValidatingAdmissionPolicy{ObjectMeta: metav1.ObjectMeta{Name: w.namespace}}
	policy.Spec.MatchConstraints = &registrationv1.MatchResources{
		NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: w.namespace}},
		ResourceRules: []registrationv1.NamedRuleWithOperations{{RuleWithOperations: registrationv1.RuleWithOperations{
			Operations: []registrationv1.OperationType{registrationv1.OperationAll},
			Rule:       registrationv1.Rule{APIGroups: []string{"apps"}, APIVersions: []string{"v1"}, Resources: []string{"deployments"}},
		}}},
	}
	for i, reason := range []metav1.StatusReason{metav1.StatusReasonInvalid, metav1.StatusReasonForbidden, metav1.StatusReasonRequestEntityTooLarge} {
		policy.Spec.Validations = append(policy.Spec.Validations, registrationv1.Validation{
			Expression: fmt.Sprint("object.spec.replicas != ", i+1), Reason: &reason, Message: fmt.Sprint("ask the platform team for size ", i+1),
		})
	}
	w.create(policy)
	t.Cleanup(func() { _ = admin.Delete(context.WithoutCancel(t.Context()), policy) })
	w.create(&registrationv1.ValidatingAdmissionPolicyBinding{
		ObjectMeta: metav1.ObjectMeta{Name: w.namespace},
		Spec: registrationv1.ValidatingAdmissionPolicyBindingSpec{
			PolicyName: policy.Name, ValidationActions: []registrationv1.ValidationAction{registrationv1.Deny},
		},
	})
	require.Eventually(t, func() bool { return admin.Create(t.Context(), w.theirDeployment("probe"), client.DryRunAll) != nil }, patience, pause)
	w.create(w.outbox())
	w.startOperator()
	for i, rule := range policy.Spec.Validations {
		w.change(func(s *v1alpha1.OutboxRelaySpec) {
			s.Scaling.Mode, s.Replicas = v1alpha1.ScalingManual, new(int32(i+1))
		})
		w.waitForText(v1alpha1.ConditionStalled, reasonChildRejected, rule.Message)
	}
}

func TestRefusedPodsAreQuoted(t *testing.T) {
	t.Parallel()
	const refusal = `pods "orders-x7k2p" is forbidden: exceeded quota: team`
	w := newReplays(t)
	w.create(w.outbox())
	w.startOperator()
	job := w.job("again-dry-run", "")
	w.create(&corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Namespace: w.namespace, Name: "refused"},
		InvolvedObject: corev1.ObjectReference{Kind: "Job", Namespace: w.namespace, Name: job.Name, UID: job.UID},
		Reason:         "FailedCreate", Message: "Error creating: " + refusal,
	})
	for ready, reason := range []string{reasonPodsRefused, reasonRelaysRunning} {
		w.deployed(int32(ready))
		d := w.deployment()
		d.Status.Conditions = []appsv1.DeploymentCondition{{Type: appsv1.DeploymentReplicaFailure, Status: corev1.ConditionTrue, Message: refusal}}
		require.NoError(t, admin.Status().Update(t.Context(), d))
		w.waitForText(v1alpha1.ConditionReady, reason, `pods of Deployment "orders-relay": exceeded quota: team`)
	}
	w.deployed(0)
	d := w.deployment()
	d.Status.Conditions = []appsv1.DeploymentCondition{{
		Type: appsv1.DeploymentProgressing, Status: corev1.ConditionFalse, Reason: "ReplicaSetCreateError", Message: "exceeded quota: replica sets",
	}}
	require.NoError(t, admin.Status().Update(t.Context(), d))
	w.waitForText(v1alpha1.ConditionReady, reasonPodsRefused, "exceeded quota: replica sets")
	c := meta.FindStatusCondition(w.waitFor(reasonPodsRefused).Status.Conditions, v1alpha1.ConditionReady)
	require.Equal(t, `the cluster refuses pods of Job "again-dry-run": exceeded quota: team`, c.Message)
	w.runs(job, report.Replay{})
	w.waitFor(reasonRunning)
}

func TestRetryQuotesTheAPIServer(t *testing.T) {
	t.Parallel()
	err := writeError("Job", apierrors.NewForbidden(batchv1.Resource("jobs"), "again", errors.New("status unknown for quota: team")))
	require.True(t, isRetried(err))
	require.Contains(t, aboutRetry(err), "status unknown for quota: team")
}

func TestAChildThatTheAPIServerRefuses(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.create(w.outbox(func(o *v1alpha1.OutboxRelay) {
		o.Spec.Pod.Resources.Requests = resourceList("1Gi")
		o.Spec.Pod.Resources.Limits = resourceList("64Mi")
	}))
	w.startOperator()
	c := w.waitFor(v1alpha1.ConditionStalled, metav1.ConditionTrue, reasonChildRejected)
	require.Contains(t, c.Message, "spec.template.spec.containers[0].resources.requests")
	require.Equal(t, status.FailedStatus, w.kstatus())
}

// Whoever writes the resource cannot read the operator's log.
func TestThePolicyThatRefusesAChildIsNamed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.refuseDeployments(func(appsv1.Deployment) bool { return true })
	w.create(w.outbox())
	w.startOperator()
	c := w.waitFor(v1alpha1.ConditionStalled, metav1.ConditionTrue, reasonChildRejected)
	require.Equal(t, `the API server refuses the Deployment: admission webhook "images.example.com" denied the request: images come from our registry`, c.Message)
}

// refuseDeployments has a policy of the cluster refuse some.
func (w *world) refuseDeployments(refused func(appsv1.Deployment) bool) {
	w.Helper()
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
	w.Cleanup(webhook.Close)
	registration := &registrationv1.ValidatingWebhookConfiguration{
		ObjectMeta: metav1.ObjectMeta{Name: w.namespace},
		Webhooks: []registrationv1.ValidatingWebhook{{
			Name: "images.example.com", AdmissionReviewVersions: []string{"v1"}, SideEffects: new(registrationv1.SideEffectClassNone),
			ClientConfig: registrationv1.WebhookClientConfig{
				URL: &webhook.URL, CABundle: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: webhook.Certificate().Raw}),
			},
			NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: w.namespace}},
			Rules: []registrationv1.RuleWithOperations{{
				Operations: []registrationv1.OperationType{registrationv1.Create, registrationv1.Update},
				Rule:       registrationv1.Rule{APIGroups: []string{"apps"}, APIVersions: []string{"v1"}, Resources: []string{"deployments"}},
			}},
		}},
	}
	w.create(registration)
	w.Cleanup(func() { _ = admin.Delete(context.Background(), registration) })
	probe := w.theirDeployment("probe")
	probe.Spec.Template.Spec.Containers[0].Image = "refused"
	require.Eventually(w, func() bool { return admin.Create(w.Context(), probe, client.DryRunAll) != nil }, patience, pause)
}
