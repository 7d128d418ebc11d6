package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

func TestDefaultGrantsNameRolesOtherThanTheApplication(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, publicOutbox)
	d.Mapping = settings.PresetQueue.Mapping()
	ddl, err := tablesql.Print("Queue", d.Table, d.Role, schema.Use{})
	require.NoError(t, err)
	execAsSuperuser(t, d, `CREATE ROLE anon; CREATE ROLE authenticator LOGIN NOINHERIT IN ROLE anon; GRANT anon TO shop;
		CREATE ROLE %role_app LOGIN; CREATE ROLE %role_reports LOGIN; CREATE ROLE %role_outsider;
		GRANT USAGE ON SCHEMA public TO anon, %role_app, %role_reports;
		ALTER DEFAULT PRIVILEGES FOR ROLE shop IN SCHEMA public GRANT ALL ON TABLES TO anon, %role;
		ALTER DEFAULT PRIVILEGES FOR ROLE shop GRANT SELECT, INSERT ON TABLES TO %role_app;
		ALTER DEFAULT PRIVILEGES FOR ROLE shop GRANT SELECT ON TABLES TO %role_reports, %role_outsider`)
	// The printed DDL revokes the access that anon has to a table that the user has written.
	database.Exec(t, d.Owner, ddl+"GRANT ALL ON outbox, relayfleet_crashes, relayfleet_replay TO anon")
	checker := schema.New(d.Open(t), d.Table, d.Mapping, byShard)

	found := find(checkAll(t, checker), problem.DefaultGrants)
	require.Equal(t, schema.Warning, found.Severity)
	require.Contains(t, found.Message, `: "anon" (DELETE, INSERT, SELECT, TRUNCATE, UPDATE), "`+d.Role+`_reports" (SELECT).`)
	require.Regexp(t, "dumps .* pg_read_all_data", found.Advice)
	require.Equal(t, `REVOKE ALL ON TABLE public.outbox, public.relayfleet_crashes, public.relayfleet_replay FROM "anon";`, found.Statements[0])

	database.Exec(t, d.Owner, "ALTER DEFAULT PRIVILEGES IN SCHEMA public REVOKE ALL ON TABLES FROM anon")
	require.Equal(t, found, find(checkAll(t, checker), problem.DefaultGrants), "the table keeps its grants")

	database.Exec(t, d.Owner, rowSecurity+"CREATE POLICY relays ON outbox TO "+d.Role+" USING (true)")
	require.NotContains(t, find(checkAll(t, checker), problem.DefaultGrants).Statements[0], "outbox")

	database.Exec(t, d.Owner, strings.Join(found.Statements, "")+"GRANT UPDATE, DELETE ON outbox TO "+d.Role+"_app")
	require.Empty(t, checkAll(t, checker).Findings, "the only writer is the application")
}
