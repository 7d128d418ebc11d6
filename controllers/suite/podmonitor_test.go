package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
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

// The relays run whether or not the cluster has the kind, and the mistake is named.
func TestPodMonitorFollowsSpec(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.PodMonitor.Mode = v1beta1.ModeCreate }))
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonPodMonitorUnknown)

	scheme := runtime.NewScheme()
	require.NoError(t, apiextensionsv1.AddToScheme(scheme))
	definitions, err := client.New(adminConfig, client.Options{Scheme: scheme})
	require.NoError(t, err)
	require.NoError(t, definitions.Create(t.Context(), podMonitors()))
	monitor := &unstructured.Unstructured{}
	monitor.SetGroupVersionKind(resources.PodMonitorKind)
	served := func() bool {
		err := admin.List(t.Context(), listOf(monitor), client.InNamespace(f.namespace))
		return err == nil
	}
	require.Eventually(t, served, waitTimeout, waitInterval)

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

	require.NoError(t, definitions.Delete(t.Context(), podMonitors()))
	require.Eventually(t, func() bool { return !served() }, waitTimeout, waitInterval)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.PodMonitor.IntervalSeconds = 30 })
	f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonPodMonitorUnknown)
	require.NoError(t, definitions.Create(t.Context(), podMonitors()))
	require.Eventually(t, func() bool { return f.child(monitor) }, waitTimeout, waitInterval)

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.PodMonitor = v1beta1.PodMonitor{} })
	require.Eventually(t, func() bool { return !f.child(monitor) }, waitTimeout, waitInterval)
}

func listOf(object *unstructured.Unstructured) *unstructured.UnstructuredList {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(object.GroupVersionKind())
	return list
}
