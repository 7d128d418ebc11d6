package suite

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	registrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

const (
	costLabel   = "example.com/cost"
	costMessage = "write the cost center"
)

// requireCostLabel installs a policy for every kind that the operator writes, and for pod
// templates.
func (f *fixture) requireCostLabel() {
	f.Helper()
	policy := &registrationv1.ValidatingAdmissionPolicy{ObjectMeta: metav1.ObjectMeta{Name: f.namespace}}
	policy.Spec.MatchConstraints = &registrationv1.MatchResources{
		NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: f.namespace}},
		ResourceRules: []registrationv1.NamedRuleWithOperations{{RuleWithOperations: registrationv1.RuleWithOperations{
			Operations: []registrationv1.OperationType{registrationv1.Create, registrationv1.Update},
			Rule: registrationv1.Rule{
				APIGroups: []string{"", "apps", "batch", "policy", "networking.k8s.io", "coordination.k8s.io"}, APIVersions: []string{"*"}, Resources: []string{"*"},
			},
		}}},
	}
	for _, labels := range []string{"object.metadata.?labels.orValue({})", "object.?spec.?template.orValue(object).metadata.?labels.orValue({})"} {
		policy.Spec.Validations = append(policy.Spec.Validations, registrationv1.Validation{
			Expression: "request.kind.kind == 'Event' || '" + costLabel + "' in " + labels, Message: costMessage,
		})
	}
	f.create(policy)
	f.Cleanup(func() { _ = admin.Delete(context.WithoutCancel(f.Context()), policy) })
	f.create(&registrationv1.ValidatingAdmissionPolicyBinding{
		ObjectMeta: metav1.ObjectMeta{Name: f.namespace},
		Spec: registrationv1.ValidatingAdmissionPolicyBindingSpec{
			PolicyName: policy.Name, ValidationActions: []registrationv1.ValidationAction{registrationv1.Deny},
		},
	})
	require.Eventually(f, func() bool { return admin.Create(f.Context(), f.foreignDeployment("probe"), client.DryRunAll) != nil }, waitTimeout, waitInterval)
}

func examplesOf(all map[string]string) map[string]string {
	examples := map[string]string{}
	for key, value := range all {
		if strings.HasPrefix(key, "example.com/") {
			examples[key] = value
		}
	}
	return examples
}

// waitForMetadata waits for count children, whose keys of example.com and those of the relays' pods
// are exactly these.
func (f *fixture) waitForMetadata(count int, labels, annotations map[string]string) {
	f.Helper()
	require.EventuallyWithT(f, func(c *assert.CollectT) {
		var found []metav1.Object
		for _, list := range []client.ObjectList{
			&appsv1.DeploymentList{}, &corev1.ServiceAccountList{}, &corev1.ConfigMapList{}, &policyv1.PodDisruptionBudgetList{},
			&networkingv1.NetworkPolicyList{}, &batchv1.JobList{},
		} {
			require.NoError(c, admin.List(f.Context(), list, client.InNamespace(f.namespace)))
			require.NoError(c, meta.EachListItem(list, func(item runtime.Object) error {
				found = append(found, item.(metav1.Object))
				return nil
			}))
		}
		require.Len(c, found, count)
		for _, child := range append(found, &found[0].(*appsv1.Deployment).Spec.Template) {
			require.Equal(c, examplesOf(labels), examplesOf(child.GetLabels()), "%T %s", child, child.GetName())
			require.Equal(c, examplesOf(annotations), examplesOf(child.GetAnnotations()), "%T %s", child, child.GetName())
		}
	}, waitTimeout, waitInterval)
}

func (f *fixture) setCommonMetadata(labels, annotations map[string]string) {
	f.Helper()
	common := v1beta1.CommonMetadata{Labels: map[string]v1beta1.LabelValue{}, Annotations: map[string]v1beta1.AnnotationValue{}}
	for key, value := range labels {
		common.Labels[key] = v1beta1.LabelValue(value)
	}
	for key, value := range annotations {
		common.Annotations[key] = v1beta1.AnnotationValue(value)
	}
	f.edit("orders", func(s *v1beta1.OutboxRelaySpec) { s.CommonMetadata = common })
}

func TestRemovedCommonMetadataLeavesOnlyTheKeysOfOthers(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	f.startOperator()
	const children = 4
	f.waitForMetadata(children, nil, nil)
	var account corev1.ServiceAccount
	require.True(t, f.child(&account))
	plain := account.DeepCopy()
	metav1.SetMetaDataAnnotation(&account.ObjectMeta, "theirs", "kept")
	require.NoError(t, admin.Patch(t.Context(), &account, client.MergeFrom(plain)))
	template := f.deployment().Spec.Template

	for _, common := range []map[string]string{{costLabel: "1"}, nil} {
		f.setCommonMetadata(common, common)
		f.waitForMetadata(children, common, common)
	}
	require.Equal(t, template, f.deployment().Spec.Template)
	var after corev1.ServiceAccount
	require.True(t, f.child(&after))
	require.Equal(t, plain.Labels, after.Labels)
	require.Equal(t, []string{"theirs"}, slices.Collect(maps.Keys(after.Annotations)))
}
