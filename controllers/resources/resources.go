// Package resources builds the child objects of an OutboxRelay or OutboxReplay. It is pure.
//
// An apply configuration contains only the fields that the operator owns, so annotations and
// sidecars added by other controllers are kept.
package resources

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	applymetav1 "k8s.io/client-go/applyconfigurations/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

const (
	// FieldOwner is the operator's name as a field manager, user agent and
	// source of events.
	FieldOwner = "relayfleet-controller"

	// LabelManagedBy with the value FieldOwner marks the objects that the operator creates and caches.
	LabelManagedBy = "app.kubernetes.io/managed-by"
	// LabelResource holds the owner's UID, so a recreated OutboxRelay does not mistake its
	// predecessor's pods for its own.
	LabelResource = "outbox.relayfleet.io/resource-uid"

	labelName      = "app.kubernetes.io/name"
	labelInstance  = "app.kubernetes.io/instance"
	labelComponent = "app.kubernetes.io/component"
	labelPartOf    = "app.kubernetes.io/part-of"

	componentRelay = "relay"
	// ComponentReplay distinguishes replay pods from relay pods.
	ComponentReplay = "replay"

	// ReportPort is where a relay serves its report and its probes.
	ReportPort = 8080
	// MetricsPort is where a relay serves its metrics.
	MetricsPort = 9090
	// ContainerName is the relay's container in its pod.
	ContainerName = "relay"
)

// Name is the name of a fleet's Deployment and ServiceAccount. The suffix avoids a clash with an
// application of the same name.
func Name(relay *v1beta1.OutboxRelay) string { return relay.Name + "-relay" }

// Selector selects a fleet's pods. A Deployment's selector is immutable, so these labels must never
// change.
func Selector(relay *v1beta1.OutboxRelay) labels.Set {
	return labels.Set{
		labelName:      "relayfleet",
		labelInstance:  relay.Name,
		labelComponent: componentRelay,
	}
}

func childLabels(relay *v1beta1.OutboxRelay) labels.Set {
	return labels.Merge(Selector(relay), labels.Set{labelPartOf: "relayfleet", LabelManagedBy: FieldOwner})
}

func stringMap[V ~string](typed map[string]V) map[string]string {
	plain := make(map[string]string, len(typed))
	for name, value := range typed {
		plain[name] = string(value)
	}
	return plain
}

func ownerReference(relay *v1beta1.OutboxRelay) *applymetav1.OwnerReferenceApplyConfiguration {
	return applymetav1.OwnerReference().
		WithAPIVersion(v1beta1.SchemeGroupVersion.String()).
		WithKind("OutboxRelay").
		WithName(relay.Name).
		WithUID(relay.UID).
		WithController(true).
		WithBlockOwnerDeletion(true)
}

// Owns reports whether the OutboxRelay controls the object.
func Owns(relay *v1beta1.OutboxRelay, object metav1.Object) bool {
	return metav1.IsControlledBy(object, relay)
}
