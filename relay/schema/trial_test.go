package schema_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const (
	refuseFunction = "CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''append only''; END';"
	rowFilter      = "CREATE PUBLICATION cdc FOR TABLE outbox WHERE (topic = 'billing')"
	dropCDC        = "DROP PUBLICATION cdc"
	crashSecurity  = "ALTER TABLE relayfleet_crashes ENABLE ROW LEVEL SECURITY;"
)

func execAsSuperuser(t *testing.T, d database.Database, sql string) {
	t.Helper()
	database.Exec(t, d.Connect(t, "postgres"), strings.ReplaceAll(sql, "%role", d.Role))
}

func TestRefusedStatementsBlockBothWaysOfClaiming(t *testing.T) {
	t.Parallel()
	for preset, use := range map[string]schema.Use{"Queue": byShard, "Relayfleet": {}} {
		d := database.NewPreset(t, preset, publicOutbox)
		for _, tc := range []findingCase{
			{name: "a row filter", code: problem.ReplicaIdentityMissing, message: "Publications of the table: cdc", setup: rowFilter, fix: dropCDC},
			{
				name: "a column list", code: problem.ReplicaIdentityMissing, message: "DETAIL: Column list",
				setup: "ALTER TABLE outbox REPLICA IDENTITY FULL; CREATE PUBLICATION cdc FOR TABLE outbox (id, key)", fix: dropCDC,
			},
			{
				name: "a statement trigger", code: problem.StatementRefused, message: "append only", fix: "DROP TRIGGER keep ON outbox",
				setup: refuseFunction + "CREATE TRIGGER keep BEFORE UPDATE OR DELETE ON outbox EXECUTE FUNCTION refuse()",
			},
			{
				name: "a revoked function", code: problem.StatementRefused, message: "octet_length",
				setup: "REVOKE ALL ON FUNCTION octet_length(bytea) FROM PUBLIC", fix: "GRANT ALL ON FUNCTION octet_length(bytea) TO PUBLIC",
			},
			{
				name: "a revoked view of the catalog", code: problem.StatementRefused, message: "pg_locks",
				setup: "REVOKE ALL ON pg_locks FROM PUBLIC", fix: "GRANT SELECT ON pg_locks TO PUBLIC",
			},
			{
				name: "a revoked lock function", code: problem.StatementRefused, message: "pg_try_advisory_lock",
				setup: "REVOKE ALL ON FUNCTION pg_try_advisory_lock(int, int) FROM PUBLIC", fix: "GRANT ALL ON FUNCTION pg_try_advisory_lock(int, int) TO PUBLIC",
			},
		} {
			tc.use, tc.severity = use, schema.Blocking
			t.Run(preset+"/"+tc.name, func(t *testing.T) { tc.test(t, d) })
		}
	}
}

func TestRuleOnUpdateBlocksClaimsInRows(t *testing.T) {
	t.Parallel()
	findingCase{
		code: problem.StatementRefused, severity: schema.Blocking, message: "rule",
		setup: "CREATE RULE frozen AS ON UPDATE TO outbox DO INSTEAD NOTHING", fix: "DROP RULE frozen ON outbox",
	}.test(t, database.New(t))
}

func TestRefusalsThatLetAFleetPublishOnlyWarn(t *testing.T) {
	t.Parallel()
	queue, inRows := newQueue(t), database.New(t)
	for _, tc := range []findingCase{
		{
			name: "a trigger refuses deletes", code: problem.StatementRefused, message: "append only", fix: "DROP TRIGGER keep ON outbox",
			setup: refuseFunction + "CREATE TRIGGER keep BEFORE DELETE ON outbox EXECUTE FUNCTION refuse()",
		},
		{
			name: "row triggers without a row", code: problem.UpdateTriggers, message: "no row waits", fix: "DROP TRIGGER audit ON outbox",
			setup: "CREATE TRIGGER audit AFTER UPDATE OR DELETE ON outbox FOR EACH ROW EXECUTE FUNCTION refuse()",
		},
		{
			name: "row triggers that refuse a row", code: problem.StatementRefused, message: "append only", fix: "DROP TRIGGER audit ON outbox",
			setup: threeEvents + "CREATE TRIGGER audit AFTER UPDATE OR DELETE ON outbox FOR EACH ROW EXECUTE FUNCTION refuse()",
		},
		{name: "row security on the audit table", code: problem.AuditTableMissing, setup: "ALTER TABLE relayfleet_replay ENABLE ROW LEVEL SECURITY"},
	} {
		tc.use, tc.severity = byShard, schema.Warning
		t.Run(tc.name, func(t *testing.T) { tc.test(t, queue) })
	}
	findingCase{
		use: schema.Use{Retention: byShard.Retention}, code: problem.StatementRefused, severity: schema.Warning, message: "retention", fix: dropCDC,
		setup: "GRANT DELETE ON outbox TO %role; CREATE INDEX ON outbox (sent_at, id) WHERE status = 'SENT';" + rowFilter + " WITH (publish = 'delete')",
	}.test(t, inRows)
}

