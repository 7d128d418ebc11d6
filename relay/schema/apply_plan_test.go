package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// requireApplied requires that a dry run shows the statements of the real run, and that no finding
// is left. It returns the notes.
func requireApplied(t *testing.T, checker *schema.Checker, changes schema.Changes) string {
	t.Helper()
	var shown [2][]string
	var notes []string
	for i, dryRun := range []bool{true, false} {
		changes.DryRun, changes.Show = dryRun, func(statement string) { shown[i] = append(shown[i], statement) }
		notes, changes.Note = nil, func(sentence string) { notes = append(notes, sentence) }
		report, err := checker.Apply(t.Context(), changes)
		require.NoError(t, err)
		require.NoError(t, report.Refusal())
		require.True(t, dryRun || len(report.Findings) == 0, report.Findings)
	}
	require.Equal(t, shown[1], shown[0])
	return strings.Join(notes, "\n")
}

// requireRefusal requires that Apply runs no statement, and that the check of a relay's role has
// the same blocking codes.
func requireRefusal(t *testing.T, d database.Database, use schema.Use) schema.Report {
	t.Helper()
	shown, report := apply(t, ownerChecker(t, d, use), false, d.Role)
	require.Empty(t, shown)
	require.Error(t, report.Refusal())
	database.Exec(t, d.Owner, "GRANT USAGE ON SCHEMA public TO "+d.Role+"; GRANT ALL ON outbox TO "+d.Role)
	checked := checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use))
	require.Equal(t, schema.Codes(report.Findings, schema.Blocking), schema.Codes(checked.Findings, schema.Blocking))
	return report
}

func TestOneRunReportsAllFindingsAndChangesNothing(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, publicOutbox)
	d.Mapping = settings.PresetRelayfleet.Mapping()
	database.Exec(t, d.Owner, `CREATE TABLE outbox (id bigserial, "eventId" uuid, payload json, created_at bigint, claim_token uuid NOT NULL, tx xid8 NOT NULL,
		status varchar(6) NOT NULL CHECK (status <> 'FAILED'), PRIMARY KEY (tx, id))`)
	var text strings.Builder
	for _, f := range requireRefusal(t, d, schema.Use{}).Findings {
		text.WriteString(string(f.Code) + ": " + f.Message + "; " + f.Advice + "\n")
		require.NotContains(t, strings.Join(f.Statements, ""), "ADD COLUMN", "it would read as if it had run")
	}
	for _, want := range []string{
		`ColumnsMissing: .*the table has "eventId": set columns.eventID .*schema apply adds topic, .*set columns.topic: ""`,
		`ColumnsMistyped: .*"created_at" is bigint, and columns.createdAt takes timestamp with time zone, .*to a new name, which schema apply adds, or to ""`,
		`ColumnsUnwritable: .*claim_token`, `IDNotUnique: .*add a unique index; relayfleet schema suggest prints a mapping that fits the table\n`,
		`StatusNotAllowed: the type character varying\(6\) .* refuses INPROGRESS,`, `StatusNotAllowed: the constraint .* refuses FAILED,`,
	} {
		require.Regexp(t, want, text.String())
	}
}

func TestOneLateFindingKeepsApplyFromAddingColumns(t *testing.T) {
	t.Parallel()
	const table = "CREATE TABLE outbox (id bigserial PRIMARY KEY, event_id uuid NOT NULL, payload json, "
	for name, test := range effort.Only(map[string]struct {
		preset  settings.Preset
		columns string
		code    problem.Code
	}{
		"a boolean status":       {settings.PresetRelayfleet, "status boolean NOT NULL)", problem.StatusNotAllowed},
		"a default on a state":   {settings.PresetQueue, "attempts integer DEFAULT 0)", problem.ColumnsUnwritable},
		"a flag that starts set": {settings.PresetQueue, "sent_at boolean DEFAULT true)", problem.ColumnsUnwritable},
		"a CHECK on a state":     {settings.PresetQueue, "attempts integer CHECK (attempts > 0))", problem.StatusNotAllowed},
		"a sequence behind":      {settings.PresetQueue, "key text); INSERT INTO outbox VALUES (9, gen_random_uuid())", problem.SequenceBehind},
	}, "a sequence behind") {
		t.Run(name, func(t *testing.T) {
			d := database.NewEmpty(t, publicOutbox)
			d.Mapping = test.preset.Mapping()
			database.Exec(t, d.Owner, table+test.columns+"; GRANT SELECT ON outbox_id_seq TO "+d.Role)
			require.Equal(t, test.code, postgres.Classify(requireRefusal(t, d, byKey).Refusal()).Code)
		})
	}
}

