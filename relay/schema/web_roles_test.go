package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// favourWebRoles gives every new table and sequence to three web roles and to the role %role_other.
// Roles belong to the whole server, so parallel tests share the web roles.
func favourWebRoles(t *testing.T, d database.Database) {
	t.Helper()
	execAsSuperuser(t, d, `DO $$ BEGIN CREATE ROLE anonymous; CREATE ROLE authenticated; CREATE ROLE web_anon;
		EXCEPTION WHEN duplicate_object OR unique_violation THEN END $$;
		CREATE ROLE %role_other;
		ALTER DEFAULT PRIVILEGES FOR ROLE shop GRANT ALL ON TABLES TO anonymous, authenticated, web_anon, %role_other;
		ALTER DEFAULT PRIVILEGES FOR ROLE shop GRANT ALL ON SEQUENCES TO anonymous, authenticated, web_anon, %role_other`)
}

// grantedRelations names the tables and sequences on which the role itself has a privilege.
func grantedRelations(t *testing.T, d database.Database, role string) []string {
	t.Helper()
	return database.Query[[]string](t, d.Owner, `SELECT ARRAY(SELECT DISTINCT c.relname::text FROM pg_class AS c, aclexplode(c.relacl) AS a
		WHERE a.grantee = $1::text::regrole ORDER BY 1)`, role)
}

func newQueueForWebRoles(t *testing.T, table outbox.Table) (database.Database, schema.Use) {
	t.Helper()
	d, use := database.NewEmpty(t, table), exactlyOnce
	d.Mapping, use.Preset, use.ProtectsDestination = settings.PresetQueue.Mapping(), "Queue", true
	favourWebRoles(t, d)
	return d, use
}

func TestApplyRevokesWebRolesAsItCreatesTables(t *testing.T) {
	t.Parallel()
	d, use := newQueueForWebRoles(t, outbox.Table{Schema: "Shop's", Name: `$create_private$ "%s`})
	execAsSuperuser(t, d, "GRANT authenticated TO %role")
	requireNoAccess := func(string) {
		require.Empty(t, grantedRelations(t, d, "authenticated"))
		require.Empty(t, grantedRelations(t, d, "web_anon"))
		require.Empty(t, grantedRelations(t, d, "anonymous"))
	}
	_, err := ownerChecker(t, d, use).Apply(t.Context(), schema.Changes{Role: d.Role, OwnSchema: true, Show: requireNoAccess})
	require.NoError(t, err)
	requireNoAccess("")
	require.Len(t, grantedRelations(t, d, d.Role+"_other"), 6, "the outbox, its sequence and four own tables")
	require.NoError(t, schema.New(d.Open(t), d.Table, d.Mapping, use).Check(t.Context()), "a relay that is a member of a web role works")
}

func TestApplyLeavesWebRolesAnExistingTable(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, publicOutbox)
	d.Mapping = withoutStatus(settings.PresetDebezium)
	favourWebRoles(t, d)
	database.Exec(t, d.Owner, "CREATE TABLE outbox"+debeziumColumns)
	apply(t, ownerChecker(t, d, byShard), false, d.Role)

	require.Contains(t, grantedRelations(t, d, d.Role+"_other"), "outbox_seq_seq")
	require.Equal(t, []string{"outbox"}, grantedRelations(t, d, "authenticated"))
	database.Exec(t, d.Connect(t, "postgres"), "GRANT USAGE ON SCHEMA public TO authenticated; SET ROLE authenticated;"+
		"INSERT INTO outbox VALUES (gen_random_uuid(), 'order', '7', 'placed', '{}')")
}

func TestPrintedFixRevokesWebRolesOnlyFromNewTables(t *testing.T) {
	t.Parallel()
	d, use := newQueueForWebRoles(t, publicOutbox)
	checker := schema.New(d.Open(t), d.Table, d.Mapping, use)
	// Like psql, paste sends one statement at a time, and goes on after an error.
	paste := func(statements []string) {
		for _, statement := range statements {
			for block := range strings.SplitAfterSeq(strings.ReplaceAll(statement, "DO $", "\x00DO $"), "$create_private$;") {
				for part := range strings.SplitSeq(block, "\x00") {
					_, _ = d.Owner.Exec(t.Context(), part)
				}
			}
		}
	}
	fix := find(checkAll(t, checker), problem.TableMissing).Statements
	paste(fix)
	fix = append(fix, find(checkAll(t, checker), problem.DestinationTableMissing).Statements...)
	paste(fix)
	all := grantedRelations(t, d, d.Role+"_other")
	require.Len(t, all, 6)
	require.Empty(t, grantedRelations(t, d, "authenticated"))

	database.Exec(t, d.Owner, "GRANT SELECT ON "+strings.Join(all, ", ")+" TO authenticated")
	paste(fix)
	require.Equal(t, all, grantedRelations(t, d, "authenticated"))
}

// The role anon does not exist here. The statements are split as migration tools do it.
func TestPrintedDDLRevokesWebRolesOnlyFromNewTables(t *testing.T) {
	t.Parallel()
	for _, preset := range settings.Presets() {
		d, _ := newQueueForWebRoles(t, awkwardTable)
		text, err := schema.Changes{Role: d.Role, OwnSchema: true}.Print(preset, d.Table, schema.Use{ExactlyOnce: preset == "Queue"})
		require.NoError(t, err)
		for _, statement := range splitOutsideQuotes(text) {
			database.Exec(t, d.Owner, statement)
		}
		for _, role := range []string{"anonymous", "authenticated", "web_anon"} {
			require.Empty(t, grantedRelations(t, d, role), preset)
		}

		// By default, psql goes on after the error that the table exists.
		database.Exec(t, d.Owner, "GRANT INSERT ON "+d.Table.SQL()+", relayfleet.relayfleet_destination TO authenticated")
		for _, statement := range splitAtLineEnds(text) {
			_, _ = d.Owner.Exec(t.Context(), statement)
		}
		require.Equal(t, []string{d.Table.Name, "relayfleet_destination"}, grantedRelations(t, d, "authenticated"), preset)
	}
}

func TestWebRoleKeepsAccessAsOwnerOrRelay(t *testing.T) {
	t.Parallel()
	t.Run("owner", func(t *testing.T) {
		d, use := newQueueForWebRoles(t, publicOutbox)
		fix := find(checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use)), problem.TableMissing).Statements[0]
		execAsSuperuser(t, d, "GRANT ALL ON SCHEMA public TO web_anon; SET ROLE web_anon;"+fix+"INSERT INTO outbox DEFAULT VALUES")
	})
	t.Run("relay", func(t *testing.T) {
		d, use := newQueueForWebRoles(t, publicOutbox)
		apply(t, ownerChecker(t, d, use), false, "web_anon")
		require.True(t, database.Query[bool](t, d.Owner, "SELECT has_table_privilege('web_anon', 'outbox', 'INSERT')"))
		require.Empty(t, grantedRelations(t, d, "authenticated"))
	})
}
