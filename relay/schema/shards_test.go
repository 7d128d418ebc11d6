package schema_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgbouncer"
)

// byShard has the defaults of a table that is claimed by shard.
var byShard = schema.Use{Order: sqlstore.Order{ByKey: true, Halt: true}, Retention: &sqlstore.Retention{}}

var publicOutbox = outbox.Table{Schema: "public", Name: "outbox"}

const threeEvents = "INSERT INTO outbox (event_id, key, payload) SELECT gen_random_uuid(), 'k', n::text::bytea FROM generate_series(1, 3) AS n;"

func newQueue(t *testing.T) database.Database { return database.NewPreset(t, "Queue", publicOutbox) }

func withoutStatus(preset settings.Preset) outbox.Mapping {
	return settings.Settings{Mapping: settings.Mapping{Preset: preset, Columns: settings.Columns{Status: new("")}}}.TableMapping()
}

// drain publishes all events as a relay with the defaults would, and returns their payloads by key.
// The relay keeps its shards.
func drain(t *testing.T, d database.Database) map[string][]string {
	t.Helper()
	ctx, db, sent := t.Context(), d.Open(t), map[string][]string{}
	defer db.Reconnect() // A session hands its statistics in when it ends.
	store, err := shards.New(db, shards.Config{Table: d.Table, Mapping: d.Mapping, Lease: time.Minute, Order: byShard.Order, Retention: byShard.Retention})
	require.NoError(t, err)
	t.Cleanup(store.End)
	for round := 0; database.Query[bool](t, d.Owner, "SELECT EXISTS (SELECT FROM "+d.Table.SQL()+" WHERE sent_at IS NULL)"); round++ {
		require.Less(t, round, 500, "rows stay unpublished")
		b, err := store.Claim(ctx, event.ClaimRequest{Rows: 500})
		require.NoError(t, err)
		settlements := make([]event.Settlement, len(b.Events))
		for i, e := range b.Events {
			settlements[i].Action, sent[string(e.Key)] = event.Sent, append(sent[string(e.Key)], string(e.Payload))
		}
		_, err = store.Settle(ctx, b, settlements)
		require.NoError(t, err)
		store.Finish(ctx, b, false)
		require.NoError(t, store.FollowChanges(ctx, true))
	}
	return sent
}

func TestApplyCreatesQueueTable(t *testing.T) {
	t.Parallel()
	for name, use := range effort.Only(map[string]schema.Use{
		"defaults": byShard, "unordered and kept": {}, "a window": {Order: byKey.Order, Retention: &sqlstore.Retention{Window: time.Hour}},
	}, "defaults") {
		t.Run(name, func(t *testing.T) {
			d := database.NewEmpty(t, outbox.Table{Schema: "Shop 1", Name: `out"box`})
			d.Mapping, use.Preset = settings.PresetQueue.Mapping(), "Queue"
			checker := ownerChecker(t, d, use)
			_, report := apply(t, checker, false, d.Role)
			require.Empty(t, report.Findings)
			require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use)).Findings)
			shown, _ := apply(t, checker, false, "")
			require.Empty(t, shown)
		})
	}
}

func TestPublishedRowsOfStatusTableAreNotPublishedAgain(t *testing.T) {
	t.Parallel()
	const values = " SELECT gen_random_uuid(), 'k', "
	for preset, insert := range effort.Only(map[settings.Preset]string{
		settings.PresetRelayfleet:  "(event_id, key, payload)" + values + "n::text::bytea",
		settings.PresetStatusCodes: "(event_id, aggregate_key, payload)" + values + "n::text::%payload",
		settings.PresetLab:         "(event_id, aggregate_key, payload)" + values + "n::text::%payload",
		settings.PresetToken:       "(event_id, aggregate_key, payload, next_attempt_at)" + values + "n, now()",
		settings.PresetDebezium:    "(id, aggregateid, payload, aggregatetype, type)" + values + "to_jsonb(n), 'a', 't'",
	}, settings.PresetRelayfleet) {
		t.Run(string(preset), func(t *testing.T) {
			d := database.NewPreset(t, string(preset), publicOutbox)
			payloadType := database.Query[string](t, d.Owner, "SELECT pg_typeof((NULL::outbox).payload)::text")
			insert := "INSERT INTO outbox " + strings.ReplaceAll(insert, "%payload", payloadType) + " FROM generate_series($1::int, $1) AS n"
			database.Exec(t, d.Owner, insert, 1)
			database.Exec(t, d.Owner, "UPDATE outbox SET "+d.Mapping.Status+" = "+postgres.Literal(d.Mapping.Sent))
			database.Exec(t, d.Owner, insert, 2)
			d.Mapping = withoutStatus(preset)
			if preset == settings.PresetToken {
				d.Mapping.Sequence = "seq"
			}
			shown, checked := apply(t, ownerChecker(t, d, byShard), false, d.Role)
			require.Empty(t, shown)
			requireCode(t, checked.Refusal(), problem.MarkChanged)
			requireProblem(t, schema.Blocks(checked.Findings[1:]), problem.StatusUnmapped, "status", "candidate_"+preset.Mapping().Status)

			require.Empty(t, runPrintedFixes(t, d, byShard))
			database.Exec(t, d.Owner, insert, 3)
			require.Equal(t, []string{"2", "3"}, drain(t, d)["k"])
			database.Exec(t, d.Owner, "UPDATE outbox SET failed_at = now()") // No constraint ties it to the status any more.
		})
	}
}

