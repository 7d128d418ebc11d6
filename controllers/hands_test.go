package controllers

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	admissionv1 "k8s.io/api/admission/v1"
	registrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// What others do to the operator's objects, and what a cluster has against them.

// Without its label the operator's cache would not see an object any more.
func TestLabelsAndAnnotationsThatAreTakenAwayComeBack(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox()
	w.create(o)
	w.pod(o, well)
	w.startOperator()
	w.deployed(1)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
	for _, object := range []client.Object{&appsv1.Deployment{}, &policyv1.PodDisruptionBudget{}} {
		require.Eventually(t, func() bool { return w.child(object) }, patience, pause)
		before := object.DeepCopyObject().(client.Object)
		object.SetLabels(map[string]string{"team": "theirs"})
		object.SetAnnotations(map[string]string{"note": "theirs"})
		require.NoError(t, admin.Patch(t.Context(), object, client.MergeFrom(before)))
		require.Eventually(t, func() bool {
			return w.child(object) && object.GetLabels()[resources.LabelManagedBy] == resources.FieldOwner
		}, patience, pause)
		require.Equal(t, "theirs", object.GetLabels()["team"])
		require.Equal(t, "theirs", object.GetAnnotations()["note"])
		for name := range before.GetAnnotations() {
			require.Contains(t, object.GetAnnotations(), name)
		}
	}
	require.Empty(t, w.deployment().Annotations["outbox.relayfleet.io/upgraded-at"], "no upgrade was wanted")
}

func TestAStatusThatSomebodyHasWrittenIsCorrected(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox()
	w.create(o)
	w.pod(o, well)
	w.startOperator()
	w.deployed(1)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
	o = w.get()
	o.Status = v1alpha1.OutboxRelayStatus{}
	require.NoError(t, admin.Status().Update(t.Context(), o))
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
}

// The API server refuses events with a longer text than it likes.
func TestALongMessageIsToldInAnEvent(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	long := func(letter string) v1alpha1.KeyReference {
		return v1alpha1.KeyReference{Name: strings.Repeat(letter, 253), Key: strings.Repeat(letter, 253)}
	}
	o := w.outbox(func(o *v1alpha1.OutboxRelay) {
		o.Spec.Database.URIFrom.SecretKeyRef = long("a")
		o.Spec.Database.TLS.CAFrom = &v1alpha1.CertificateSource{SecretKeyRef: new(long("b"))}
	})
	w.create(o)
	w.pod(o, func(r *report.Report) { r.Database = report.Health{Code: report.CredentialsMissing} })
	w.startOperator()
	condition := w.waitFor(v1alpha1.ConditionDatabaseReachable, metav1.ConditionFalse, "CredentialsMissing")
	require.Greater(t, len(condition.Message), maxNote)
	require.Equal(t, 1, w.events("CredentialsMissing"))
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

func TestPausedRolloutIsNamed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.create(w.outbox())
	w.startOperator()
	w.deployed(1)
	setPaused := func(paused bool) {
		require.NoError(t, admin.Patch(t.Context(), w.deployment(), client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"paused":%t}}`, paused))))
	}
	const advice = "rollout resume deployment/orders-relay"
	setPaused(true)
	w.waitForText(v1alpha1.ConditionReady, reasonRelaysRunning, advice)
	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.BatchSize = 7 })
	w.waitForText(v1alpha1.ConditionReconciling, reasonRolloutPaused, advice)
	setPaused(false)
	w.waitFor(v1alpha1.ConditionReconciling, metav1.ConditionTrue, reasonRolloutInProgress)
}
