package outboxrelay

import (
	"context"
	"slices"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// The API server fills in defaults for mapping.preset, kafka.compression and destination.protect,
// which an earlier CRD left empty. The operator detects changes by hashes, so a default that has
// only become explicit would look like a change by the user. It would replace the relays, and even
// bypass the upgrade queue.

// keepImplicitDefaults removes the explicit defaults from this reconcile's copy of the spec if the
// Deployment was made without them. Both forms mean the same to relays of every version.
func (r *reconciler) keepImplicitDefaults(_ context.Context, s *relayScope) error {
	all := equivalentSpecs(s.relay.Spec)
	s.relay.Spec = all[0]
	if s.deployment == nil {
		return nil
	}
	hasSameSpec := func(spec v1alpha1.OutboxRelaySpec) bool {
		hash, err := children.HashOf(podRelevantSpec(&spec))
		return err == nil && hash == s.deploymentAnnotations()[annotationSpec]
	}
	// As a fallback, compare the rendered settings. They stay the same if the user has only spelled
	// out some other default, although the hash of the spec changes.
	hasSameSettings := func(spec v1alpha1.OutboxRelaySpec) bool {
		rendered, err := resources.RenderSettings(&v1alpha1.OutboxRelay{ObjectMeta: s.relay.ObjectMeta, Spec: spec})
		return err == nil && rendered.Name == resources.SettingsOf(s.deployment).Name
	}
	i := slices.IndexFunc(all, hasSameSpec)
	if i < 0 {
		i = slices.IndexFunc(all, hasSameSettings)
	}
	s.relay.Spec = all[max(i, 0)]
	return nil
}

// equivalentSpecs returns the spec with and without each default that an earlier CRD left empty.
// The first result has preset and compression written out.
func equivalentSpecs(spec v1alpha1.OutboxRelaySpec) (all []v1alpha1.OutboxRelaySpec) {
	if !spec.Destination.IsProtected() {
		spec.Destination.Protect = nil
	}
	presets, codecs := []v1alpha1.Preset{spec.Mapping.Preset}, []string{spec.Kafka.Compression}
	if spec.Mapping.Preset == v1alpha1.PresetRelayfleet {
		presets = append(presets, "")
	}
	if spec.Kafka.Compression == "LZ4" {
		codecs = append(codecs, "")
	}
	for _, preset := range presets {
		for _, codec := range codecs {
			spec.Mapping.Preset, spec.Kafka.Compression = preset, codec
			all = append(all, spec)
		}
	}
	return all
}