func TestKeptRowsAreReportedAndMarked(t *testing.T) {
	t.Parallel()
	for name, test := range effort.Only(map[string]struct {
		code problem.Code
		ddl  string
	}{
		"receipt_id_fkey": {problem.ForeignKeys, "CREATE TABLE receipt (id bigint REFERENCES outbox)"},
		"trigger keep":    {problem.RowsKept, skipFunction + "CREATE TRIGGER keep BEFORE DELETE ON outbox FOR EACH ROW EXECUTE FUNCTION skip()"},
		"rule keep":       {problem.RowsKept, "CREATE RULE keep AS ON DELETE TO outbox DO INSTEAD NOTHING"},
		"rule note": {problem.RowsKept, `CREATE TABLE notes (id bigint);
			CREATE RULE note AS ON DELETE TO outbox WHERE old.key = 'k' DO INSTEAD INSERT INTO notes VALUES (old.id)`},
		"row security": {problem.RowsKept, rowSecurity + "CREATE POLICY r ON outbox FOR SELECT USING (true); CREATE POLICY w ON outbox FOR UPDATE USING (true)"},
	}, "receipt_id_fkey", "trigger keep") {
		t.Run(name, func(t *testing.T) {
			d := newQueue(t)
			db := d.Open(t)
			database.Exec(t, d.Owner, threeEvents+test.ddl)
			findings := checkAll(t, schema.New(db, d.Table, d.Mapping, byShard)).Findings
			require.Len(t, findings, 1)
			require.Equal(t, []problem.Code{test.code}, schema.Codes(findings, schema.Warning))
			require.Contains(t, findings[0].Message, name)
			require.Empty(t, checkAll(t, schema.New(db, d.Table, d.Mapping, byKey)).Findings, "with retention Keep")
			require.Equal(t, []string{"1", "2", "3"}, drain(t, d)["k"])
			require.Equal(t, 3, database.Query[int](t, d.Owner, "SELECT count(sent_at) FROM outbox"))
		})
	}
}

func TestOnlyDeletesOfTheApplicationAreReportedByShard(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	checker := schema.New(d.Open(t), d.Table, d.Mapping, byShard).WithoutClaimsDelay()
	warningsAfter := func(deleted int) []problem.Code {
		require.Eventually(t, func() bool {
			database.Exec(t, d.Owner, "SELECT pg_stat_force_next_flush()")
			return database.Query[int](t, d.Owner, "SELECT n_tup_del FROM pg_stat_user_tables WHERE relname = 'outbox'") == deleted
		}, time.Minute, 10*time.Millisecond)
		return schema.Codes(checkAll(t, checker).Findings, schema.Warning)
	}
	require.Empty(t, warningsAfter(0))
	database.Exec(t, d.Owner, threeEvents+"DELETE FROM outbox")
	require.Equal(t, []problem.Code{problem.RowsVanish}, warningsAfter(3))
	database.Exec(t, d.Owner, threeEvents)
	drain(t, d)
	require.Empty(t, warningsAfter(6), "neither the relay's deletes nor its locks are a finding")
}

func TestForeignHolderOfShardLocksIsNamed(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	key, _ := shards.LockKeys(d.Table)
	database.Exec(t, d.Owner, "SET application_name = 'billing'")
	database.Exec(t, d.Owner, "SELECT pg_advisory_lock($1::int, n) FROM unnest(ARRAY[0, 31, 32, -1]) AS n", key)
	found := find(checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard)), problem.ShardsLocked)
	require.NotNil(t, found)
	require.Equal(t, schema.Warning, found.Severity)
	require.Contains(t, found.Message, database.Query[string](t, d.Owner, "SELECT 'pid ' || pg_backend_pid()")+` (role shop, application "billing") holds 2`)
}

func TestTransactionPoolingIsNotAdvisedByShard(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	d.WriteURI(t, pgbouncer.StartForTest(t, database.Server(t), pgbouncer.Options{Roles: []string{d.Role}, PoolSize: 5}).URI(d.Name, d.Role))
	config := d.Config()
	config.ByShard = true
	err := schema.New(database.Open(t, config), d.Table, d.Mapping, byShard).Check(t.Context())
	requireProblem(t, err, problem.PoolingMismatch)
	require.ErrorContains(t, err, "session mode")
	require.NotContains(t, err.Error(), "Transaction")
}
