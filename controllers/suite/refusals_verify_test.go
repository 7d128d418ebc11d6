//go:build verify

//verify:check operator/api_server

package suite

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	registrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
)

func TestAdmissionPolicyRefusalIsQuoted(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	policy := &registrationv1.ValidatingAdmissionPolicy{ObjectMeta: metav1.ObjectMeta{Name: f.namespace}}
	policy.Spec.MatchConstraints = &registrationv1.MatchResources{
		NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: f.namespace}},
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
	f.create(policy)
	t.Cleanup(func() { _ = admin.Delete(context.WithoutCancel(t.Context()), policy) })
	f.create(&registrationv1.ValidatingAdmissionPolicyBinding{
		ObjectMeta: metav1.ObjectMeta{Name: f.namespace},
		Spec: registrationv1.ValidatingAdmissionPolicyBindingSpec{
			PolicyName: policy.Name, ValidationActions: []registrationv1.ValidationAction{registrationv1.Deny},
		},
	})
	require.Eventually(t, func() bool { return admin.Create(t.Context(), f.foreignDeployment("probe"), client.DryRunAll) != nil }, waitTimeout, waitInterval)
	f.create(f.outbox())
	f.startOperator()
	for i, rule := range policy.Spec.Validations {
		f.change(func(s *v1beta1.OutboxRelaySpec) {
			s.Scaling.Mode, s.Replicas = v1beta1.ScalingManual, new(int32(i+1))
		})
		f.waitForText(v1beta1.ConditionStalled, conditions.ReasonChildRejected, rule.Message)
	}
}
