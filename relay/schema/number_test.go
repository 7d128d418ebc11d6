package schema_test

import (
	"context"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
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
