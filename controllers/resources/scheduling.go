package resources

import (
	"encoding/json"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"
	applymetav1 "k8s.io/client-go/applyconfigurations/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// labelRevision lets a rollout spread the new pods without counting the old ones. matchLabelKeys
// would too, but the API server copies its keys into a pod's selector and then refuses to restore that pod.
const labelRevision = "outbox.relayfleet.io/revision"

func revision(relay *v1alpha1.OutboxRelay, fleet Fleet) string {
	parts := []any{fleet.Image, fleet.Settings, relay.Spec.Pod}
	if relay.Spec.LogLevel == v1alpha1.LogDebug { // The default adds nothing, or an upgrade would replace all relays.
		parts = append(parts, relay.Spec.LogLevel)
	}
	if relay.Spec.ServiceAccount != nil { // Only a new pod gets a changed role.
		parts = append(parts, relay.Spec.ServiceAccount)
	}
	data, _ := json.Marshal(parts) // API types always encode.
	return settings.Hash(data)
}

func addScheduling(spec *applycorev1.PodSpecApplyConfiguration, relay *v1alpha1.OutboxRelay, fleet Fleet) {
	peers := labels.Merge(Selector(relay), labels.Set{labelRevision: revision(relay, fleet)})
	for _, topology := range []string{corev1.LabelTopologyZone, corev1.LabelHostname} {
		spec.WithTopologySpreadConstraints(applycorev1.TopologySpreadConstraint().
			WithMaxSkew(1).
			WithTopologyKey(topology).
			WithWhenUnsatisfiable(corev1.ScheduleAnyway).
			WithLabelSelector(applymetav1.LabelSelector().WithMatchLabels(peers)))
	}
	wanted := relay.Spec.Pod.Scheduling
	platform := labels.Set{corev1.LabelOSStable: string(corev1.Linux)}
	if fleet.Architecture != "" {
		platform[corev1.LabelArchStable] = fleet.Architecture
	}
	spec.WithNodeSelector(labels.Merge(platform, stringMap(wanted.NodeSelector)))
	if wanted.PriorityClassName != "" {
		spec.WithPriorityClassName(wanted.PriorityClassName)
	}
	for _, t := range wanted.Tolerations {
		spec.WithTolerations(toleration(t))
	}
}

func toleration(t v1alpha1.Toleration) *applycorev1.TolerationApplyConfiguration {
	result := applycorev1.Toleration()
	if t.Key != "" {
		result.WithKey(t.Key)
	}
	if t.Operator != "" {
		result.WithOperator(corev1.TolerationOperator(t.Operator))
	}
	if t.Value != "" {
		result.WithValue(string(t.Value))
	}
	if t.Effect != "" {
		result.WithEffect(corev1.TaintEffect(t.Effect))
	}
	if t.TolerationSeconds != nil {
		result.WithTolerationSeconds(*t.TolerationSeconds)
	}
	return result
}
