package schema_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const journalSecurity = "ALTER TABLE relayfleet_journal ENABLE ROW LEVEL SECURITY;"

var exactlyOnce = schema.Use{Order: byShard.Order, Retention: byShard.Retention, ExactlyOnce: true}

func newQueueWithJournal(t *testing.T) database.Database {
	d := newQueue(t)
	requireApplied(t, ownerChecker(t, d, exactlyOnce), schema.Changes{Role: d.Role})
	return d
}

func TestEachJournalFindingBlocksOnlyExactlyOnce(t *testing.T) {
	t.Parallel()
	d := newQueueWithJournal(t)
	with, without := schema.New(d.Open(t), d.Table, d.Mapping, exactlyOnce), schema.New(d.Open(t), d.Table, d.Mapping, byShard)
	for _, tc := range effort.EveryNth(3, []findingCase{
		{name: "no table", code: problem.TableMissing, message: "schema apply --delivery ExactlyOnce", setup: "DROP TABLE relayfleet_journal"},
		{name: "no grant", code: problem.PermissionDenied, setup: "REVOKE INSERT ON relayfleet_journal FROM %role"},
		{name: "unlogged", code: problem.Unlogged, setup: "ALTER TABLE relayfleet_journal SET UNLOGGED"},
		{name: "row security", code: problem.RowSecurity, setup: journalSecurity},
		{
			name: "a policy hides rows from updates", code: problem.RowSecurity, message: "has no effect",
			setup: "CREATE POLICY frozen ON relayfleet_journal AS RESTRICTIVE FOR UPDATE USING (false)",
		},
		{
			name: "no replica identity", code: problem.ReplicaIdentityMissing, message: "Publications of the table: everything",
			setup: "CREATE PUBLICATION everything FOR ALL TABLES; ALTER TABLE relayfleet_journal REPLICA IDENTITY NOTHING",
		},
		{
			name: "a row filter", code: problem.ReplicaIdentityMissing, message: "cdc", fix: dropCDC,
			setup: "CREATE PUBLICATION cdc FOR TABLE relayfleet_journal WHERE (given_up)",
		},
		{
			name: "a trigger drops updates", code: problem.StatementRefused, message: "has no effect", fix: "DROP TRIGGER skip ON relayfleet_journal",
			setup: skipFunction + "CREATE TRIGGER skip BEFORE UPDATE ON relayfleet_journal FOR EACH ROW EXECUTE FUNCTION skip()",
		},
		{
			name: "a missing column", code: problem.StatementRefused, message: "in_doubt",
			setup: "ALTER TABLE relayfleet_journal RENAME in_doubt TO other", fix: "ALTER TABLE relayfleet_journal RENAME other TO in_doubt",
		},
	}) {
		t.Run(tc.name, func(t *testing.T) {
			execAsSuperuser(t, d, tc.setup)
			require.Empty(t, checkAll(t, without).Findings)
			require.Len(t, checkAll(t, with).Findings, 1)
			tc.setup, tc.use, tc.severity, tc.details = "", exactlyOnce, schema.Blocking, []string{problem.DetailJournal}
			tc.test(t, d)
			require.Empty(t, checkAll(t, with).Findings)
		})
	}
}

func TestJournalIsMadeAndListedOnlyForExactlyOnce(t *testing.T) {
	t.Parallel()
	d, use := newWithoutTable(t)
	listsJournal := func(use schema.Use) bool {
		all, err := schema.New(d.Open(t), d.Table, d.Mapping, use).AllStatements(t.Context(), 1, "channel")
		require.NoError(t, err)
		return slices.ContainsFunc(all, func(s sqlstore.Statement) bool { return strings.Contains(s.SQL, `"relayfleet_journal"`) })
	}
	requireApplied(t, ownerChecker(t, d, use), schema.Changes{Role: d.Role, OwnSchema: true})
	require.Equal(t, "relayfleet relayfleet relayfleet", database.Query[string](t, d.Owner, ownSchemas))

	// A journal that is added later joins the other tables, by the printed fix and by Apply.
	for _, add := range []func(){
		func() { require.Empty(t, runPrintedFixes(t, d, exactlyOnce)) },
		func() { requireApplied(t, ownerChecker(t, d, exactlyOnce), schema.Changes{Role: d.Role}) },
	} {
		database.Exec(t, d.Owner, "DROP TABLE IF EXISTS relayfleet.relayfleet_journal")
		add()
		require.Equal(t, "relayfleet relayfleet relayfleet relayfleet", database.Query[string](t, d.Owner, ownSchemas))
		require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, exactlyOnce)).Findings)
	}
	require.True(t, listsJournal(exactlyOnce))
	require.False(t, listsJournal(byShard))
}

func TestNewTableGetsTheJournal(t *testing.T) {
	t.Parallel()
	d, use := newWithoutTable(t)
	use.ExactlyOnce = true
	changes := schema.Changes{Role: d.Role, OwnSchema: true}
	ddl, err := changes.Print("Queue", d.Table, use)
	require.NoError(t, err)
	for _, create := range []func(){
		func() { database.Exec(t, d.Owner, ddl) },
		func() { requireApplied(t, ownerChecker(t, d, use), changes) },
	} {
		create()
		require.Equal(t, "relayfleet relayfleet relayfleet relayfleet", database.Query[string](t, d.Owner, ownSchemas))
		require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use)).Findings)
		database.Exec(t, d.Owner, "DROP TABLE outbox; DROP SCHEMA relayfleet CASCADE")
	}
	_, err = changes.Print("Relayfleet", d.Table, use)
	require.ErrorContains(t, err, "needs claims by shard")
}
