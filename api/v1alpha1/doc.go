// Package v1alpha1 defines the OutboxRelay and OutboxReplay resources. It is the version
// that is stored, and that operator and plugin use. v1beta1 has the same fields.
//
// Three fields have a schema default, which is all that the versions differ in:
// mapping.preset, kafka.compression and destination.protect. hack/versions adds these
// defaults to the CRD. Other optional fields stay unset, and the Effective methods apply
// their defaults.
//
// Field comments become the text of kubectl explain and docs/reference/fields.md. A
// closing "Default: ..." sentence fills that page's default column. hack/versions joins the
// lines of a paragraph, and keeps those of lists and indented examples.
//
// +kubebuilder:object:generate=true
// +kubebuilder:ac:generate=true
// +groupName=outbox.relayfleet.io
package v1alpha1
