package suite

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// children lists what the operator has made in the namespace.
func (f *fixture) children() (all []client.Object) {
	f.Helper()
	for _, list := range []client.ObjectList{
		&appsv1.DeploymentList{}, &corev1.ServiceAccountList{}, &corev1.ConfigMapList{},
		&policyv1.PodDisruptionBudgetList{}, &networkingv1.NetworkPolicyList{}, &batchv1.JobList{},
	} {
		require.NoError(f, admin.List(f.Context(), list, client.InNamespace(f.namespace)))
		items, err := meta.ExtractList(list)
		require.NoError(f, err)
		for _, item := range items {
			all = append(all, item.(client.Object))
		}
	}
	return all
}

func (f *fixture) orphan(object client.Object) {
	f.Helper()
	require.NoError(f, admin.Patch(f.Context(), object, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"ownerReferences":null}}`))))
}

// restore deletes the object and creates it as a backup tool does.
func (f *fixture) restore(object client.Object) {
	f.Helper()
	require.NoError(f, admin.Delete(f.Context(), object))
	object.SetUID("")
	object.SetResourceVersion("")
	object.SetOwnerReferences(nil)
	object.SetManagedFields(nil)
	f.create(object)
}

func (f *fixture) podOf(template corev1.PodTemplateSpec, owners ...metav1.OwnerReference) *corev1.Pod {
	f.Helper()
	pod := &corev1.Pod{ObjectMeta: *template.ObjectMeta.DeepCopy(), Spec: *template.Spec.DeepCopy()}
	pod.Namespace, pod.GenerateName, pod.OwnerReferences = f.namespace, "pod-", owners
	pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey] = "abc"
	f.create(pod)
	return pod
}

func (f *fixture) requireRestorable(template corev1.PodTemplateSpec) {
	f.Helper()
	pod := f.podOf(template)
	f.restore(pod)
	require.NoError(f, admin.Delete(f.Context(), pod))
}

func managerTemplate(t *testing.T) corev1.PodTemplateSpec {
	t.Helper()
	var manager appsv1.Deployment
	require.NoError(t, yaml.UnmarshalStrict(must(os.ReadFile("../../config/install/manager/deployment.yaml")), &manager))
	return manager.Spec.Template
}

func TestPodsCanBeRestored(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.requireRestorable(relayTemplate(t, f.outbox()))
	f.requireRestorable(managerTemplate(t))
}

func TestRestoredFleetIsAdopted(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.NetworkPolicy.Mode, o.Spec.Pod.Labels = v1beta1.ModeCreate, map[string]v1beta1.LabelValue{"team": "shop"}
	})
	f.create(o)
	stop := f.startOperator()
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, conditions.ReasonRelaysNotReady)
	stop()
	for _, object := range append(f.children(), o) {
		f.restore(object)
	}
	restored := f.deployment()
	adopted := f.podOf(restored.Spec.Template, metav1.OwnerReference{
		APIVersion: "apps/v1", Kind: "ReplicaSet", Name: "orders-relay-abc", UID: "rs", Controller: new(true),
	})
	f.pod(o, func(r *report.Report) { r.Table.Code = problem.TableOwnedBy })

	f.startOperator()
	f.waitFor(v1beta1.ConditionReconciling, metav1.ConditionTrue, string(problem.RelaysOfBefore))
	require.Len(t, f.children(), 6, "one of each kind, and the settings of both uids")
	for _, object := range f.children() {
		require.True(t, metav1.IsControlledBy(object, o), "%T %s", object, object.GetName())
	}
	d := f.deployment()
	require.Equal(t, restored.UID, d.UID)
	require.True(t, resources.IsCreatedFor(o, d.Spec.Template.Labels))
	require.Empty(t, d.Annotations[annotationUpgraded], "adoption does not queue behind upgrades")
	require.Equal(t, "100%", d.Spec.Strategy.RollingUpdate.MaxUnavailable.String())

	require.NoError(t, admin.Delete(t.Context(), adopted))
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Suspend, s.Pod.Labels = true, nil })
	f.waitForReplicas(0)
	require.NotContains(t, f.deployment().Spec.Template.Labels, "team")
	require.Eventually(t, func() bool { return f.deployment().Spec.Strategy.RollingUpdate.MaxUnavailable.String() == "0" }, waitTimeout, waitInterval)
}

func TestSuspendedFleetNamesAnUnmanagedRelay(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	pod := f.podOf(relayTemplate(t, f.outbox()))
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Suspend = true }))
	f.startOperator()
	f.markDeployed(0)
	require.Contains(t, f.waitFor(v1beta1.ConditionAvailable, metav1.ConditionUnknown, conditions.ReasonUnmanagedRelays).Message, pod.Name)
	require.Contains(t, f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonSuspended).Message, pod.Name)
	require.NoError(t, admin.Delete(t.Context(), pod))
	f.waitFor(v1beta1.ConditionAvailable, metav1.ConditionTrue, conditions.ReasonSuspended)
}

func TestAdoptionLeavesOtherObjectsAlone(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	a := children.NewApplier(admin, admin)
	isAdopted := func(metadata metav1.ObjectMeta) bool {
		metadata.Namespace, metadata.GenerateName = f.namespace, "account-"
		account := &corev1.ServiceAccount{ObjectMeta: metadata}
		f.create(account)
		require.False(t, reconciling.IsRetried(a.Adopt(t.Context(), o, account)))
		return metav1.IsControlledBy(account, o)
	}
	require.True(t, isAdopted(metav1.ObjectMeta{Labels: resources.ChildLabels(o)}))
	require.False(t, isAdopted(metav1.ObjectMeta{Labels: resources.ChildLabels(&metav1.ObjectMeta{Name: "letters"})}))
	require.False(t, isAdopted(metav1.ObjectMeta{Labels: resources.ChildLabels(o), OwnerReferences: []metav1.OwnerReference{
		{APIVersion: "v1", Kind: "Other", Name: "other", UID: "other", Controller: new(true)},
	}}))
	require.NoError(t, admin.Delete(t.Context(), o.DeepCopy(), client.PropagationPolicy(metav1.DeletePropagationOrphan)))
	require.False(t, isAdopted(metav1.ObjectMeta{Labels: resources.ChildLabels(o)}), "a stale cache must not undo --cascade=orphan")
}

func TestRestoredReplayAdoptsItsJobsAndRunsAgain(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t)
	f.create(f.outbox())
	stop := f.startOperator()
	dryRun := f.job("again-dry-run", "")
	f.change(func(s *v1beta1.OutboxReplaySpec) { s.Execute = true })
	job := f.job("again-replay", "")
	stop()
	f.completeJob(job, f.startJob(job, report.Replay{}), report.Replay{Done: true})
	r := f.get()
	for _, object := range f.children() {
		if metav1.IsControlledBy(object, r) {
			f.orphan(object)
		}
	}
	f.restore(r)

	f.startOperator()
	require.True(t, metav1.IsControlledBy(f.job(job.Name, job.UID), r))
	require.True(t, metav1.IsControlledBy(f.job(dryRun.Name, ""), r))
	require.False(t, isDone(f.waitFor(conditions.ReasonStarting)), "the adopted Job's result is not this replay's")
	for _, object := range f.children() {
		require.NotNil(t, metav1.GetControllerOf(object), "%T %s", object, object.GetName())
	}
}
