package v1beta1

import "cmp"

// SetDefaults does what the API server does to the spec of a new OutboxRelay. It is for tools that
// read a manifest before a server has seen it.
func SetDefaults(spec *OutboxRelaySpec) {
	spec.Mapping.Preset = cmp.Or(spec.Mapping.Preset, PresetQueue)
	spec.Kafka.Compression = cmp.Or(spec.Kafka.Compression, "None")
	spec.Destination.Protect = cmp.Or(spec.Destination.Protect, new(true))
}
