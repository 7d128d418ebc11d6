package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// A bytea column would drop one of each two backslashes, and refuse the other escapes.
func TestNewTableKeepsTheEscapesOfADocument(t *testing.T) {
	t.Parallel()
	const document = `{"path": "C:\\temp",  "note": "say \"hi\"\n", "city": "Z\u00fcrich"}`
	d, use := database.NewEmpty(t, publicOutbox), byShard
	d.Mapping, use.Preset = settings.PresetQueue.Mapping(), "Queue"
	printed := find(checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use)), problem.TableMissing).Statements[0]
	for way, create := range map[string]func(){
		"apply": func() { apply(t, ownerChecker(t, d, use), false, "") },
		"check": func() { database.Exec(t, d.Owner, printed) },
	} {
		create()
		stored := database.Query[string](t, d.Owner, "INSERT INTO outbox (payload) VALUES ('"+document+"') RETURNING payload::text")
		require.Equal(t, document, stored, way) //nolint:testifylint // The bytes must be equal, not only the JSON.
		database.Exec(t, d.Owner, "DROP TABLE outbox")
	}
}
