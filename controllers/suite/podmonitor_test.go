package suite

import (
	"errors"
	"net/http"
	"path"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// podMonitors is a minimal CRD of the kind.
func podMonitors() *apiextensionsv1.CustomResourceDefinition {
	kind := resources.PodMonitorKind
	return &apiextensionsv1.CustomResourceDefinition{
		ObjectMeta: metav1.ObjectMeta{Name: "podmonitors." + kind.Group, Annotations: map[string]string{
			"api-approved.kubernetes.io": "unapproved, a test",
		}},
		Spec: apiextensionsv1.CustomResourceDefinitionSpec{
			Group: kind.Group, Scope: apiextensionsv1.NamespaceScoped,
			Names: apiextensionsv1.CustomResourceDefinitionNames{Plural: "podmonitors", Kind: kind.Kind},
			Versions: []apiextensionsv1.CustomResourceDefinitionVersion{{
				Name: kind.Version, Served: true, Storage: true,
				Schema: &apiextensionsv1.CustomResourceValidation{OpenAPIV3Schema: &apiextensionsv1.JSONSchemaProps{
					Type: "object", XPreserveUnknownFields: new(true),
				}},
			}},
		},
	}
}

func emptyPodMonitor() *unstructured.Unstructured {
	monitor := &unstructured.Unstructured{}
	monitor.SetGroupVersionKind(resources.PodMonitorKind)
	return monitor
}

func (f *fixture) definitions() client.Client {
	scheme := runtime.NewScheme()
	require.NoError(f, apiextensionsv1.AddToScheme(scheme))
	return must(client.New(adminConfig, client.Options{Scheme: scheme}))
}

func (f *fixture) servesPodMonitors() bool {
	return admin.List(f.Context(), listOf(emptyPodMonitor()), client.InNamespace(f.namespace)) == nil
}

func (f *fixture) installPodMonitors() {
	require.NoError(f, f.definitions().Create(f.Context(), podMonitors()))
	require.Eventually(f, f.servesPodMonitors, waitTimeout, waitInterval)
}

func (f *fixture) removePodMonitors() {
	definitions := f.definitions()
	require.NoError(f, definitions.Delete(f.Context(), podMonitors()))
	require.Eventually(f, func() bool {
		err := definitions.Get(f.Context(), client.ObjectKeyFromObject(podMonitors()), podMonitors())
		return apierrors.IsNotFound(err) && !f.servesPodMonitors()
	}, waitTimeout, waitInterval)
}

// The relays run whether or not the cluster has the kind, and the mistake is named.
func TestPodMonitorFollowsSpec(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.PodMonitor.Mode = v1beta1.ModeCreate }))
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonPodMonitorUnknown)

	f.installPodMonitors()
	monitor := emptyPodMonitor()

	f.change(func(s *v1beta1.OutboxRelaySpec) {
		s.PodMonitor.IntervalSeconds, s.PodMonitor.Labels = 15, map[string]v1beta1.LabelValue{"release": "prometheus"}
	})
	require.Eventually(t, func() bool { return f.child(monitor) && monitor.GetLabels()["release"] == "prometheus" }, waitTimeout, waitInterval)
	endpoints, _, err := unstructured.NestedSlice(monitor.Object, "spec", "podMetricsEndpoints")
	require.NoError(t, err)
	require.Equal(t, []any{map[string]any{"port": "metrics", "interval": "15s", "relabelings": []any{map[string]any{
		"sourceLabels": []any{"__meta_kubernetes_pod_label_app_kubernetes_io_instance"}, "targetLabel": "name",
	}}}}, endpoints)
	f.wait("not stalled", func(o *v1beta1.OutboxRelay) bool {
		return o.Status.ObservedGeneration == o.Generation && f.conditionOf(o, v1beta1.ConditionStalled) == nil
	})

	f.orphan(monitor)
	o := f.change(func(s *v1beta1.OutboxRelaySpec) { s.PodMonitor.IntervalSeconds = 20 })
	require.Eventually(t, func() bool { return f.child(monitor) && metav1.IsControlledBy(monitor, o) }, waitTimeout, waitInterval)

	f.removePodMonitors()
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.PodMonitor.IntervalSeconds = 30 })
	f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonPodMonitorUnknown)
	f.installPodMonitors()
	require.Eventually(t, func() bool { return f.child(monitor) }, waitTimeout, waitInterval)

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.PodMonitor = v1beta1.PodMonitor{} })
	require.Eventually(t, func() bool { return !f.child(monitor) }, waitTimeout, waitInterval)
}

// The fleet is already deleted, so only its Deployment leads the next operator to the PodMonitor.
// The test does not run beside the others, because one of them needs a cluster without the kind.
func TestPodMonitorGetsItsOwnerVersionIfTheOperatorDiesHalfway(t *testing.T) {
	f := newFixture(t)
	f.installPodMonitors()
	defer f.removePodMonitors()
	deployment, monitor := f.foreignDeployment("orders-relay"), emptyPodMonitor()
	for _, child := range []client.Object{deployment, monitor} {
		child.SetNamespace(f.namespace)
		child.SetName(deployment.Name)
		child.SetLabels(map[string]string{resources.LabelManagedBy: resources.FieldOwner})
		child.SetOwnerReferences([]metav1.OwnerReference{
			{APIVersion: v1beta1.GroupVersion.Group + "/v1alpha1", Kind: "OutboxRelay", Name: "orders", UID: "gone", Controller: new(true)},
		})
		f.create(child)
	}

	var patches atomic.Int32
	f.account = rest.CopyConfig(operator)
	f.account.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(request *http.Request) (*http.Response, error) {
			patchesChild := request.Method == http.MethodPatch && path.Base(request.URL.Path) == "orders-relay"
			if patchesChild && patches.Add(1) > 1 {
				return nil, errors.New("the operator has died")
			}
			return next.RoundTrip(request)
		})
	})
	stop := f.startOperator()
	require.Eventually(t, func() bool { return patches.Load() > 1 }, waitTimeout, waitInterval)
	stop()

	f.account = nil
	f.startOperator()
	isUpdated := func(child client.Object) bool {
		return f.child(child) && metav1.GetControllerOf(child).APIVersion == v1beta1.GroupVersion.String()
	}
	require.Eventually(t, func() bool { return isUpdated(deployment) }, waitTimeout, waitInterval)
	require.True(t, isUpdated(monitor), "the PodMonitor still names its owner as v1alpha1")
}

func listOf(object *unstructured.Unstructured) *unstructured.UnstructuredList {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(object.GroupVersionKind())
	return list
}
