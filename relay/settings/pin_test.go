package settings

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyVersion2DemandsAPinForEncodedAvro(t *testing.T) {
	parse := func(version, pins string) (Settings, error) {
		return Parse([]byte("version: " + version + `
table: {schema: public, name: outbox}
topic: orders
ordering: {mode: None}
database: {uriFile: uri}
kafka: {bootstrapServers: ["kafka:9092"]}
schemaRegistry: {url: "http://registry", avroInput: Binary, versions: {` + pins + "}}"))
	}
	_, err := parse("2", "")
	require.ErrorContains(t, err, "schemaRegistry.versions")
	_, err = parse("2", "orders-value: 1")
	require.NoError(t, err)
	for pins, lacksPin := range map[string]bool{"": true, "other-value: 1": true, "orders-value: 1": false} {
		s, err := parse("1", pins)
		require.NoError(t, err)
		require.Equal(t, lacksPin, s.SchemaRegistry.LacksPin(s.Topic), pins)
	}
}
