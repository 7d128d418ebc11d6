package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestWritableSearchPathWarnsWithRevoke(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	admin := d.Connect(t, "postgres")
	expand := strings.NewReplacer("%role", d.Role, "%other", `"Other `+d.Role+`"`, "%owner", database.Owner).Replace
	database.Exec(t, admin, expand(`CREATE ROLE %other; CREATE SCHEMA "On path"; CREATE SCHEMA off_path;
		GRANT USAGE ON SCHEMA "On path", off_path TO PUBLIC; ALTER ROLE %role SET search_path = public, "On path"`))
	checker := newChecker(d, d.Open(t))

	database.Exec(t, admin, expand(`GRANT CREATE ON SCHEMA off_path TO PUBLIC; GRANT CREATE ON SCHEMA public, "On path" TO %owner, postgres`))
	require.Empty(t, checkAll(t, checker).Findings, "owners, superusers and schemas off the path are not reported")

	for name, test := range effort.Only(map[string]struct{ grant, revoke string }{
		"all roles": {`public TO PUBLIC`, `"public" FROM PUBLIC;`},
		"one role":  {`"On path" TO %other`, `"On path" FROM %other;`},
		"a grant that was passed on": {
			`public TO %other WITH GRANT OPTION; SET ROLE %other; GRANT CREATE ON SCHEMA public TO %role; RESET ROLE`,
			`"public" FROM %other CASCADE;`,
		},
	}, "all roles") {
		t.Run(name, func(t *testing.T) {
			database.Exec(t, admin, expand("GRANT CREATE ON SCHEMA "+test.grant))
			require.NoError(t, checker.Check(t.Context()), "the finding must not stop relays")
			found := find(checkAll(t, checker), problem.SearchPathWritable)
			require.NotNil(t, found)
			require.Equal(t, schema.Warning, found.Severity)
			require.Contains(t, found.Statements, expand("REVOKE CREATE ON SCHEMA "+test.revoke))
			shown, _ := apply(t, ownerChecker(t, d, schema.Use{}), false, "")
			require.Empty(t, shown, "apply must not revoke")
			database.Exec(t, admin, strings.Join(found.Statements, "\n"))
			require.Empty(t, checkAll(t, checker).Findings)
		})
	}
}

func TestSchemaOfAnotherRoleOnSearchPathWarns(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	// The default search path begins with the schema of the role's own name.
	database.Exec(t, d.Connect(t, "postgres"), strings.ReplaceAll(
		"CREATE ROLE other_%role; CREATE SCHEMA %role AUTHORIZATION other_%role; GRANT USAGE ON SCHEMA %role TO PUBLIC", "%role", d.Role))
	found := find(checkAll(t, newChecker(d, d.Open(t))), problem.SearchPathWritable)
	require.NotNil(t, found)
	require.Contains(t, found.Message, "other_"+d.Role)
	require.Empty(t, found.Statements)
}

func TestCheckKeepsSearchPathOfRole(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, `ALTER TABLE outbox ADD CHECK (status IS NULL OR current_setting('search_path') = '"$user", public')`)
	require.NoError(t, newChecker(d, d.Open(t)).Check(t.Context()))
}
