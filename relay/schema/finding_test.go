package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

var presets = []string{"Relayfleet", "Lab", "StatusCodes", "Token", "Debezium"}

func checkAll(t *testing.T, d *schema.Checker) schema.Report {
	t.Helper()
	report, err := d.CheckAll(t.Context())
	require.NoError(t, err)
	return report
}

func TestThePresetsHaveNoFindings(t *testing.T) {
	t.Parallel()
	for _, preset := range presets {
		t.Run(preset, func(t *testing.T) {
			d := database.NewPreset(t, preset, outbox.Table{Schema: "shop", Name: "outbox"})
			use := schema.Use{Retention: &sqlstore.Retention{}}
			database.Exec(t, d.Owner, tablesql.RetentionIndex(d.Table, d.Mapping, *use.Retention).Create)
			database.Exec(t, d.Owner, "GRANT DELETE ON TABLE shop.outbox TO "+d.Role)
			report := checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use))
			require.Empty(t, report.Findings)
			require.Equal(t, "read committed", report.Server.Isolation)
			require.Equal(t, "on", report.Server.SynchronousCommit)
			require.NotEmpty(t, report.Server.Version)
		})
	}
}

func TestOrderedTablesHaveNoFindings(t *testing.T) {
	t.Parallel()
	for name, order := range map[string]sqlstore.Order{
		"by key": {ByKey: true, Halt: true}, "by priority": {ByPriority: true, OldestPercent: 10},
	} {
		t.Run(name, func(t *testing.T) {
			d := database.New(t)
			database.Exec(t, d.Owner, "GRANT SELECT ON outbox_id_seq TO "+d.Role)
			for _, index := range tablesql.OrderIndexes(d.Table, d.Mapping, order) {
				database.Exec(t, d.Owner, index.Create)
			}
			require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, schema.Use{Order: order})).Findings)
		})
	}
}

// findingCase causes one finding. Without a fix, the finding's own statements must clear it.
type findingCase struct {
	name       string
	setup, fix string
	use        schema.Use
	code       problem.Code
	severity   schema.Severity
	details    []string
	message    string
}

