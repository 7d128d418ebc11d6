package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

var byKey = schema.Use{Order: sqlstore.Order{ByKey: true}}

func TestRenumberingMergesExplicitAndDrawnIDs(t *testing.T) {
	t.Parallel()
	d := database.NewNamed(t, outbox.Table{Schema: "public", Name: `$renumber$ %s "'`})
	for _, row := range []string{
		"900, 'a', 'SENT'", "DEFAULT, 'b', DEFAULT", "DEFAULT, 'c', DEFAULT", "901, 'd', DEFAULT", "DEFAULT, 'e', DEFAULT", "902, 'f', DEFAULT", "DEFAULT, 'g', DEFAULT",
	} {
		database.Exec(t, d.Owner, "INSERT INTO "+d.Table.SQL()+" (id, key, status, event_id) OVERRIDING SYSTEM VALUE VALUES ("+row+", gen_random_uuid())")
	}
	require.Empty(t, runPrintedFixes(t, d, byKey))
	require.Equal(t, "bcdefg", database.Query[string](t, d.Owner, "SELECT string_agg(key, '' ORDER BY id) FROM "+d.Table.SQL()+" WHERE status = 'READY'"))
}

func TestSequenceThatCatchesUpStillBlocks(t *testing.T) {
	t.Parallel()
	d := database.NewPreset(t, "Debezium", outbox.Table{Schema: "public", Name: "outbox"})
	const three = "INSERT INTO outbox (id, aggregatetype, aggregateid, type) SELECT gen_random_uuid(), '', '', '' FROM generate_series(1, 3);"
	database.Exec(t, d.Owner, three+three+"ALTER TABLE outbox ALTER seq RESTART; GRANT SELECT ON outbox_seq_seq TO PUBLIC")
	check := schema.New(d.Open(t), d.Table, d.Mapping, byKey)
	for range 3 {
		database.Exec(t, d.Owner, three)
		requireProblem(t, check.Check(t.Context()), problem.SequenceBehind, "sequence")
		require.Empty(t, checkAll(t, check).Findings[0].Statements, "without created_at a repair would guess")
	}
}

func TestReplacedTableWaitsForTheGrantOnItsSequence(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	const grant = "GRANT SELECT ON ALL SEQUENCES IN SCHEMA public TO PUBLIC"
	database.Exec(t, d.Owner, grant)
	check := schema.New(d.Open(t), d.Table, d.Mapping, byKey)
	require.NoError(t, check.Check(t.Context()))
	database.Exec(t, d.Owner, renamed+"CREATE TABLE outbox (LIKE old INCLUDING ALL); GRANT ALL ON outbox TO PUBLIC")
	requireProblem(t, check.Check(t.Context()), problem.PermissionDenied, "sequence")
	database.Exec(t, d.Owner, grant)
	require.NoError(t, check.Check(t.Context()))
}

func TestCachedSequenceWarnsWithoutOrdering(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, `ALTER TABLE outbox ALTER id SET CACHE 50, ADD serial bigserial, ADD computed bigint NOT NULL;
		ALTER SEQUENCE outbox_serial_seq CACHE 2; CREATE SEQUENCE "Odd one" CACHE 20;
		ALTER TABLE outbox ALTER computed SET DEFAULT nextval('"Odd one"') * 10`)
	require.Nil(t, find(checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard)), problem.SequenceCached), "with ordering, it blocks")
	// The identity comes last: its cache does no harm while another column orders the rows.
	for _, c := range [][2]string{
		{"serial", "outbox_serial_seq has CACHE 2,"}, {"computed", `"Odd one" has CACHE 20,`}, {"", "outbox_id_seq has CACHE 50,"},
	} {
		d.Mapping.Sequence = c[0]
		findingCase{code: problem.SequenceCached, severity: schema.Warning, details: []string{"sequence"}, message: c[1]}.test(t, d)
	}

	d = database.New(t)
	database.Exec(t, d.Owner, "ALTER TABLE outbox ALTER id SET CACHE 50")
	require.Empty(t, checkAll(t, newChecker(d, d.Open(t))).Findings, "claims in rows go by time")
}

// positionQuery is the statement with which relays read the position of a sequence.
func positionQuery(d database.Database, sequence string) string {
	layout := sqlstore.Layout{Sequence: sqlstore.Sequence{Name: sequence}}
	position, _ := rows.Config{Table: d.Table, Mapping: d.Mapping}.SequenceQueries(layout)
	return position
}

// A view plays the sequence, so that the wrong read comes on demand. The race itself is in
// TestSequencePositionNeverFallsBesideWriters.
func TestSequencePositionIgnoresOneReadThatIsTooHigh(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, `CREATE SEQUENCE reads;
		CREATE VIEW misread AS SELECT CASE WHEN nextval('reads') % 3 = 1 THEN 132 ELSE 100 END::int8 AS last_value, true AS is_called`)
	for range 3 {
		require.EqualValues(t, 100, database.Query[int64](t, d.Owner, positionQuery(d, "misread")))
	}
}
