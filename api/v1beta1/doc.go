// Package v1beta1 defines the OutboxRelay and OutboxReplay resources with the defaults that the manual recommends: preset
// Queue, no compression, and a protected destination. The API server applies them.
//
// Spec and status have the types of package v1alpha1, because both versions have the same fields.
//
// +kubebuilder:object:generate=true
// +groupName=outbox.relayfleet.io
package v1beta1
