package schema_test

import (
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// ownSchemas lists the schemas of the own tables, in the order crashes, destination, journal and
// replay.
const ownSchemas = "SELECT string_agg(schemaname, ' ' ORDER BY tablename, schemaname) FROM pg_tables WHERE tablename LIKE 'relayfleet%'"

func newWithoutTable(t *testing.T) (database.Database, schema.Use) {
	d, use := database.NewEmpty(t, publicOutbox), byShard
	d.Mapping, use.Preset = settings.PresetQueue.Mapping(), "Queue"
	return d, use
}

func TestPrintedQueueTakesWhatORMsSend(t *testing.T) {
	t.Parallel()
	d, use := newWithoutTable(t)
	ddl, err := schema.Changes{Role: d.Role, Payload: "json", OwnSchema: true}.Print("Queue", d.Table, schema.Use{})
	require.NoError(t, err)
	const payload = `{"b": "say \"hi\"\n\\",  "a": 1.0}`
	database.Exec(t, d.Owner, ddl+"INSERT INTO outbox (key, payload, headers, created_at) VALUES ('k', '"+payload+"', 'null', NULL), ('k', '2', '[]', DEFAULT)")
	require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use)).Findings)
	require.Equal(t, []string{payload, "2"}, drain(t, d)["k"])
	require.Equal(t, "relayfleet relayfleet relayfleet", database.Query[string](t, d.Owner, ownSchemas))

	_, err = schema.Changes{Payload: "xml"}.Print("Queue", d.Table, schema.Use{})
	require.ErrorContains(t, err, "none of json, jsonb, text and bytea")
}

func TestSeveralRunsCreateOneTable(t *testing.T) {
	t.Parallel()
	d, use := newWithoutTable(t)
	var runs sync.WaitGroup
	roles := []string{"", database.Owner, d.Role, d.Role}
	errs := make([]error, len(roles))
	for i, role := range roles {
		checker := ownerChecker(t, d, use)
		runs.Go(func() {
			report, err := checker.Apply(t.Context(), schema.Changes{Role: role, Payload: "json", OwnSchema: true, Show: func(string) {}})
			errs[i] = errors.Join(err, schema.Blocks(report.Findings))
		})
	}
	runs.Wait()
	require.NoError(t, errors.Join(errs...))
	require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use)).Findings)
	require.Equal(t, "json", database.Query[string](t, d.Owner, "SELECT pg_typeof((NULL::outbox).payload)::text"))
	require.Equal(t, "relayfleet relayfleet relayfleet", database.Query[string](t, d.Owner, ownSchemas))
}

func TestOwnTablesGoBesideTheOutboxIfTheirSchemaIsClosed(t *testing.T) {
	t.Parallel()
	for name, setup := range map[string]string{
		"no CREATE on the database": "SELECT",
		"another owner's tables":    "CREATE SCHEMA relayfleet; CREATE TABLE relayfleet.relayfleet_crashes (); CREATE TABLE relayfleet.relayfleet_replay ()",
	} {
		t.Run(name, func(t *testing.T) {
			d, use := newWithoutTable(t)
			database.Exec(t, d.Owner, setup+"; GRANT ALL ON SCHEMA public TO "+d.Role)
			checker := relayRoleChecker(t, d, use)
			require.Contains(t, requireApplied(t, checker, schema.Changes{Role: d.Role, OwnSchema: true}), "created beside the outbox")
			require.Equal(t, 3, strings.Count(database.Query[string](t, d.Owner, ownSchemas), "public"))
		})
	}
}

// relayRoleChecker applies with the relay's own login, as relay --create does.
func relayRoleChecker(t *testing.T, d database.Database, use schema.Use) *schema.Checker {
	t.Helper()
	return schema.New(database.Open(t, schema.AdminConfig(d.Config(), d.URIFile)), d.Table, d.Mapping, use)
}
