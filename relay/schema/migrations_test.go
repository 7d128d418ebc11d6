package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// newServed returns a table of the application with the further columns, which Apply has completed
// and a relay has accepted.
func newServed(t *testing.T, m outbox.Mapping, use schema.Use, columns string) database.Database {
	t.Helper()
	d := database.NewEmpty(t, publicOutbox)
	d.Mapping = m
	database.Exec(t, d.Owner, "CREATE TABLE outbox ("+contentColumns+", "+columns+")")
	_, report := apply(t, ownerChecker(t, d, use), false, "")
	require.NoError(t, schema.Blocks(report.Findings))
	require.NoError(t, ownerChecker(t, d, use).Check(t.Context()))
	return d
}

func requireNoRepair(t *testing.T, owner *schema.Checker, refusal string) {
	t.Helper()
	shown, report := apply(t, owner, false, "")
	require.Empty(t, shown)
	require.ErrorContains(t, report.Refusal(), refusal)
}

func TestRepairAddsOnlyColumnsThatCannotHaveBeenRenamed(t *testing.T) {
	t.Parallel()
	const dropState = "ALTER TABLE outbox DROP attempts, DROP next_attempt_at, DROP failed_at, DROP last_error"
	queue, inRows := settings.PresetQueue.Mapping(), settings.PresetRelayfleet.Mapping()
	own, generated, numbered := queue, queue, queue
	own.Sequence, own.CreatedAt, generated.Key, numbered.Sequence = "relay_seq", "relay_created_at", "relay_key", "position"
	const generatedKey = "relay_key text GENERATED ALWAYS AS (lower(key)) STORED"
	for name, tc := range map[string]struct {
		mapping                     outbox.Mapping
		columns, migration, refusal string
	}{
		"state columns":         {queue, "version int", dropState, ""},
		"state columns in rows": {inRows, "status text, version bigint", "ALTER TABLE outbox DROP generation, DROP last_error", ""},
		"own sequence and time": {own, "n serial", "ALTER TABLE outbox DROP relay_seq, DROP relay_created_at, ADD expires_at timestamptz", ""},
		"no candidate":          {queue, "version int", "ALTER TABLE outbox DROP created_at", ""},
		"stripped by an ORM":    {queue, "version int", dropState + ", DROP topic, DROP headers, DROP created_at", ""},
		"stripped and renamed":  {queue, "weight real", dropState + "; ALTER TABLE outbox RENAME key TO k", `in "k", "lane": set mapping.columns.key`},
		"stripped and replaced": {queue, "weight real", dropState + ", ADD k text, DROP key, DROP topic", `in "lane", "k": set mapping.columns.key`},
		"state columns and a new name for the topic": {
			queue, "weight real", dropState + "; ALTER TABLE outbox RENAME topic TO x", `"x": set mapping.columns.topic`,
		},
		"renames after drops": {
			queue, "a real, b real", "ALTER TABLE outbox DROP a, DROP b; ALTER TABLE outbox RENAME topic TO x; ALTER TABLE outbox RENAME attempts TO n",
			`"x": set mapping.columns.topic`,
		},
		"stripped beside a new time": {
			queue, "weight real", dropState + ", DROP sent_at, ADD seen_at timestamptz; INSERT INTO outbox (seen_at) VALUES (now())", "",
		},
		"a CHECK about another status": {
			inRows, "status text", "ALTER TABLE outbox DROP failed_at, ADD x timestamptz CHECK (status <> 'VOID' OR x IS NOT NULL)", "",
		},
		"lease":         {inRows, "status text", "ALTER TABLE outbox RENAME lease_until TO x", `"x": set mapping.columns.leaseUntil`},
		"topic":         {queue, "weight real", "ALTER TABLE outbox RENAME topic TO x", `"x": set mapping.columns.topic`},
		"due time":      {inRows, "status text", "ALTER TABLE outbox RENAME next_attempt_at TO x", `"x": set mapping.columns.nextAttemptAt`},
		"sequence":      {numbered, "position bigserial", "ALTER TABLE outbox RENAME position TO x", `"x": set mapping.columns.sequence`},
		"generated key": {generated, generatedKey, dropState + ", DROP relay_key", "that name is for a generated column"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newServed(t, tc.mapping, byShard, tc.columns)
			database.Exec(t, d.Owner, tc.migration)
			requireCode(t, ownerChecker(t, d, byShard).Check(t.Context()), problem.ColumnsMissing)
			if tc.refusal != "" {
				requireNoRepair(t, ownerChecker(t, d, byShard), tc.refusal)
				return
			}
			apply(t, ownerChecker(t, d, byShard), false, "")
			require.NoError(t, ownerChecker(t, d, byShard).Check(t.Context()))
		})
	}
}

