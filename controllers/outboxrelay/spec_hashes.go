package outboxrelay

import (
	"cmp"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// The operator detects a user's changes by hashes of the spec, which it stores in the Deployment
// and in the status. A fleet that is stored as v1alpha1 may lack mapping.preset and
// kafka.compression, and so may its hashes, although the API server fills both in when it reads the
// fleet. That must not look like a change, which would bypass the upgrade queue or run the
// provisioning Job again.

// podSpecHash is the hash of the part of the spec that affects pods.
func podSpecHash(spec *v1beta1.OutboxRelaySpec, stored string) (string, error) {
	return hashLike(stored, *spec, func(spec *v1beta1.OutboxRelaySpec) any {
		part := podRelevantSpec(spec)
		if !part.Destination.IsProtected() { // Stored hashes treat false as unset.
			part.Destination.Protect = nil
		}
		return part
	})
}

// provisionHash is the hash of the inputs of the provisioning Job.
func provisionHash(spec *v1beta1.OutboxRelaySpec, stored string) (string, error) {
	return hashLike(stored, *spec, func(spec *v1beta1.OutboxRelaySpec) any { return resources.ProvisionInputs(spec) })
}

// hashLike hashes a part of the spec. It returns stored if that is the hash of an equivalent spec.
func hashLike(stored string, spec v1beta1.OutboxRelaySpec, part func(*v1beta1.OutboxRelaySpec) any) (first string, _ error) {
	presets, codecs := []v1beta1.Preset{spec.Mapping.Preset}, []string{spec.Kafka.Compression}
	if spec.Mapping.Preset == v1beta1.PresetRelayfleet {
		presets = append(presets, "")
	}
	if spec.Kafka.Compression == "LZ4" {
		codecs = append(codecs, "")
	}
	for _, preset := range presets {
		for _, codec := range codecs {
			spec.Mapping.Preset, spec.Kafka.Compression = preset, codec
			hash, err := children.HashOf(part(&spec))
			if err != nil || hash == stored {
				return hash, err
			}
			first = cmp.Or(first, hash)
		}
	}
	return first, nil
}
