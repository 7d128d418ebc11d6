package tables

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// paste runs SQL in psql with its defaults, with which it goes on after an error.
func (u *user) paste(sql string) (errors string) {
	_, errors = u.run(`psql -Xq "$DATABASE_URL" <<<"$1"`, sql)
	return errors
}

// The test has a server of its own, because it creates roles with fixed names.
func TestTablesOfRecipesAreClosedToWebRoles(t *testing.T) {
	buildProgram(t)
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true})
	for _, role := range append([]string{database.Owner, "app", "relay"}, facts.WebRoles...) {
		require.NoError(t, server.CreateRole(t.Context(), role))
	}
	u, code := newUserOn(t, server), guideBlocks(t)
	for _, kind := range []string{"TABLES", "FUNCTIONS"} {
		u.sql("ALTER DEFAULT PRIVILEGES GRANT ALL ON " + kind + " TO " + strings.Join(facts.WebRoles, ", "))
	}
	u.run(applyWithFlags + "; " + applyWithFlags + " --table event_queue")
	u.sql(`CREATE TABLE "OutboxEvent" (payload json)`)
	require.Empty(t, u.paste(code("scheduled/table")+code("existing-tables/copy")+code("rows-to-shards/redirect")))
	for _, role := range facts.WebRoles {
		open := u.column("SELECT tablename::text FROM pg_tables WHERE schemaname = 'public' AND " +
			"has_table_privilege('" + role + "', format('%I.%I', schemaname, tablename), 'SELECT, INSERT') AND tablename <> 'relayfleet_destination'")
		require.Equal(t, []string{"OutboxEvent"}, open, role)
		require.False(t, database.Query[bool](t, u.db, "SELECT has_function_privilege($1, 'move_to_queue()', 'EXECUTE')", role))
	}
}

func TestMoveToTheDefaultTableRefusesAnotherPayloadType(t *testing.T) {
	buildProgram(t)
	u := newUser(t)
	u.configure(inRows)
	u.run(apply + " --payload bytea")
	u.run(applyWithFlags + " --table event_queue")
	require.Contains(t, u.paste(guideBlocks(t)("rows-to-shards/redirect")), "the payloads differ in type")
	u.sql("INSERT INTO outbox (event_id, payload) VALUES (gen_random_uuid(), '{}')")
	require.Equal(t, 1, u.rowCount())
}