func TestApplyChangesNothingForARoleThatDoesNotExist(t *testing.T) {
	t.Parallel()
	d := newDebezium(t, publicOutbox, "")
	_, err := ownerChecker(t, d, byShard).Apply(t.Context(), schema.Changes{Role: "absent", Show: func(string) { t.Error("a statement runs") }})
	require.ErrorContains(t, err, `role "absent" does not exist`)
}

// The library has statuses of its own, times without a zone, a text id, and rows for another
// listener.
func TestApplyLeavesALibraryWorking(t *testing.T) {
	t.Parallel()
	base := outbox.Mapping{
		ID: "id", EventID: "id", Sequence: "seq", Key: "key", Payload: "payload", Headers: "headers",
		Attempts: "attempts", NextAttemptAt: "due", FailedAt: "failed_at", LastError: "error",
	}
	inRows, flagInRows, flagByShard := base, base, base
	inRows.Status, inRows.ClaimToken, inRows.LeaseUntil, inRows.SentAt = "stage", "token", "lease", "completed"
	inRows.Ready, inRows.InProgress, inRows.Sent, inRows.Failed = "NEW", "PROCESSING", "COMPLETED", "FAILED"
	flagInRows.Status, flagInRows.ClaimToken, flagInRows.LeaseUntil, flagInRows.Ready, flagInRows.Sent = "done", "token", "lease", "false", "true"
	flagInRows.Filter = settings.Filter{Column: "listener", Values: []string{"kafka"}}
	flagByShard.SentAt, flagByShard.CreatedAt, flagByShard.Filter = "done", "created", flagInRows.Filter
	for name, mapping := range effort.Only(map[string]outbox.Mapping{"statuses": inRows, "a flag in rows": flagInRows, "a flag by shard": flagByShard}, "statuses") {
		t.Run(name, func(t *testing.T) {
			const insert = "INSERT INTO outbox (id, key, listener, stage, completed) VALUES (gen_random_uuid(), 'k', 'kafka', 'NEW', NULL), (gen_random_uuid(), 'k', 'mail', 'COMPLETED', now());"
			d := database.NewEmpty(t, publicOutbox)
			d.Mapping = mapping
			database.Exec(t, d.Owner, `CREATE TYPE listener AS ENUM ('kafka', 'mail');
				CREATE TABLE outbox (id text PRIMARY KEY, key bytea, payload text, headers text, listener listener, stage text NOT NULL,
				done boolean NOT NULL DEFAULT false, created timestamp(3) DEFAULT now(), completed timestamp);`+insert)
			requireApplied(t, ownerChecker(t, d, byShard), schema.Changes{Role: d.Role})
			require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard)).Findings)
			database.Exec(t, d.Owner, insert+"UPDATE outbox SET stage = 'PROCESSING'; UPDATE outbox SET stage = 'FAILED'")
			require.Equal(t, 4, database.Query[int](t, d.Owner, "SELECT count(DISTINCT seq) FROM outbox"))

			d.Mapping.Filter = settings.Filter{Column: "listener", Values: []string{"kafak"}}
			requireProblem(t, requireRefusal(t, d, byShard).Refusal(), problem.ColumnsMistyped, "filter")
		})
	}
}

func TestIDsOfTheApplicationGetTheLastingAdvice(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, "ALTER TABLE outbox ALTER id SET GENERATED BY DEFAULT; INSERT INTO outbox (id, key, payload) VALUES (51, 'k', '1')")
	require.Contains(t, find(checkAll(t, ownerChecker(t, d, byShard)), problem.SequenceBehind).Advice, "map columns.sequence to a new name")
	d.Mapping.Sequence = "seq"
	requireApplied(t, ownerChecker(t, d, byShard), schema.Changes{Role: d.Role})
	database.Exec(t, d.Owner, "INSERT INTO outbox (id, key, payload) VALUES (2, 'k', '2')")
	require.Equal(t, []string{"1", "2"}, drain(t, d)["k"])
}
