package resources

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// PodMonitorKind identifies the kind PodMonitor. It is used unstructured, to avoid a dependency on
// the Prometheus operator's modules.
var PodMonitorKind = schema.GroupVersionKind{Group: "monitoring.coreos.com", Version: "v1", Kind: "PodMonitor"}

// PodMonitor lets the Prometheus operator find the relays' metrics.
func PodMonitor(relay *v1beta1.OutboxRelay) *unstructured.Unstructured {
	endpoint := map[string]any{
		"port": metricsPortName,
		// Add the fleet's name as the label "name", to match the operator's own metrics.
		"relabelings": []any{map[string]any{
			"sourceLabels": []any{"__meta_kubernetes_pod_label_app_kubernetes_io_instance"}, "targetLabel": "name",
		}},
	}
	if every := relay.Spec.PodMonitor.IntervalSeconds; every != 0 {
		endpoint["interval"] = fmt.Sprintf("%ds", every)
	}
	object := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{
		"selector":            map[string]any{"matchLabels": untyped(Selector(relay))},
		"podMetricsEndpoints": []any{endpoint},
	}}}
	object.SetGroupVersionKind(PodMonitorKind)
	object.SetNamespace(relay.Namespace)
	object.SetName(Name(relay))
	object.SetLabels(withCommonLabels(relay, labels.Merge(stringMap(relay.Spec.PodMonitor.Labels), childLabels(relay))))
	object.SetAnnotations(commonAnnotations(relay))
	object.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(relay, v1beta1.SchemeGroupVersion.WithKind("OutboxRelay"))})
	return object
}

func untyped(set labels.Set) map[string]any {
	all := make(map[string]any, len(set))
	for name, value := range set {
		all[name] = value
	}
	return all
}
