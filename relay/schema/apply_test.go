package schema_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

// ownerChecker connects as the table's owner.
func ownerChecker(t *testing.T, d database.Database, use schema.Use) *schema.Checker {
	t.Helper()
	file := filepath.Join(t.TempDir(), "uri")
	require.NoError(t, os.WriteFile(file, []byte(d.URI(database.Owner)), 0o600))
	return schema.New(database.Open(t, schema.AdminConfig(d.Config(), file)), d.Table, d.Mapping, use)
}

func apply(t *testing.T, checker *schema.Checker, dryRun bool, role string) (shown []string, report schema.Report) {
	t.Helper()
	report, err := checker.Apply(t.Context(), schema.Changes{
		DryRun: dryRun, Role: role, Show: func(statement string) { shown = append(shown, statement) },
	})
	require.NoError(t, err)
	return shown, report
}

func TestApplyCreatesTableAndIsIdempotent(t *testing.T) {
	t.Parallel()
	for _, preset := range effort.EveryNth(5, presets) {
		t.Run(preset, func(t *testing.T) {
			d := database.NewEmpty(t, outbox.Table{Schema: "Shop 1", Name: `out"box`})
			d.Mapping, _ = settings.LookupPreset(preset)
			use := schema.Use{Preset: preset, Retention: &sqlstore.Retention{}}
			checker := ownerChecker(t, d, use)
			shown, _ := apply(t, checker, true, d.Role)
			require.NotEmpty(t, shown)
			requireProblem(t, checker.Check(t.Context()), problem.TableMissing)

			shown, checked := apply(t, checker, false, d.Role)
			require.Empty(t, checked.Findings)
			require.Contains(t, strings.Join(shown, "\n"), "CREATE INDEX CONCURRENTLY")
			require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use)).Findings)
			shown, _ = apply(t, checker, false, "")
			require.Empty(t, shown)
		})
	}
}

func TestApplyAddsColumnsAndKeepsRows(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, outbox.Table{Schema: "public", Name: "outbox"})
	d.Mapping = settings.PresetRelayfleet.Mapping()
	database.Exec(t, d.Owner, `CREATE TABLE outbox (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, event_id uuid NOT NULL DEFAULT gen_random_uuid(),
		key text, payload bytea, status text NOT NULL DEFAULT 'SENT')`)
	database.Exec(t, d.Owner, "INSERT INTO outbox SELECT FROM generate_series(1, 1000)")
	shown, report := apply(t, ownerChecker(t, d, schema.Use{}), false, d.Role)
	require.Empty(t, report.Findings, shown)
	require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, schema.Use{})).Findings)
	require.EqualValues(t, 1000, database.Query[int64](t, d.Owner, "SELECT count(*) FROM outbox WHERE status = 'SENT' AND attempts = 0"))
}

// A status column with the default READY would publish all historical rows.
func TestApplyDoesNotAddStatusColumn(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, "ALTER TABLE outbox DROP COLUMN status")
	shown, checked := apply(t, ownerChecker(t, d, schema.Use{}), false, "")
	require.Empty(t, shown)
	require.Equal(t, problem.ColumnsMissing, checked.Findings[0].Code)
	require.Contains(t, checked.Findings[0].Advice, "the application must fill")
}

// A failed run leaves an invalid index or a constraint that is not validated.
func TestApplyResumesAfterFailure(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	checker := ownerChecker(t, d, schema.Use{})
	database.Exec(t, d.Owner, "DROP INDEX outbox_queue; ALTER TABLE outbox DROP CONSTRAINT outbox_check")
	_, err := checker.Apply(t.Context(), schema.Changes{Show: func(statement string) {
		if strings.Contains(statement, "NOT VALID") {
			database.Exec(t, d.Owner, "INSERT INTO outbox (event_id, status, attempts) VALUES (gen_random_uuid(), 'INPROGRESS', 1)")
		}
	}})
	require.ErrorContains(t, err, "VALIDATE CONSTRAINT")

	// The index cannot be made while the key of one row cannot be computed.
	_, err = d.Owner.Exec(t.Context(), "CREATE INDEX CONCURRENTLY outbox_queue ON outbox ((status IS NOT NULL AND 1 / (attempts - 1) > 0))")
	require.Error(t, err)
	require.False(t, database.Query[bool](t, d.Owner, "SELECT indisvalid FROM pg_index WHERE indexrelid = 'outbox_queue'::regclass"))

	database.Exec(t, d.Owner, "UPDATE outbox SET lease_until = now()")
	shown, report := apply(t, checker, false, "")
	require.Empty(t, report.Findings)
	require.Contains(t, strings.Join(shown, "\n"), "DROP INDEX CONCURRENTLY")
}

