package v1beta1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
)

var (
	// SchemeGroupVersion is the group and version of the kinds in this package.
	SchemeGroupVersion = schema.GroupVersion{Group: v1alpha1.SchemeGroupVersion.Group, Version: "v1beta1"}

	schemeBuilder = runtime.NewSchemeBuilder(func(scheme *runtime.Scheme) error {
		scheme.AddKnownTypes(SchemeGroupVersion, &OutboxRelay{}, &OutboxRelayList{}, &OutboxReplay{}, &OutboxReplayList{})
		metav1.AddToGroupVersion(scheme, SchemeGroupVersion)
		return nil
	})
	// AddToScheme adds the kinds of this package to a scheme.
	AddToScheme = schemeBuilder.AddToScheme
)

// OutboxRelay is a fleet of relays that publish the rows of one PostgreSQL outbox table to Kafka.
//
// +kubebuilder:object:root=true
type OutboxRelay struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitzero"`

	Spec   v1alpha1.OutboxRelaySpec   `json:"spec,omitzero"`
	Status v1alpha1.OutboxRelayStatus `json:"status,omitzero"`
}

// OutboxRelayList is a list of OutboxRelays.
//
// +kubebuilder:object:root=true
type OutboxRelayList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitzero"`
	Items           []OutboxRelay `json:"items"`
}

// OutboxReplay requeues or discards the FAILED events of a fleet.
//
// +kubebuilder:object:root=true
type OutboxReplay struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitzero"`

	Spec   v1alpha1.OutboxReplaySpec   `json:"spec,omitzero"`
	Status v1alpha1.OutboxReplayStatus `json:"status,omitzero"`
}

// OutboxReplayList is a list of OutboxReplays.
//
// +kubebuilder:object:root=true
type OutboxReplayList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitzero"`
	Items           []OutboxReplay `json:"items"`
}
