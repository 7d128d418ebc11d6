package outboxrelay

import (
	"context"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/children"
)

// The API server writes three defaults into every spec that it reads. An earlier CRD left them out, and the settings, the pod
// template and the inputs of provisioning are known by hashes. So a default that has only become explicit would replace the
// relays, and as a change by the user it would even bypass the upgrade queue.

// keepSpelling leaves those defaults out of the reconcile's copy of the spec, unless the Deployment was made with them written out.
// Either spelling means the same to the relays of every version.
func (r *reconciler) keepSpelling(_ context.Context, s *relayScope) error {
	all := spellings(s.relay.Spec)
	s.relay.Spec = all[0]
	if s.deployment == nil {
		return nil
	}
	for _, spec := range all {
		hash, err := children.HashOf(podRelevantSpec(&spec))
		if err != nil {
			return err
		}
		if hash == s.deploymentAnnotations()[annotationSpec] {
			s.relay.Spec = spec
			break
		}
	}
	return nil
}

// spellings returns the ways to write a spec for an earlier CRD. The first has none of the defaults of v1alpha1.
func spellings(spec v1alpha1.OutboxRelaySpec) (all []v1alpha1.OutboxRelaySpec) {
	if !spec.Destination.IsProtected() {
		spec.Destination.Protect = nil
	}
	presets, codecs := []v1alpha1.Preset{spec.Mapping.Preset}, []string{spec.Kafka.Compression}
	if spec.Mapping.Preset == v1alpha1.PresetRelayfleet {
		presets = []v1alpha1.Preset{"", v1alpha1.PresetRelayfleet}
	}
	if spec.Kafka.Compression == "LZ4" {
		codecs = []string{"", "LZ4"}
	}
	for _, preset := range presets {
		for _, codec := range codecs {
			spec.Mapping.Preset, spec.Kafka.Compression = preset, codec
			all = append(all, spec)
		}
	}
	return all
}
