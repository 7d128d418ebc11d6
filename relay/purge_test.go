package relay

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// The file with the database's URI is missing, so every purge that reaches the store fails.
func TestPurgeWaitsForTheSchemaCheck(t *testing.T) {
	s, err := settings.Parse(fmt.Appendf(nil, `{version: 2, fleet: {name: orders}, table: {schema: public, name: outbox}, topic: orders,
		database: {uriFile: %q}, kafka: {bootstrapServers: ["127.0.0.1:9092"]}, retention: {policy: Delete, sentSeconds: 60}}`,
		filepath.Join(t.TempDir(), "uri")))
	require.NoError(t, err)
	r, err := Open(s, Options{Name: "relay"})
	require.NoError(t, err)
	t.Cleanup(r.Close)
	_, _, err = r.store.Purge(t.Context())
	require.Error(t, err)

	_, more, err := r.pipelineConfig(0).Purge(t.Context())
	require.NoError(t, err, "the purge has reached the store, although no check has confirmed the mark")
	require.False(t, more)
}
