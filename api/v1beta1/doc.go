// Package v1beta1 defines the OutboxRelay and OutboxReplay resources.
//
// Three fields have a schema default, so that a fleet stores their values: mapping.preset,
// kafka.compression and destination.protect. Other optional fields stay unset, and the Effective
// methods apply their defaults.
//
// Field comments become the text of kubectl explain and docs/reference/fields.md. A
// closing "Default: ..." sentence fills that page's default column. hack/versions joins the
// lines of a paragraph, and keeps those of lists and indented examples.
//
// +kubebuilder:object:generate=true
// +kubebuilder:ac:generate=true
// +groupName=outbox.relayfleet.io
package v1beta1
