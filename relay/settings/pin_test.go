package settings

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEncodedAvroNeedsAPin(t *testing.T) {
	parse := func(pins string) (Settings, error) {
		return Parse([]byte(`
version: 2
table: {schema: public, name: outbox}
topic: orders
database: {uriFile: uri}
kafka: {bootstrapServers: ["kafka:9092"]}
schemaRegistry: {url: "http://registry", avroInput: Binary, versions: {` + pins + "}}"))
	}
	_, err := parse("")
	require.ErrorContains(t, err, "schemaRegistry.versions")
	for pins, lacksPin := range map[string]bool{"other-value: 1": true, "orders-value: 1": false} {
		s, err := parse(pins)
		require.NoError(t, err)
		require.Equal(t, lacksPin, s.SchemaRegistry.LacksPin(s.Topic), pins)
	}
}