var findingCases = []findingCase{
	{
		name: "an unlogged table", code: problem.Unlogged, severity: schema.Warning, setup: "ALTER TABLE outbox SET UNLOGGED", message: "crash",
	}, {
		name: "no table for the destination", code: problem.DestinationTableMissing, severity: schema.Warning,
		use: schema.Use{ProtectsDestination: true}, setup: "DROP TABLE relayfleet_destination", message: "there is no table",
	}, {
		name: "no grant on the table for the destination", code: problem.DestinationTableMissing, severity: schema.Warning,
		use: schema.Use{ProtectsDestination: true}, setup: "REVOKE UPDATE ON relayfleet_destination FROM %role", message: "may not use",
	}, {
		name: "row security on the table for the destination", code: problem.DestinationTableMissing, severity: schema.Warning,
		use: schema.Use{ProtectsDestination: true}, setup: "ALTER TABLE relayfleet_destination ENABLE ROW LEVEL SECURITY", message: "row security",
	}, {
		name: "no grant on the sequence", code: problem.SequenceUnverified, severity: schema.Warning, details: []string{"sequence"},
		use: schema.Use{Order: sqlstore.Order{ByKey: true}}, message: "public.outbox_id_seq",
	}, {
		name: "a sequence below published rows", code: problem.SequenceReused, severity: schema.Warning, details: []string{"sequence"},
		use:   schema.Use{Order: sqlstore.Order{ByKey: true}},
		setup: "GRANT SELECT ON outbox_id_seq TO %role; INSERT INTO outbox (event_id, status) VALUES (gen_random_uuid(), 'SENT'); ALTER TABLE outbox ALTER id RESTART",
	}, {
		name: "no grant", code: problem.PermissionDenied, severity: schema.Blocking, details: []string{"status", "lease_until"},
		setup: "REVOKE UPDATE (status, lease_until) ON outbox FROM %role",
	}, {
		name: "a column is missing", code: problem.ColumnsMissing, severity: schema.Blocking, details: []string{"last_error"},
		setup: "ALTER TABLE outbox DROP COLUMN last_error", fix: "ALTER TABLE outbox ADD COLUMN last_error text; GRANT UPDATE (last_error) ON outbox TO %role",
	}, {
		name: "a column of the claim is generated", code: problem.ColumnsUnwritable, severity: schema.Blocking, details: []string{"last_error"},
		setup: "ALTER TABLE outbox DROP COLUMN last_error, ADD COLUMN last_error text GENERATED ALWAYS AS ('nothing ' || status) STORED; GRANT UPDATE (last_error) ON outbox TO %role",
	}, {
		name: "the key is not unique", setup: "ALTER TABLE outbox DROP CONSTRAINT outbox_pkey",
		code: problem.IDNotUnique, severity: schema.Blocking, details: []string{"id"}, message: `the values of "id"`,
	}, {
		name: "the key is unique in part of the table", code: problem.IDNotUnique, severity: schema.Blocking, details: []string{"id"},
		setup: "ALTER TABLE outbox DROP CONSTRAINT outbox_pkey; CREATE UNIQUE INDEX part ON outbox (id) WHERE status = 'READY'",
	}, {
		name: "a CHECK refuses FAILED", code: problem.StatusNotAllowed, severity: schema.Blocking, details: []string{"status"},
		setup: "ALTER TABLE outbox ADD CONSTRAINT own CHECK (status IN ('READY', 'INPROGRESS', 'SENT'))", message: `"own"`,
	}, {
		name: "a CHECK refuses INPROGRESS, whatever it is written like", code: problem.StatusNotAllowed, severity: schema.Blocking, details: []string{"status"},
		setup: "ALTER TABLE outbox ADD CONSTRAINT own CHECK (length(status) < 8) NOT VALID", message: "INPROGRESS",
	}, {
		name: "an enum lacks FAILED", code: problem.StatusNotAllowed, severity: schema.Blocking, details: []string{"status"},
		setup: `ALTER TABLE outbox DROP CONSTRAINT outbox_status_check, DROP CONSTRAINT outbox_check, DROP CONSTRAINT outbox_check1;
			DROP INDEX outbox_queue, outbox_suspects, outbox_failed;
			CREATE TYPE state AS ENUM ('READY', 'INPROGRESS', 'SENT');
			ALTER TABLE outbox ALTER status DROP DEFAULT, ALTER status TYPE state USING status::state`,
		fix: `ALTER TYPE state ADD VALUE 'FAILED'`, message: "FAILED",
	}, {
		name: "row security", code: problem.RowSecurity, severity: schema.Blocking, setup: "ALTER TABLE outbox ENABLE ROW LEVEL SECURITY",
	}, {
		name: "columns may be NULL", code: problem.ColumnsNullable, severity: schema.Warning,
		setup:   "ALTER TABLE outbox ALTER status DROP NOT NULL, ALTER next_attempt_at DROP NOT NULL, ALTER attempts DROP NOT NULL",
		details: []string{"status", "attempts", "next_attempt_at"},
	}, {
		name: "no CHECK of the lease", code: problem.LeaseUnchecked, severity: schema.Warning, details: []string{"status", "lease_until"},
		setup: "ALTER TABLE outbox DROP CONSTRAINT outbox_check",
	}, {
		name: "the wrong half of a CHECK of the lease", code: problem.LeaseUnchecked, severity: schema.Warning, details: []string{"status", "lease_until"},
		setup: "ALTER TABLE outbox DROP CONSTRAINT outbox_check, ADD CHECK (status = 'INPROGRESS' OR lease_until IS NULL)",
	}, {
		name: "a CHECK of the lease that was never validated", code: problem.LeaseUnchecked, severity: schema.Warning, details: []string{"status", "lease_until"},
		setup: "ALTER TABLE outbox DROP CONSTRAINT outbox_check, ADD CHECK ((status = 'INPROGRESS') = (lease_until IS NOT NULL)) NOT VALID",
	}, {
		name: "no CHECK of the failures", code: problem.FailedUnchecked, severity: schema.Warning, details: []string{"status", "failed_at"},
		setup: "ALTER TABLE outbox DROP CONSTRAINT outbox_check1",
	}, {
		name: "no index for claims", code: problem.IndexMissing, severity: schema.Warning, setup: "DROP INDEX outbox_queue", message: "claims and the backlog",
	}, {
		name: "no index for suspected poison events", code: problem.IndexMissing, severity: schema.Warning, setup: "DROP INDEX outbox_suspects", message: "suspected poison events",
	}, {
		name: "an index in another order", code: problem.IndexDifferent, severity: schema.Warning, message: `"outbox_failed"`,
		setup: "DROP INDEX outbox_failed; CREATE INDEX outbox_failed ON outbox (failed_at DESC, id) WHERE status = 'FAILED'",
	}, {
		name: "an index with another predicate", code: problem.IndexDifferent, severity: schema.Warning, message: `"outbox_queue"`,
		setup: `DROP INDEX outbox_queue; CREATE INDEX outbox_queue ON outbox
			((CASE WHEN status = 'INPROGRESS' THEN lease_until ELSE next_attempt_at END), id) WHERE status <> 'SENT'`,
	}, {
		name: "an index with another key", code: problem.IndexDifferent, severity: schema.Warning, message: `"outbox_queue"`,
		setup: `DROP INDEX outbox_queue; CREATE INDEX outbox_queue ON outbox (next_attempt_at, id)
			WHERE status = ANY ('{READY,INPROGRESS}') AND (status <> 'INPROGRESS' OR attempts < 2)`,
	}, {
		name: "an index that is not valid", code: problem.IndexInvalid, severity: schema.Warning, message: `"outbox_failed"`,
		setup: "UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'outbox_failed'::regclass",
	}, {
		name: "no index for claims in the order of keys", code: problem.IndexMissing, severity: schema.Warning, message: "order of keys",
		use: schema.Use{Order: sqlstore.Order{ByKey: true}}, setup: "CREATE INDEX ON outbox (payload, id) WHERE status IN ('READY', 'INPROGRESS')",
	}, {
		name: "no index for halted keys", code: problem.IndexMissing, severity: schema.Warning, message: "halts",
		use:   schema.Use{Order: sqlstore.Order{ByKey: true, Halt: true}},
		setup: "CREATE INDEX ON outbox (hashtextextended(key, 0), id) WHERE status IN ('READY', 'INPROGRESS')",
	}, {
		name: "no index for claims by priority", code: problem.IndexMissing, severity: schema.Warning, message: "priority",
		use: schema.Use{Order: sqlstore.Order{ByPriority: true, OldestPercent: 10}},
	}, {
		name: "the planner uses no index", code: problem.PlanUnsuitable, severity: schema.Warning, message: "claim",
		setup: "ALTER ROLE %role SET enable_indexscan = off; ALTER ROLE %role SET enable_indexonlyscan = off", fix: "ALTER ROLE %role RESET ALL",
	}, {
		name: "retention without a grant", code: problem.DeleteDenied, severity: schema.Warning, use: schema.Use{Retention: &sqlstore.Retention{}},
		setup: "CREATE INDEX ON outbox (sent_at, id) WHERE status = 'SENT'",
	}, {
		name: "retention without an index", code: problem.IndexMissing, severity: schema.Warning, use: schema.Use{Retention: &sqlstore.Retention{}},
		setup: "GRANT DELETE ON outbox TO %role", message: "deletion",
	}, {
		name: "retention and foreign keys", code: problem.ForeignKeys, severity: schema.Warning, use: schema.Use{Retention: &sqlstore.Retention{}},
		setup: `CREATE INDEX ON outbox (sent_at, id) WHERE status = 'SENT'; GRANT DELETE ON outbox TO %role;
			CREATE TABLE receipt (outbox bigint REFERENCES outbox)`,
		fix: "DROP TABLE receipt", message: "public.receipt.receipt_outbox_fkey",
	}, {
		name: "triggers", code: problem.UpdateTriggers, severity: schema.Warning, message: "settle: audit, touch",
		setup: `CREATE FUNCTION nothing() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
			CREATE TRIGGER audit AFTER INSERT OR UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION nothing();
			CREATE TRIGGER touch BEFORE UPDATE OF status ON outbox FOR EACH ROW EXECUTE FUNCTION nothing();
			CREATE TRIGGER elsewhere BEFORE UPDATE OF payload ON outbox FOR EACH ROW EXECUTE FUNCTION nothing();
			CREATE TRIGGER statements AFTER UPDATE ON outbox EXECUTE FUNCTION nothing();
			CREATE TRIGGER inserts AFTER INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION nothing();
			CREATE TRIGGER disabled BEFORE UPDATE ON outbox FOR EACH ROW EXECUTE FUNCTION nothing();
			ALTER TABLE outbox DISABLE TRIGGER disabled`,
		fix: "DROP TRIGGER audit ON outbox; DROP TRIGGER touch ON outbox",
	}, {
		name: "autovacuum by a share of the table", code: problem.AutovacuumSlow, severity: schema.Warning,
		setup: "ALTER TABLE outbox RESET (autovacuum_vacuum_scale_factor, autovacuum_vacuum_threshold)",
	}, {
		name: "autovacuum is off", code: problem.AutovacuumSlow, severity: schema.Warning,
		setup: "ALTER TABLE outbox SET (autovacuum_enabled = false)", fix: "ALTER TABLE outbox RESET (autovacuum_enabled)",
	}, {
		name: "no table for replays", code: problem.AuditTableMissing, severity: schema.Warning, setup: "DROP TABLE relayfleet_replay",
		fix: tablesql.AuditTable(outbox.Table{Schema: "public"}, settings.PresetRelayfleet.Mapping()) + "GRANT SELECT, INSERT ON relayfleet_replay TO %role", message: "there is no table",
	}, {
		name: "a table for replays that is not granted", code: problem.AuditTableMissing, severity: schema.Warning,
		setup: "REVOKE INSERT ON relayfleet_replay FROM %role", message: "may not use",
	}, {
		name: "asynchronous commits", code: problem.AsynchronousCommit, severity: schema.Warning,
		setup: "ALTER ROLE %role SET synchronous_commit = off", fix: "ALTER ROLE %role RESET synchronous_commit",
	}, {
		name: "claimed rows without a lease", code: problem.RowsWithoutLease, severity: schema.Warning, details: []string{"status", "lease_until"},
		setup: `ALTER TABLE outbox DROP CONSTRAINT outbox_check;
			INSERT INTO outbox (event_id, status, attempts) SELECT gen_random_uuid(), 'INPROGRESS', n FROM generate_series(0, 4) AS n`,
		message: "5 claimed rows",
	}, {
		name: "waiting rows without a due time", code: problem.RowsWithoutDueTime, severity: schema.Warning, details: []string{"next_attempt_at"},
		setup: `ALTER TABLE outbox ALTER next_attempt_at DROP NOT NULL;
			INSERT INTO outbox (event_id, next_attempt_at) SELECT gen_random_uuid(), NULL FROM generate_series(1, 1200) AS n`,
		message: "at least 1000 waiting rows",
	}, {
		name: "waiting rows with a lease", code: problem.StrayLeases, severity: schema.Warning, details: []string{"lease_until"},
		setup: `ALTER TABLE outbox DROP CONSTRAINT outbox_check;
			INSERT INTO outbox (event_id, lease_until) VALUES (gen_random_uuid(), now()), (gen_random_uuid(), now())`,
		message: "2 waiting rows",
	},
}

