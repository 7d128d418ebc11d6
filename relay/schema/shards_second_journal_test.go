package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func journalRecord(schemaName, age string) string {
	return "INSERT INTO " + schemaName + `.relayfleet_journal (outbox, shard, generation, written_by, written_at)
		VALUES ('outbox'::regclass, 0, 1, '1', now() - interval '` + age + "');"
}

// newWithTablesOfAnotherOutbox returns an outbox that relays have served, after the DDL of another
// one has made a second set of own tables.
func newWithTablesOfAnotherOutbox(t *testing.T, usesOwnSchema bool) (database.Database, *schema.Checker) {
	d, use := newWithoutTable(t)
	use.ExactlyOnce = true
	requireApplied(t, ownerChecker(t, d, use), schema.Changes{Role: d.Role, OwnSchema: usesOwnSchema})
	checker := schema.New(d.Open(t), d.Table, d.Mapping, exactlyOnce)
	require.NoError(t, checker.Check(t.Context()))
	ddl, err := schema.Changes{Role: d.Role, OwnSchema: !usesOwnSchema}.Print("Queue", outbox.Table{Schema: "public", Name: "other"}, use)
	require.NoError(t, err)
	database.Exec(t, d.Owner, ddl)
	return d, checker
}

func TestSecondJournalIsAWarningAndStopsNoFleet(t *testing.T) {
	t.Parallel()
	const secondTables = "%second.relayfleet_journal, %second.relayfleet_crashes, %second.relayfleet_replay"
	for used, second := range effort.Only(map[string]string{"relayfleet": "public", "public": "relayfleet"}, "relayfleet") {
		t.Run("relays use "+used, func(t *testing.T) {
			t.Parallel()
			d, checker := newWithTablesOfAnotherOutbox(t, used == outbox.OwnSchema)
			for _, step := range []struct{ name, setup, message string }{
				{"neither has a record", "SELECT", "no record of this outbox"},
				{"unlogged", "ALTER TABLE %second.relayfleet_journal SET UNLOGGED", "no record of this outbox"},
				{"both have records", journalRecord(used, "1 min") + journalRecord(second, "1 hour"), "older records of this outbox"},
				{"no grants", "REVOKE ALL ON " + secondTables + " FROM %role", "may not use it"},
				{
					"another shape", "DROP TABLE " + secondTables + `; CREATE TABLE %second.relayfleet_journal (n int);
					CREATE TABLE %second.relayfleet_crashes (n int); CREATE TABLE %second.relayfleet_replay (n int);
					GRANT ALL ON ` + secondTables + " TO %role", "no record of this outbox",
				},
			} {
				execAsSuperuser(t, d, strings.ReplaceAll(step.setup, "%second", second))
				require.NoError(t, checker.Check(t.Context()), step.name)
				found := checkAll(t, checker).Findings
				require.Len(t, found, 1, step.name)
				require.Equal(t, problem.SecondJournal, found[0].Code, step.name)
				require.Equal(t, schema.Warning, found[0].Severity, step.name)
				require.Contains(t, found[0].Message, `relays use the journal "`+used+`"`, step.name)
				require.Contains(t, found[0].Message, step.message, step.name)

				shown, applied := apply(t, ownerChecker(t, d, exactlyOnce), true, d.Role)
				require.NoError(t, applied.Refusal(), step.name)
				require.Contains(t, strings.Join(shown, "\n"), `"`+used+`"."relayfleet_journal" TO`, step.name)
				// Relays read the table of destinations in both schemas, so either may get the grants.
				require.NotRegexp(t, `"`+second+`"\."relayfleet_(journal|crashes|replay)`, strings.Join(shown, "\n"), step.name)
			}
			require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard)).Findings, "AtLeastOnce uses no journal")
		})
	}
}
