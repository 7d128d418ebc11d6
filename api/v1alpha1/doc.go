// Package v1alpha1 defines the OutboxRelay and OutboxReplay resources.
//
// Optional fields have no schema default, so GitOps tools see no drift and a default
// can change between versions. The Effective methods apply the defaults.
//
// Field comments become the text of kubectl explain and docs/reference/fields.md. A
// closing "Default: ..." sentence fills that page's default column.
//
// +kubebuilder:object:generate=true
// +kubebuilder:ac:generate=true
// +groupName=outbox.relayfleet.io
package v1alpha1
