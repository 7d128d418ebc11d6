package resources

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

func TestProvisionJobNamesThePayloadType(t *testing.T) {
	for _, c := range []struct {
		preset       v1beta1.Preset
		chosen, want string
	}{{"", "", "json"}, {v1beta1.PresetDebezium, "", "json"}, {v1beta1.PresetDebezium, "Bytea", "bytea"}} {
		var relay v1beta1.OutboxRelay
		relay.Spec.Mapping.Preset = c.preset
		relay.Spec.Provision = v1beta1.Provision{Table: &v1beta1.ProvisionTable{Payload: c.chosen}}
		require.Contains(t, ProvisionJob(&relay, Fleet{}).Spec.Template.Spec.Containers[0].Args, "--payload="+c.want)
	}
}
