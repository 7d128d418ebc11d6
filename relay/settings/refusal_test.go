package settings

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A refusal names the unsupported keys and reveals nothing else of the file.
func TestRefusalNamesUnsupportedKeys(t *testing.T) {
	t.Parallel()
	const head = `
version: 2
fleet: {namespace: shop, name: orders, uid: u-1}
table: {schema: public, name: outbox}
topic: orders
database: {uriFile: /uri}
kafka: {bootstrapServers: ["kafka:9092"]}
`
	for name, tc := range map[string]struct {
		more string
		want []string
	}{
		"a key":             {"shards: 3", []string{"shards"}},
		"a key below":       {"ordering: {mode: Key, shards: 3}", []string{"ordering.shards"}},
		"a type":            {"batchSize: {rows: 3}", []string{"batchSize"}},
		"a key in a list":   {"mapping: {headers: [{name: a, b: c}, {name: d, b: c}]}", []string{"mapping.headers"}},
		"several":           {"shards: 3\nretry: {jitter: {percent: 3}}\nbatchSize: 7", []string{"retry.jitter", "shards"}},
		"a value":           {"mapping: {preset: Newest}", []string{"mapping.preset"}},
		"a bound":           {"batchSize: 20000", []string{"batchSize"}},
		"a version of file": {"", []string{"version"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			data := []byte(head + tc.more)
			if name == "a version of file" {
				data = []byte("version: 3" + head[len("\nversion: 2"):])
			}
			_, err := Parse(data)
			require.Error(t, err)
			require.Equal(t, UnsupportedSettings{Fleet{Namespace: "shop", Name: "orders", UID: "u-1"}, Hash(data), tc.want}, Refused(data))
		})
	}
	require.Empty(t, Refused([]byte("\x00")).Keys)
}
