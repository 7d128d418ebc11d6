package resources

import (
	"encoding/json"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// annotationCommonKeys records which labels and annotations of a child came from
// spec.commonMetadata. The operator can then remove them later without touching those of other
// tools, even from a child that it no longer applies or that was restored from a backup.
const annotationCommonKeys = "outbox.relayfleet.io/common-metadata"

type commonKeys struct {
	Labels      []string `json:"labels,omitempty"`
	Annotations []string `json:"annotations,omitempty"`
}

// commonLabels returns the labels of spec.commonMetadata. It drops any that would override the
// operator's own labels, as a safeguard in addition to the CRD's validation.
func commonLabels(relay *v1beta1.OutboxRelay) map[string]string {
	common := stringMap(relay.Spec.CommonMetadata.Labels)
	for key := range childLabels(relay) {
		delete(common, key)
	}
	return common
}

func withCommonLabels(relay *v1beta1.OutboxRelay, own labels.Set) labels.Set {
	return labels.Merge(commonLabels(relay), own)
}

// commonAnnotations returns the annotations of spec.commonMetadata, plus annotationCommonKeys. The
// result is nil for a fleet without common metadata, whose children stay as they are.
func commonAnnotations(relay *v1beta1.OutboxRelay) map[string]string {
	annotations := stringMap(relay.Spec.CommonMetadata.Annotations)
	keys := commonKeys{slices.Sorted(maps.Keys(commonLabels(relay))), slices.Sorted(maps.Keys(annotations))}
	if len(keys.Labels)+len(keys.Annotations) == 0 {
		return nil
	}
	data, _ := json.Marshal(keys) // Strings always encode.
	annotations[annotationCommonKeys] = string(data)
	return annotations
}

// WithCommonMetadata returns the labels and annotations of an existing child, updated to the
// current spec.commonMetadata. Keys that the user has removed from that field are dropped.
func WithCommonMetadata(relay *v1beta1.OutboxRelay, child metav1.Object) (newLabels, newAnnotations map[string]string) {
	var earlier commonKeys
	_ = json.Unmarshal([]byte(child.GetAnnotations()[annotationCommonKeys]), &earlier) // Without the list, nothing is removed.
	return replaceKeys(child.GetLabels(), earlier.Labels, commonLabels(relay)),
		replaceKeys(child.GetAnnotations(), append(earlier.Annotations, annotationCommonKeys), commonAnnotations(relay))
}

func replaceKeys(current map[string]string, removed []string, added map[string]string) map[string]string {
	kept := maps.Clone(current)
	for _, key := range removed {
		delete(kept, key)
	}
	return labels.Merge(kept, added)
}

// FleetLabels select the children of a fleet and those of its replays.
func FleetLabels(relay *v1beta1.OutboxRelay) labels.Set {
	all := childLabels(relay)
	delete(all, labelComponent)
	return all
}

// PodOverrides returns spec.pod with spec.commonMetadata merged in. Callers hash the merged result,
// so moving a label from one field to the other does not restart the relays.
func PodOverrides(spec *v1beta1.OutboxRelaySpec) v1beta1.PodOverrides {
	pod := spec.Pod
	pod.Labels = overlay(spec.CommonMetadata.Labels, pod.Labels)
	pod.Annotations = overlay(spec.CommonMetadata.Annotations, pod.Annotations)
	return pod
}

// overlay merges two maps, and above wins. It keeps a nil map nil, because an empty one would
// change the hash of the spec.
func overlay[V any](below, above map[string]V) map[string]V {
	if len(below) == 0 {
		return above
	}
	all := maps.Clone(below)
	maps.Copy(all, above)
	return all
}

// podTemplate returns a template that has the user's labels and annotations, and the operator's own
// labels.
func podTemplate(relay *v1beta1.OutboxRelay, own labels.Set) *applycorev1.PodTemplateSpecApplyConfiguration {
	pod := PodOverrides(&relay.Spec)
	return applycorev1.PodTemplateSpec().WithLabels(labels.Merge(stringMap(pod.Labels), own)).WithAnnotations(stringMap(pod.Annotations))
}
