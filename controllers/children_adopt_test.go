package controllers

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

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// children lists what the operator has made in the namespace.
func (w *world) children() (all []client.Object) {
	w.Helper()
	for _, list := range []client.ObjectList{
		&appsv1.DeploymentList{}, &corev1.ServiceAccountList{}, &corev1.ConfigMapList{},
		&policyv1.PodDisruptionBudgetList{}, &networkingv1.NetworkPolicyList{}, &batchv1.JobList{},
	} {
		require.NoError(w, admin.List(w.Context(), list, client.InNamespace(w.namespace)))
		items, err := meta.ExtractList(list)
		require.NoError(w, err)
		for _, item := range items {
			all = append(all, item.(client.Object))
		}
	}
	return all
}

func (w *world) orphan(object client.Object) {
	w.Helper()
	require.NoError(w, admin.Patch(w.Context(), object, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"ownerReferences":null}}`))))
}

// restore deletes the object and creates it as a backup tool does.
func (w *world) restore(object client.Object) {
	w.Helper()
	require.NoError(w, admin.Delete(w.Context(), object))
	object.SetUID("")
	object.SetResourceVersion("")
	object.SetOwnerReferences(nil)
	object.SetManagedFields(nil)
	w.create(object)
}

func (w *world) podOf(template corev1.PodTemplateSpec, owners ...metav1.OwnerReference) *corev1.Pod {
	w.Helper()
	pod := &corev1.Pod{ObjectMeta: *template.ObjectMeta.DeepCopy(), Spec: *template.Spec.DeepCopy()}
	pod.Namespace, pod.GenerateName, pod.OwnerReferences = w.namespace, "pod-", owners
	pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey] = "abc"
	w.create(pod)
	return pod
}

func (w *world) requireRestorable(template corev1.PodTemplateSpec) {
	w.Helper()
	pod := w.podOf(template)
	w.restore(pod)
	require.NoError(w, admin.Delete(w.Context(), pod))
}

func managerTemplate(t *testing.T) corev1.PodTemplateSpec {
	t.Helper()
	var manager appsv1.Deployment
	require.NoError(t, yaml.UnmarshalStrict(must(os.ReadFile("../config/install/manager/deployment.yaml")), &manager))
	return manager.Spec.Template
}

func TestPodsCanBeRestored(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.requireRestorable(relayTemplate(t, w.outbox()))
	w.requireRestorable(managerTemplate(t))
}

func TestRestoredFleetIsAdopted(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(func(o *v1alpha1.OutboxRelay) {
		o.Spec.NetworkPolicy.Mode, o.Spec.Pod.Labels = v1alpha1.ModeCreate, map[string]v1alpha1.LabelValue{"team": "shop"}
	})
	w.create(o)
	stop := w.startOperator()
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionFalse, reasonRelaysNotReady)
	stop()
	for _, object := range append(w.children(), o) {
		w.restore(object)
	}
	restored := w.deployment()
	adopted := w.podOf(restored.Spec.Template, metav1.OwnerReference{
		APIVersion: "apps/v1", Kind: "ReplicaSet", Name: "orders-relay-abc", UID: "rs", Controller: new(true),
	})
	w.pod(o, func(r *report.Report) { r.Table.Code = report.TableOwnedBy })

	w.startOperator()
	w.waitFor(v1alpha1.ConditionReconciling, metav1.ConditionTrue, reasonRelaysOfBefore)
	require.Len(t, w.children(), 6, "one of each kind, and the settings of both uids")
	for _, object := range w.children() {
		require.True(t, metav1.IsControlledBy(object, o), "%T %s", object, object.GetName())
	}
	d := w.deployment()
	require.Equal(t, restored.UID, d.UID)
	require.True(t, isMadeFor(o, d.Spec.Template.Labels))
	require.Empty(t, d.Annotations[annotationUpgraded], "adoption does not queue behind upgrades")
	require.Equal(t, "100%", d.Spec.Strategy.RollingUpdate.MaxUnavailable.String())

	require.NoError(t, admin.Delete(t.Context(), adopted))
	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.Suspend, s.Pod.Labels = true, nil })
	w.runs(0)
	require.NotContains(t, w.deployment().Spec.Template.Labels, "team")
	require.Eventually(t, func() bool { return w.deployment().Spec.Strategy.RollingUpdate.MaxUnavailable.String() == "0" }, patience, pause)
}

func TestSuspendedFleetNamesAnUnmanagedRelay(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	pod := w.podOf(relayTemplate(t, w.outbox()))
	w.create(w.outbox(func(o *v1alpha1.OutboxRelay) { o.Spec.Suspend = true }))
	w.startOperator()
	w.deployed(0)
	require.Contains(t, w.waitFor(v1alpha1.ConditionAvailable, metav1.ConditionUnknown, reasonUnmanagedRelays).Message, pod.Name)
	require.Contains(t, w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonSuspended).Message, pod.Name)
	require.NoError(t, admin.Delete(t.Context(), pod))
	w.waitFor(v1alpha1.ConditionAvailable, metav1.ConditionTrue, reasonSuspended)
}

func TestAdoptionLeavesOtherObjectsAlone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox()
	w.create(o)
	a := &applier{client: admin, live: admin}
	isAdopted := func(metadata metav1.ObjectMeta) bool {
		metadata.Namespace, metadata.GenerateName = w.namespace, "account-"
		account := &corev1.ServiceAccount{ObjectMeta: metadata}
		w.create(account)
		require.False(t, isRetried(a.adopt(t.Context(), o, account)))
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
	w := newReplays(t)
	w.create(w.outbox())
	stop := w.startOperator()
	dryRun := w.job("again-dry-run", "")
	w.change(func(s *v1alpha1.OutboxReplaySpec) { s.Execute = true })
	job := w.job("again-replay", "")
	stop()
	w.ends(job, w.runs(job, report.Replay{}), report.Replay{Done: true})
	r := w.get()
	for _, object := range w.children() {
		if metav1.IsControlledBy(object, r) {
			w.orphan(object)
		}
	}
	w.restore(r)

	w.startOperator()
	require.True(t, metav1.IsControlledBy(w.job(job.Name, job.UID), r))
	require.True(t, metav1.IsControlledBy(w.job(dryRun.Name, ""), r))
	require.False(t, isDone(w.waitFor(reasonStarting)), "the adopted Job's result is not this replay's")
	for _, object := range w.children() {
		require.NotNil(t, metav1.GetControllerOf(object), "%T %s", object, object.GetName())
	}
}
