package v1beta1

import (
	"cmp"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
)

// SetDefaults does what the API server does to the spec of a new OutboxRelay of this version. It is for tools that read a
// manifest before a server has seen it.
func SetDefaults(spec *v1alpha1.OutboxRelaySpec) {
	spec.Mapping.Preset = cmp.Or(spec.Mapping.Preset, v1alpha1.PresetQueue)
	spec.Kafka.Compression = cmp.Or(spec.Kafka.Compression, "None")
	spec.Destination.Protect = cmp.Or(spec.Destination.Protect, new(true))
}