// The index is built partition by partition, so that writers are not blocked.
func TestApplyToAPartitionedTable(t *testing.T) {
	t.Parallel()
	for name, use := range effort.Only(map[string]schema.Use{
		"unordered": {}, "by key": {Order: sqlstore.Order{ByKey: true, Halt: true}}, "by priority": {Order: sqlstore.Order{ByPriority: true, OldestPercent: 10}},
	}, "by key") {
		t.Run(name, func(t *testing.T) { testApplyToPartitions(t, use) })
	}
}

func testApplyToPartitions(t *testing.T, use schema.Use) {
	d := database.NewEmpty(t, outbox.Table{Schema: "public", Name: "outbox"})
	ddl, err := tablesql.Essentials("Relayfleet", d.Table)
	require.NoError(t, err)
	ddl, _, _ = strings.Cut(ddl, "ALTER TABLE")
	ddl = strings.Replace(ddl, "IDENTITY PRIMARY KEY", "IDENTITY", 1)
	ddl = strings.Replace(ddl, ");\n", ", PRIMARY KEY (id, created_at)) PARTITION BY RANGE (created_at);\n", 1)
	database.Exec(t, d.Owner, ddl)
	database.Exec(t, d.Owner, "CREATE TABLE outbox_old PARTITION OF outbox FOR VALUES FROM ('2020-01-01') TO ('2025-01-01')")
	database.Exec(t, d.Owner, "CREATE TABLE outbox_new PARTITION OF outbox FOR VALUES FROM ('2025-01-01') TO ('2100-01-01')")
	database.Exec(t, d.Owner, "INSERT INTO outbox (event_id) SELECT gen_random_uuid() FROM generate_series(1, 100)")
	d.Mapping = settings.PresetRelayfleet.Mapping()
	d.Mapping.PartitionKey = "created_at"
	shown, report := apply(t, ownerChecker(t, d, use), false, d.Role)
	require.Empty(t, report.Findings, shown)
	require.Contains(t, strings.Join(shown, "\n"), "ATTACH PARTITION")
	require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use)).Findings)
}

func TestBlockedTableStillReportsWarnings(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, "ALTER TABLE outbox DROP COLUMN attempts, RESET (autovacuum_vacuum_scale_factor)")
	checked := checkAll(t, newChecker(d, d.Open(t)))
	require.Equal(t, problem.ColumnsMissing, checked.Findings[0].Code)
	require.Equal(t, []problem.Code{problem.IndexMissing, problem.AutovacuumSlow}, schema.Codes(checked.Findings, schema.Warning))
}

func TestCanceledCheckReportsUnreachable(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	db := d.Open(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := newChecker(d, db).CheckAll(ctx)
	require.Equal(t, problem.Unreachable, postgres.Classify(err).Code)
}

// The poller being replaced sets no leases and must keep working.
func TestApplyWithoutConstraintsAllowsLegacyPoller(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, "ALTER TABLE outbox DROP CONSTRAINT outbox_check; DROP INDEX outbox_failed; INSERT INTO outbox (event_id) VALUES (gen_random_uuid())")
	checker := ownerChecker(t, d, schema.Use{})
	_, err := checker.Apply(t.Context(), schema.Changes{WithoutConstraints: true, Show: func(string) {}})
	require.NoError(t, err)
	database.Exec(t, d.Owner, "UPDATE outbox SET status = 'INPROGRESS'")
	shown, checked := apply(t, checker, false, "")
	require.Empty(t, shown, "such a row shows that the constraint would stop the poller")
	require.Equal(t, []problem.Code{problem.LeaseUnchecked, problem.RowsWithoutLease}, schema.Codes(checked.Findings, schema.Warning))
	database.Exec(t, d.Owner, find(checked, problem.RowsWithoutLease).Statements[0])
	_, checked = apply(t, checker, false, "")
	require.Empty(t, checked.Findings)
}

func TestApplyErrorQuotesTheStatementAndNotItsComment(t *testing.T) {
	t.Parallel()
	d, use := newWithoutTable(t)
	_, err := relayRoleChecker(t, d, use).Apply(t.Context(), schema.Changes{Show: func(string) {}})
	require.Error(t, err)
	require.Regexp(t, `^CREATE TABLE "public"."outbox" \( \.\.\.: .*permission denied`, err.Error())
}