func TestEachFindingIsReportedAndFixed(t *testing.T) {
	t.Parallel()
	for _, tc := range effort.EveryNth(4, findingCases) {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			tc.test(t, database.New(t))
		})
	}
}

func (tc findingCase) test(t *testing.T, d database.Database) {
	super, err := database.Server(t).Connect(t.Context(), d.Name)
	require.NoError(t, err)
	defer super.Close(t.Context())
	exec := func(sql string) { t.Helper(); database.Exec(t, super, strings.ReplaceAll(sql, "%role", d.Role)) }
	if tc.setup != "" {
		exec(tc.setup)
	}

	db := d.Open(t)
	checker := schema.New(db, d.Table, d.Mapping, tc.use)
	found := find(checkAll(t, checker), tc.code)
	require.NotNil(t, found, "no finding")
	require.Equal(t, tc.severity, found.Severity)
	require.Equal(t, tc.details, found.Details)
	require.Contains(t, found.Message, tc.message)
	require.NotEmpty(t, found.Advice)
	if tc.severity == schema.Blocking {
		requireProblem(t, checker.Check(t.Context()), tc.code, tc.details...)
	} else {
		require.NoError(t, checker.Check(t.Context()))
	}

	if tc.fix != "" {
		exec("BEGIN; " + strings.Join(found.Statements, "\n") + " ROLLBACK") // They do not suffice here, and must run all the same.
		exec(tc.fix)
		db.Reconnect()
	} else {
		require.NotEmpty(t, found.Statements)
		for _, statement := range found.Statements {
			// One by one, because CONCURRENTLY cannot run in a transaction.
			exec(strings.Replace(statement, "YOUR CONDITION", "true", 1))
		}
	}
	require.Nil(t, find(checkAll(t, checker), tc.code), "the finding is still there")
}

// A constraint may call a user's function that writes.
func TestCheckWritesNothing(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, `CREATE TABLE trace (n int);
		GRANT INSERT ON trace TO PUBLIC;
		CREATE FUNCTION writes(text) RETURNS boolean LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.trace VALUES (1); RETURN true; END';
		ALTER TABLE outbox ADD CHECK (writes(status))`)
	require.Empty(t, checkAll(t, newChecker(d, d.Open(t))).Findings)
	require.Zero(t, database.Query[int64](t, d.Owner, "SELECT count(*) FROM trace"))
}

func find(r schema.Report, code problem.Code) *schema.Finding {
	for _, f := range r.Findings {
		if f.Code == code {
			return &f
		}
	}
	return nil
}
