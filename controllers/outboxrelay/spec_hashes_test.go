package outboxrelay

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

func TestHashesOfASpecThatWasStoredWithoutDefaultsStillMatch(t *testing.T) {
	for name, hash := range map[string]func(*v1beta1.OutboxRelaySpec, string) (string, error){
		"pods": podSpecHash, "provision": provisionHash,
	} {
		spec := &outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Provision.Table = &v1beta1.ProvisionTable{} }).Spec
		stored, err := hash(spec, "")
		require.NoError(t, err)
		matches := func() bool {
			current, err := hash(spec, stored)
			require.NoError(t, err)
			return current == stored
		}
		spec.Mapping.Preset, spec.Kafka.Compression, spec.Destination.Protect = v1beta1.PresetRelayfleet, "LZ4", new(false)
		require.True(t, matches(), name)
		spec.Mapping.Preset = v1beta1.PresetQueue
		require.False(t, matches(), name)
	}
}
