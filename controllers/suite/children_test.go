package suite

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

func (f *fixture) settings() []corev1.ConfigMap {
	f.Helper()
	var list corev1.ConfigMapList
	require.NoError(f, admin.List(f.Context(), &list, client.InNamespace(f.namespace),
		client.MatchingLabels{resources.LabelManagedBy: resources.FieldOwner}))
	return list.Items
}

func TestChildKeepsAddedFieldsAndRevertsChangedOnes(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)

	d := f.deployment()
	base := d.DeepCopy()
	d.Spec.Template.Annotations = map[string]string{"kubectl.kubernetes.io/restartedAt": "now"}
	d.Spec.Template.Spec.Containers = append(d.Spec.Template.Spec.Containers, corev1.Container{Name: "sidecar", Image: "sidecar:v1"})
	d.Annotations = map[string]string{"deployment.kubernetes.io/revision": "7"}
	d.Spec.Replicas = new(int32(5))
	require.NoError(t, admin.Patch(t.Context(), d, client.MergeFrom(base)))

	require.Eventually(t, func() bool { return *f.deployment().Spec.Replicas == 1 }, waitTimeout, waitInterval)
	f.waitForPolls(2)
	d = f.deployment()
	require.Equal(t, "now", d.Spec.Template.Annotations["kubectl.kubernetes.io/restartedAt"])
	require.Equal(t, "7", d.Annotations["deployment.kubernetes.io/revision"])
	require.Len(t, d.Spec.Template.Spec.Containers, 2)
	generation := d.Generation
	f.waitForPolls(2)
	require.Equal(t, generation, f.deployment().Generation)
}

func TestDeletedChildIsRecreated(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	f.startOperator()
	f.markDeployed(1)
	uid := f.deployment().UID
	require.NoError(t, admin.Delete(t.Context(), f.deployment()))
	require.Eventually(t, func() bool {
		var d appsv1.Deployment
		err := admin.Get(t.Context(), types.NamespacedName{Namespace: f.namespace, Name: "orders-relay"}, &d)
		return err == nil && d.UID != uid
	}, waitTimeout, waitInterval)
}

func (f *fixture) foreignDeployment(name string) *appsv1.Deployment {
	labels := map[string]string{"app": "theirs"}
	return &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: name},
		Spec: appsv1.DeploymentSpec{
			Replicas: new(int32(3)), Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: "theirs:v1"}}},
			},
		},
	}
}

func TestForeignObjectIsNotAdopted(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	foreign := f.foreignDeployment("orders-relay")
	f.create(foreign)
	f.create(f.outbox())
	f.startOperator()
	c := f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonForeignObject)
	require.Equal(t, `Deployment "orders-relay" exists and does not belong to this resource: `+
		`delete or rename it, or rename the resource`, c.Message)
	require.Equal(t, status.FailedStatus, f.kstatus())
	require.Equal(t, foreign.ResourceVersion, f.deployment().ResourceVersion)

	require.NoError(t, admin.Delete(t.Context(), foreign))
	f.wait("no longer stalled", func(o *v1beta1.OutboxRelay) bool {
		for _, c := range o.Status.Conditions {
			if c.Type == v1beta1.ConditionStalled {
				return false
			}
		}
		return true
	})
	require.EqualValues(t, 1, *f.deployment().Spec.Replicas)
}

// During a rollout, the settings of the running relays are kept too.
func TestThreeSettingsAreKept(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	f.startOperator()
	f.markDeployed(1)
	for batch := range int32(5) {
		o := f.get()
		base := o.DeepCopy()
		o.Spec.BatchSize = 100 + batch
		require.NoError(t, admin.Patch(t.Context(), o, client.MergeFrom(base)))
		f.wait("observed", func(got *v1beta1.OutboxRelay) bool { return got.Status.ObservedGeneration == o.Generation })
		// Creation times have whole seconds and must differ.
		time.Sleep(1100 * time.Millisecond)
	}
	require.Len(t, f.settings(), 6, "the relays of the first may have to start again")
	f.markDeployed(1)
	require.Eventually(t, func() bool { return len(f.settings()) == 3 }, waitTimeout, waitInterval)
	used := f.deployment().Spec.Template.Spec.Volumes[0].ConfigMap.Name
	var names []string
	for _, c := range f.settings() {
		require.True(t, *c.Immutable)
		names = append(names, c.Name)
	}
	require.Contains(t, names, used)
}