func TestRelaysReportTheCandidatesOfAMistypedColumn(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, "ALTER TABLE outbox ADD gone int; ALTER TABLE outbox DROP gone")
	d.Mapping.Key, d.Mapping.HeaderColumns = "kye", []settings.HeaderColumn{{Name: "order", Column: "key"}}
	requireProblem(t, ownerChecker(t, d, byShard).Check(t.Context()), problem.ColumnsMissing, problem.DetailRecordUnmapped, "key", "candidate_key")

	d.Mapping.SentAt = "done_at"
	require.Empty(t, find(requireRefusal(t, d, byShard), problem.MarkChanged).Statements, "that SQL would add the key")
}

func TestRepairCreatesNoTableInPlaceOfARenamedOne(t *testing.T) {
	t.Parallel()
	d, use := newQueue(t), byShard
	use.Preset = string(settings.PresetQueue)
	checker := ownerChecker(t, d, use)
	requireRepair := func() {
		t.Helper()
		apply(t, checker, false, "")
		require.NoError(t, checker.Check(t.Context()))
	}
	requireRepair()
	database.Exec(t, d.Owner, "ALTER TABLE outbox RENAME TO events")
	requireProblem(t, checker.Check(t.Context()), problem.TableMissing, problem.DetailMoved, "schema_public", "table_events")
	requireNoRepair(t, checker, `has become "public"."events"; correct the setting table`)
	require.NotRegexp(t, "CREATE|schema (print|apply)", checker.Check(t.Context()).Error())

	printed, err := schema.PrintOutbox(d.Table, d.Mapping, use, schema.Changes{})
	require.NoError(t, err)
	createTable, _, _ := strings.Cut(printed, "ALTER TABLE")
	database.Exec(t, d.Owner, createTable)
	requireRepair()

	database.Exec(t, d.Owner, "DROP TABLE outbox") // The older record, of the renamed table, does not count.
	requireRepair()

	// After a restore, the recorded OID can be that of any table.
	database.Exec(t, d.Owner, `CREATE TABLE orders (id int PRIMARY KEY);
		UPDATE relayfleet_crashes SET outbox = 'orders'::regclass WHERE outbox = 'outbox'::regclass; DROP TABLE outbox`)
	requireRepair()
}

func TestMarkSurvivesACopyOfTheTable(t *testing.T) {
	t.Parallel()
	keyless, wholeTable := settings.PresetQueue.Mapping(), byShard
	keyless.Key, wholeTable.Order.OrdersTable = "", true
	for name, tc := range map[string]struct {
		mapping outbox.Mapping
		use     schema.Use
	}{
		"by key": {settings.PresetQueue.Mapping(), byShard}, "without a key": {keyless, byShard},
		"whole table": {settings.PresetQueue.Mapping(), wholeTable}, "in rows": {settings.PresetRelayfleet.Mapping(), byShard},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newServed(t, tc.mapping, tc.use, "status char(12) NOT NULL")
			database.Exec(t, d.Owner, `ALTER TABLE outbox ALTER status TYPE text;
				ALTER TABLE outbox RENAME TO former; CREATE TABLE outbox (LIKE former INCLUDING ALL)`)
			require.Nil(t, find(checkAll(t, ownerChecker(t, d, tc.use)), problem.MarkChanged))
			if d.Mapping.ByShard() {
				d.Mapping.SentAt = "typo"
			} else {
				d.Mapping.Ready = "typo"
			}
			confirmMark(t, d, tc.use, "typo")
		})
	}
}

func TestChangeOfTheMarkDropsAllIndexesOfRelaysAndNoOther(t *testing.T) {
	t.Parallel()
	m, use := settings.PresetRelayfleet.Mapping(), byShard
	m.Failed, use.Order.ByPriority = "", true
	d := newServed(t, m, use, "status varchar(12) NOT NULL, next_status text NOT NULL")
	database.Exec(t, d.Owner, `ALTER TABLE outbox ADD updated_at timestamptz NOT NULL;
		CREATE INDEX outbox_failed ON outbox (updated_at, id) WHERE status = 'DEAD';
		CREATE INDEX outbox_halted ON outbox (lane, id) WHERE status = 'HALTED';
		CREATE INDEX urgent ON outbox ((CASE WHEN lane = 'a' THEN 0 ELSE 1 END), id) WHERE status = ANY ('{NEW}')`)
	require.Nil(t, find(checkAll(t, ownerChecker(t, d, use)), problem.MarkChanged))
	d.Mapping.Status = "next_status"
	confirmMark(t, d, use, "next_status")
	require.Equal(t, "outbox_failed outbox_halted urgent", database.Query[string](t, d.Owner,
		`SELECT string_agg(indexname, ' ' ORDER BY indexname) FROM pg_indexes WHERE tablename = 'outbox' AND indexdef ~ '\mstatus'`))
}

func TestAutovacuumSettingsDoNotHinderAFirstTakeover(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, publicOutbox)
	d.Mapping = settings.PresetQueue.Mapping()
	database.Exec(t, d.Owner, "CREATE TABLE outbox ("+contentColumns+`, gone int)
		WITH (autovacuum_vacuum_threshold = 20000, vacuum_truncate = false); ALTER TABLE outbox DROP gone`)
	_, report := apply(t, ownerChecker(t, d, byShard), false, "")
	require.NoError(t, schema.Blocks(report.Findings))
}