func TestRowTriggersAreTriedOnAWaitingRow(t *testing.T) {
	t.Parallel()
	const before = "CREATE TRIGGER t BEFORE UPDATE ON outbox FOR EACH ROW "
	for preset, use := range map[string]schema.Use{"Queue": byShard, "Relayfleet": {}} {
		d := database.NewPreset(t, preset, publicOutbox)
		checker := schema.New(d.Open(t), d.Table, d.Mapping, use)
		execAsSuperuser(t, d, "INSERT INTO outbox (event_id) VALUES (gen_random_uuid())")
		for _, tc := range []struct{ trigger, body, want string }{
			{before, "RETURN NEW", ""},
			{before, "RETURN OLD", "skips or undoes"},
			{before + "WHEN (NEW.sent_at IS NOT NULL) ", "RETURN NULL", "skips or undoes"},
			{"CREATE CONSTRAINT TRIGGER t AFTER UPDATE ON outbox INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.sent_at IS NOT NULL) ", "RAISE 'late'", "late"},
		} {
			execAsSuperuser(t, d, "DROP FUNCTION IF EXISTS f CASCADE; CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN "+
				tc.body+"; END$$;"+tc.trigger+"EXECUTE FUNCTION f()")
			found := find(checkAll(t, checker), problem.StatementRefused)
			if tc.want == "" {
				require.Nil(t, found, preset)
				continue
			}
			require.NotNil(t, found, preset, tc.body)
			require.Contains(t, found.Message, tc.want)
		}
	}
}

func TestStatementForSomeEventsStopsAFleetOnlyOnceItHasFailed(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	db := d.Open(t)
	checker := schema.New(db, d.Table, d.Mapping, byShard)
	execAsSuperuser(t, d, threeEvents+crashSecurity)
	require.NoError(t, checker.Check(t.Context()))
	monitored, err := checker.Monitor(t.Context())
	require.NoError(t, err)
	require.Equal(t, []problem.Code{problem.StatementRefused}, schema.Codes(monitored.Findings, schema.Warning))
	found := find(checkAll(t, checker), problem.RowSecurity)
	require.Equal(t, schema.Blocking, found.Severity)

	store, err := shards.New(db, shards.Config{Table: d.Table, Mapping: d.Mapping, Lease: time.Minute, Order: byShard.Order, Retention: byShard.Retention})
	require.NoError(t, err)
	defer store.End()
	_, err = store.Claim(t.Context(), event.ClaimRequest{Rows: 10})
	require.Error(t, err)
	requireProblem(t, checker.Check(t.Context()), problem.RowSecurity, problem.DetailCrashes)
	execAsSuperuser(t, d, found.Statements[0])
	require.NoError(t, checker.Check(t.Context()))
}

func TestEmptyPartitionsAreTriedToo(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	d.Mapping.PartitionKey = "created_at"
	execAsSuperuser(t, d, `ALTER TABLE outbox RENAME TO old;
		CREATE TABLE outbox (LIKE old INCLUDING DEFAULTS INCLUDING IDENTITY, PRIMARY KEY (id, created_at)) PARTITION BY RANGE (created_at);
		CREATE TABLE past PARTITION OF outbox FOR VALUES FROM (MINVALUE) TO ('2000-01-01');
		CREATE TABLE present PARTITION OF outbox FOR VALUES FROM ('2000-01-01') TO ('3000-01-01');
		CREATE TABLE future PARTITION OF outbox FOR VALUES FROM ('3000-01-01') TO (MAXVALUE);
		GRANT ALL ON outbox TO %role; CREATE PUBLICATION cdc FOR TABLE future WHERE (topic = 'billing');`+threeEvents)
	checker := schema.New(d.Open(t), d.Table, d.Mapping, byShard)
	require.Contains(t, find(checkAll(t, checker), problem.ReplicaIdentityMissing).Message, `"future"`)
}

func TestTrialsLeaveNothingBehind(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	execAsSuperuser(t, d, threeEvents+`CREATE TABLE trace (n int); GRANT SELECT ON trace TO shop;
		CREATE FUNCTION trace() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN INSERT INTO trace VALUES (1); RETURN NULL; END';
		CREATE TRIGGER each_row AFTER UPDATE OR DELETE ON outbox FOR EACH ROW EXECUTE FUNCTION trace();
		CREATE TRIGGER each_statement AFTER UPDATE OR DELETE ON outbox EXECUTE FUNCTION trace();`+
		crashSecurity+"CREATE POLICY own ON relayfleet_crashes USING (outbox = 'outbox'::regclass)")
	require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard)).Findings)
	require.Equal(t, []int64{0, 0, 3, 0}, database.Query[[]int64](t, d.Owner, `SELECT ARRAY[(SELECT count(*) FROM trace),
		(SELECT count(*) FROM relayfleet_crashes), (SELECT count(*) FROM outbox WHERE sent_at IS NULL),
		(SELECT count(*) FROM pg_locks JOIN pg_database AS d ON d.oid = database WHERE locktype = 'advisory' AND datname = current_database())]`))
}

func TestLockedTableIsNotReportedAsWorking(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, "BEGIN; LOCK outbox IN SHARE MODE")
	found := find(checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard)), problem.StatementRefused)
	require.Equal(t, schema.Warning, found.Severity)
	require.Contains(t, found.Message, "lock timeout")
}