// An object may have been stored before the CRD had the rule. Not parallel: the test removes that
// rule.
func TestInvalidSettingsAreNotRolledOut(t *testing.T) { //nolint:paralleltest // See above.
	f := newFixture(t)
	f.create(f.outbox())
	stop := f.startOperator()
	f.markDeployed(1)
	before := f.deployment()
	stop()

	restore := withoutRulesOfColumn(t, "key")
	require.Eventually(t, func() bool {
		o := f.get()
		o.Spec.Mapping.Columns.Key = new("a\x00b")
		return admin.Update(t.Context(), o) == nil
	}, waitTimeout, waitInterval, "the server works with the changed schema")
	restore()
	require.Eventually(t, func() bool {
		o := f.outbox(func(o *v1beta1.OutboxRelay) { o.Name, o.Spec.Mapping.Columns.Key = "newer", new("a\x00b") })
		return admin.Create(t.Context(), o, client.DryRunAll) != nil
	}, waitTimeout, waitInterval, "and with the old one again")

	f.startOperator()
	stalled := f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, "SettingsInvalid")
	require.Contains(t, stalled.Message, "mapping.columns.key: must not contain a NUL byte")
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, "SettingsInvalid")
	require.Equal(t, before.Generation, f.deployment().Generation)

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Mapping.Columns.Key = nil })
	f.wait("no Stalled any more", func(o *v1beta1.OutboxRelay) bool {
		return meta.FindStatusCondition(o.Status.Conditions, v1beta1.ConditionStalled) == nil
	})
}

// withoutRulesOfColumn takes the rules of a mapped column out of the CRD, as an older
// one lacks them, until restore is called.
func withoutRulesOfColumn(t *testing.T, column string) (restore func()) {
	t.Helper()
	change := func(rules any) (before any) {
		crd := &unstructured.Unstructured{}
		crd.SetAPIVersion("apiextensions.k8s.io/v1")
		crd.SetKind("CustomResourceDefinition")
		require.NoError(t, admin.Get(context.Background(), client.ObjectKey{Name: "outboxrelays.outbox.relayfleet.io"}, crd))
		versions, _, err := unstructured.NestedSlice(crd.Object, "spec", "versions")
		require.NoError(t, err)
		schema, found, err := unstructured.NestedFieldNoCopy(versions[1].(map[string]any), "schema", "openAPIV3Schema", "properties",
			"spec", "properties", "mapping", "properties", "columns", "properties", column)
		require.NoError(t, err)
		require.True(t, found)
		const key = "x-kubernetes-validations"
		before = schema.(map[string]any)[key]
		delete(schema.(map[string]any), key)
		if rules != nil {
			schema.(map[string]any)[key] = rules
		}
		require.NoError(t, unstructured.SetNestedSlice(crd.Object, versions, "spec", "versions"))
		require.NoError(t, admin.Update(context.Background(), crd))
		return before
	}
	rules := change(nil)
	require.NotNil(t, rules)
	restore = sync.OnceFunc(func() { change(rules) })
	t.Cleanup(restore)
	return restore
}

// Without its label the operator's cache would not see an object any more.
func TestRemovedLabelsAndAnnotationsAreRestored(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	for _, object := range []client.Object{&appsv1.Deployment{}, &policyv1.PodDisruptionBudget{}} {
		require.Eventually(t, func() bool { return f.child(object) }, waitTimeout, waitInterval)
		before := object.DeepCopyObject().(client.Object)
		object.SetLabels(map[string]string{"team": "theirs"})
		object.SetAnnotations(map[string]string{"note": "theirs"})
		require.NoError(t, admin.Patch(t.Context(), object, client.MergeFrom(before)))
		require.Eventually(t, func() bool {
			return f.child(object) && object.GetLabels()[resources.LabelManagedBy] == resources.FieldOwner
		}, waitTimeout, waitInterval)
		require.Equal(t, "theirs", object.GetLabels()["team"])
		require.Equal(t, "theirs", object.GetAnnotations()["note"])
		for name := range before.GetAnnotations() {
			require.Contains(t, object.GetAnnotations(), name)
		}
	}
	require.Empty(t, f.deployment().Annotations["outbox.relayfleet.io/upgraded-at"], "no upgrade was wanted")
}

func TestDisruptionBudgetAllowsOneEviction(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox())
	f.startOperator()
	var budget policyv1.PodDisruptionBudget
	require.Eventually(t, func() bool { return f.child(&budget) }, waitTimeout, waitInterval)
	require.Equal(t, 1, budget.Spec.MaxUnavailable.IntValue())
	require.Equal(t, policyv1.AlwaysAllow, *budget.Spec.UnhealthyPodEvictionPolicy)

	// A deleted budget is recreated.
	require.NoError(t, admin.Delete(t.Context(), &budget))
	require.Eventually(t, func() bool { return f.child(&budget) && budget.DeletionTimestamp == nil }, waitTimeout, waitInterval)
}

func TestNetworkPolicyFollowsSpec(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.NetworkPolicy.Mode = v1beta1.ModeCreate }))
	f.startOperator()
	var policy networkingv1.NetworkPolicy
	require.Eventually(t, func() bool { return f.child(&policy) }, waitTimeout, waitInterval)
	require.Len(t, policy.Spec.Ingress[0].From, 1, "namespace and pods are one entry")
	require.Equal(t, "relayfleet-system", policy.Spec.Ingress[0].From[0].NamespaceSelector.MatchLabels["kubernetes.io/metadata.name"])
	require.Equal(t, []networkingv1.PolicyType{networkingv1.PolicyTypeIngress}, policy.Spec.PolicyTypes, "egress is open")

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.NetworkPolicy = v1beta1.NetworkPolicy{} })
	require.Eventually(t, func() bool { return !f.child(&policy) }, waitTimeout, waitInterval)
}
