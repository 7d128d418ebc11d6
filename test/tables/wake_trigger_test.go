package tables

import (
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// testWakeTrigger has a server of its own, because the shared one allows prepared transactions.
func testWakeTrigger(u *user) {
	t := u.t
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true})
	require.NoError(t, server.CreateRole(t.Context(), database.Owner))
	d := database.NewEmptyOn(t, server, outbox.Table{Schema: "public"})
	u.url, u.db = d.URI(database.Owner), d.Owner
	hasTrigger := func() bool {
		return database.Query[bool](t, u.db, "SELECT EXISTS (SELECT FROM pg_trigger WHERE tgname = 'relayfleet_wake')")
	}
	configure := func(lines string) {
		u.run(`printf 'version: 2\ndestination: {protect: false}\ntable: {schema: public, name: outbox}\ntopic: orders\n%s\n' "$1" > relay.yaml`, lines)
	}

	for _, preset := range []string{"Queue", "Relayfleet"} {
		u.sql("DROP TABLE IF EXISTS outbox")
		mapping := "mapping: {preset: " + preset + "}\n" + map[string]string{"Relayfleet": "ordering: {mode: None}\n"}[preset]
		configure(mapping)
		u.run(drain + " --create")
		require.True(t, hasTrigger())

		u.sql("DROP TRIGGER relayfleet_wake ON outbox")
		_, log := u.run(drain + " --create")
		assert.NotContains(t, log, "found a problem")
		report, _ := u.run(check)
		assert.Regexp(t, "(?s)nothing is wrong.*info RelaysPoll", report)
		unused := []string{"wakeUp: {mode: Poll}", "wakeUp: {mode: Notify, channel: c}"}
		if preset == "Relayfleet" {
			unused = []string{"database: {pooling: Transaction}"}
		}
		for _, setting := range unused {
			configure(mapping + setting)
			_, said := u.run(apply)
			assert.NotContains(t, said, "RelaysPoll")
		}
		require.False(t, hasTrigger())

		configure(mapping)
		u.run(apply)
		require.True(t, hasTrigger())
	}
}
