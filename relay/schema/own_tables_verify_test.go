//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestDroppedObjectsNameTheLikelyCause(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, threeEvents+"DROP TABLE relayfleet_crashes, relayfleet_replay; DROP INDEX outbox_shards")
	relay := schema.New(d.Open(t), d.Table, d.Mapping, byShard)
	require.ErrorContains(t, relay.Check(t.Context()), "an ORM's migration has probably dropped it: schema apply --own-schema")
	checked := checkAll(t, relay)
	for _, code := range []problem.Code{problem.TableMissing, problem.IndexMissing, problem.AuditTableMissing} {
		require.Contains(t, find(checked, code).Message, "an ORM's migration")
	}
	requireApplied(t, ownerChecker(t, d, byShard), schema.Changes{Role: d.Role, OwnSchema: true})
	require.Empty(t, checkAll(t, relay).Findings)
	require.Equal(t, "relayfleet public relayfleet", database.Query[string](t, d.Owner, ownSchemas))

	database.Exec(t, d.Owner, "REVOKE USAGE ON SCHEMA relayfleet FROM PUBLIC, "+d.Role)
	requireProblem(t, relay.Check(t.Context()), problem.PermissionDenied, "crashes")
	require.Empty(t, runPrintedFixes(t, d, byShard))
}

func TestMissingUsageOnOwnSchemaIsNamed(t *testing.T) {
	t.Parallel()
	d, use := newWithoutTable(t)
	requireApplied(t, ownerChecker(t, d, use), schema.Changes{Role: d.Role, OwnSchema: true})
	database.Exec(t, d.Owner, "REVOKE USAGE ON SCHEMA relayfleet FROM PUBLIC, "+d.Role)
	const cause = `without USAGE on schema "relayfleet" the role may not use table "relayfleet"."relayfleet_crashes"`
	checker := relayRoleChecker(t, d, use)
	require.ErrorContains(t, checker.Check(t.Context()), cause)

	shown, checked := apply(t, checker, false, "")
	require.Empty(t, shown)
	require.ErrorContains(t, checked.Refusal(), cause)

	// A role that may create tables gets its own, and learns why.
	database.Exec(t, d.Owner, "GRANT CREATE ON SCHEMA public TO "+d.Role)
	_, checked = apply(t, checker, true, "")
	require.Contains(t, find(checked, problem.TableMissing).Message, cause)
	for _, f := range checked.Findings {
		require.NotContains(t, f.Message, "ORM")
	}
	_, checked = apply(t, checker, false, "")
	require.NoError(t, schema.Blocks(checked.Findings))
}
