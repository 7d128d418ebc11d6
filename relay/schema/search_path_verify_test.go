//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestCreateOnDatabaseWarnsIfSchemaOnPathIsMissing(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	admin := d.Connect(t, "postgres")
	expand := strings.NewReplacer("%role", d.Role, "%database", database.Query[string](t, admin, "SELECT current_database()::text")).Replace
	findAfter := func(statements string) *schema.Finding {
		database.Exec(t, admin, expand(statements))
		return find(checkAll(t, newChecker(d, d.Open(t))), problem.SearchPathWritable)
	}
	require.Nil(t, findAfter(`GRANT CREATE ON DATABASE "%database" TO %role, `+database.Owner))

	found := findAfter(`CREATE ROLE other_%role; GRANT CREATE ON DATABASE "%database" TO other_%role`)
	require.NotNil(t, found)
	require.Contains(t, found.Message, expand(`"other_%role" by creating the schema "%role"`))
	require.Nil(t, findAfter(strings.Join(found.Statements, "\n")))

	require.NotNil(t, findAfter(`GRANT CREATE ON DATABASE "%database" TO PUBLIC`))
	require.Nil(t, findAfter(`CREATE SCHEMA %role`))
	require.NotNil(t, findAfter(`ALTER ROLE %role SET search_path = public, "A, ""b""", pg_temp`))
	require.Nil(t, findAfter(`CREATE SCHEMA "A, ""b"""`))
}
