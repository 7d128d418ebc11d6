package schema_test

import (
	"context"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const (
	debeziumColumns = " (id uuid PRIMARY KEY, aggregatetype varchar(255) NOT NULL, aggregateid varchar(255) NOT NULL, type varchar(255) NOT NULL, payload jsonb)"
	debeziumKeys    = 7
)

// newDebezium makes the table of Debezium's documentation.
func newDebezium(t *testing.T, table outbox.Table, suffix string) database.Database {
	d := database.NewEmpty(t, table)
	d.Mapping = withoutStatus(settings.PresetDebezium)
	database.Exec(t, d.Owner, "CREATE TABLE "+table.SQL()+debeziumColumns+suffix)
	return d
}

// insertRange inserts the events $1 to $2.
func insertRange(d database.Database) string {
	return "INSERT INTO " + d.Table.SQL() + " SELECT gen_random_uuid(), 'order', n % " + strconv.Itoa(debeziumKeys) +
		", 'placed', to_jsonb(n) FROM generate_series($1::int, $2::int) AS n"
}

func requireDrainedInOrder(t *testing.T, d database.Database, events int) {
	t.Helper()
	require.Empty(t, checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard)).Findings)
	want := map[string][]string{}
	for n := 1; n <= events; n++ {
		key := strconv.Itoa(n % debeziumKeys)
		want[key] = append(want[key], strconv.Itoa(n))
	}
	require.Equal(t, want, drain(t, d))
	require.Zero(t, database.Query[int](t, d.Owner, "SELECT count(*) FROM "+d.Table.SQL()))
}

// keepWriting inserts the events after last until stop is called, as a role that may only insert.
func keepWriting(t *testing.T, d database.Database, last *atomic.Int64) (stop func() error) {
	role := "app_" + d.Name
	require.NoError(t, database.Server(t).CreateRole(t.Context(), role))
	for _, grant := range []string{"CONNECT ON DATABASE " + d.Name, "USAGE ON SCHEMA public", "INSERT ON outbox"} {
		database.Exec(t, d.Owner, "GRANT "+grant+" TO "+role)
	}
	conn, done := d.Connect(t, role), make(chan error, 1)
	running, cancel := context.WithCancel(t.Context())
	go func() {
		var err error
		for ; err == nil && running.Err() == nil; time.Sleep(5 * time.Millisecond) {
			_, err = conn.Exec(context.WithoutCancel(running), insertRange(d), last.Load()+1, last.Load()+1)
			if err == nil {
				last.Add(1)
			}
		}
		done <- err
	}()
	return func() error { cancel(); return <-done }
}

func TestApplyAdoptsDebeziumTableWhileWriterGoesOn(t *testing.T) {
	t.Parallel()
	const file, existing = "SELECT relfilenode FROM pg_class WHERE oid = 'outbox'::regclass", 2500
	d := newDebezium(t, publicOutbox, "")
	// The later events fill the space of deleted rows, so that the physical order is wrong.
	database.Exec(t, d.Owner, insertRange(d), -500, 2000)
	database.Exec(t, d.Owner, "DELETE FROM outbox WHERE payload::int < 1")
	database.Exec(t, d.Owner, "VACUUM outbox")
	database.Exec(t, d.Connect(t, database.Owner), insertRange(d), 2001, existing)
	before := database.Query[uint32](t, d.Owner, file)
	var last atomic.Int64
	last.Store(existing)
	stop := keepWriting(t, d, &last)

	checker := ownerChecker(t, d, byShard)
	planned, _ := apply(t, checker, true, d.Role)
	require.Contains(t, strings.Join(planned, "\n"), "$backfill$", "a dry run shows that rows change")
	report, err := checker.Apply(t.Context(), schema.Changes{Role: d.Role, Show: func(statement string) {
		database.Exec(t, d.Owner, "ROLLBACK")
		if strings.Contains(statement, "$backfill$") || strings.Contains(statement, "VALIDATE") {
			// These steps take long on a large table. They would fail or hang here if their locks excluded
			// writers.
			database.Exec(t, d.Owner, "BEGIN; LOCK outbox IN ROW EXCLUSIVE MODE")
		}
		seen := last.Load()
		require.Eventually(t, func() bool { return last.Load() > seen }, time.Minute, time.Millisecond, "the writer has stopped before %s", statement)
	}})
	require.NoError(t, stop())
	require.NoError(t, err)
	require.Empty(t, report.Findings)
	require.Equal(t, before, database.Query[uint32](t, d.Owner, file))
	require.Zero(t, database.Query[int](t, d.Owner, "SELECT count(*) FROM pg_constraint WHERE conrelid = 'outbox'::regclass AND contype = 'c'"))
	requireDrainedInOrder(t, d, int(last.Load()))
}

func TestApplyWritesNoPublishedRowAndLetsLaterRolesInsert(t *testing.T) {
	t.Parallel()
	const versions = "SELECT string_agg(xmin::text || ctid, ' ' ORDER BY id) FROM outbox WHERE sent_at IS NOT NULL"
	d := newDebezium(t, publicOutbox, "; ALTER TABLE outbox ADD sent_at timestamptz")
	d.Mapping.CreatedAt = "created_at"
	database.Exec(t, d.Owner, insertRange(d), 1, 30)
	database.Exec(t, d.Owner, "UPDATE outbox SET sent_at = now() WHERE payload::int <= 20")
	before := database.Query[string](t, d.Owner, versions)
	checker := ownerChecker(t, d, byShard)
	_, report := apply(t, checker, false, d.Role)
	require.Empty(t, report.Findings)
	assert.Equal(t, before, database.Query[string](t, d.Owner, versions))

	database.Exec(t, d.Owner, "GRANT INSERT ON outbox TO "+d.Role)
	database.Exec(t, d.Connect(t, d.Role), insertRange(d), 31, 40)

	database.Exec(t, d.Owner, "UPDATE outbox SET sent_at = NULL, created_at = to_timestamp(payload::int) WHERE sent_at IS NOT NULL")
	require.NoError(t, checker.Check(t.Context()), "rows that are reset by hand stop no relay")
	require.Empty(t, runPrintedFixes(t, d, byShard))
	requireDrainedInOrder(t, d, 40)
}

func TestCheckNamesTheNumberThatAnORMWrites(t *testing.T) {
	t.Parallel()
	d := newDebezium(t, publicOutbox, "")
	d.Mapping.CreatedAt = "created_at"
	checker := ownerChecker(t, d, byKey)
	apply(t, checker, false, d.Role)
	database.Exec(t, d.Owner, insertRange(d), 1, 2)
	database.Exec(t, d.Owner, "UPDATE outbox SET seq = 0")
	const message = `column "seq", such as 0`
	require.ErrorContains(t, checker.Check(t.Context()), message)

	for _, state := range []string{"next_attempt_at = now()", "sent_at = now()"} {
		database.Exec(t, d.Owner, "UPDATE outbox SET "+state)
		report, err := checker.Monitor(t.Context())
		require.NoError(t, err)
		found := find(report, problem.SequenceUnverified)
		require.NotNil(t, found, state)
		require.Contains(t, found.Message, message)
		require.Contains(t, found.Advice, "read-only")
		require.NoError(t, checker.Check(t.Context()), "the warning stops no relay")
	}
	database.Exec(t, d.Owner, "UPDATE outbox SET created_at = now() - interval '61 min'")
	require.Nil(t, find(checkAll(t, checker), problem.SequenceUnverified))
}
