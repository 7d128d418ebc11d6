package schema_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// newSubpartitioned returns a table with two levels of partitions and the indexes of ordering mode
// Key, and a checker for mode Table.
func newSubpartitioned(t *testing.T) (database.Database, *schema.Checker) {
	t.Helper()
	d, wholeTable := database.NewEmpty(t, publicOutbox), byShard
	d.Mapping, wholeTable.Order.OrdersTable = settings.PresetQueue.Mapping(), true
	d.Mapping.PartitionKey = "id"
	database.Exec(t, d.Owner, `CREATE TABLE outbox (`+contentColumns+`) PARTITION BY RANGE (id);
		CREATE TABLE early PARTITION OF outbox FOR VALUES FROM (MINVALUE) TO (0);
		CREATE TABLE late PARTITION OF outbox DEFAULT PARTITION BY RANGE (id);
		CREATE TABLE leaf PARTITION OF late DEFAULT`)
	apply(t, ownerChecker(t, d, byShard), false, "")
	return d, ownerChecker(t, d, wholeTable)
}

func TestIndexesOfPartitionsAreBuiltWithoutBlockingWriters(t *testing.T) {
	t.Parallel()
	d, checker := newSubpartitioned(t)
	const insert = "INSERT INTO outbox (payload) VALUES ('')"
	open := d.Connect(t, database.Owner)
	database.Exec(t, open, "BEGIN; "+insert)
	applied, isBuilding := make(chan error, 1), make(chan string, 100)
	go func() {
		_, err := checker.Apply(t.Context(), schema.Changes{Show: func(statement string) { isBuilding <- statement }})
		applied <- err
		close(isBuilding)
	}()
	statements := []string{<-isBuilding}
	database.Exec(t, d.Owner, "SET lock_timeout = '2s'") // A single try would wait for 3 s, and then fail.
	for began := time.Now(); time.Since(began) < 3500*time.Millisecond; time.Sleep(50 * time.Millisecond) {
		database.Exec(t, d.Owner, insert)
	}
	database.Exec(t, open, "COMMIT")
	require.NoError(t, <-applied)
	for statement := range isBuilding {
		statements = append(statements, statement)
	}
	require.NotRegexp(t, `CREATE INDEX "\w+" ON "`, strings.Join(statements, "\n"))
	require.False(t, checkAll(t, checker).NoteIndexes(func(string) {}))
}

func TestInterruptedBuildLeavesNoIndexOnAPartition(t *testing.T) {
	t.Parallel()
	d, checker := newSubpartitioned(t)
	const countIndexes = "SELECT count(*) FROM pg_indexes WHERE tablename = 'leaf'"
	before := database.Query[int](t, d.Owner, countIndexes)
	interruptAt := func(words string) {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		_, err := checker.Apply(ctx, schema.Changes{Show: func(statement string) {
			if strings.Contains(statement, words) {
				interrupt()
			}
		}})
		require.Error(t, err)
	}
	interruptAt(`ATTACH PARTITION "public"."leaf_shards`)
	interruptAt(`ATTACH PARTITION "public"."late_shards`)
	interruptAt(`ATTACH PARTITION "public"."leaf_due`)
	database.Exec(t, d.Connect(t, "postgres"), "UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'leaf_due1'::regclass")
	_, report := apply(t, checker, false, "")
	require.False(t, report.NoteIndexes(func(string) {}))
	require.Equal(t, before+4, database.Query[int](t, d.Owner, countIndexes))
	require.Zero(t, database.Query[int](t, d.Owner, "SELECT count(*) FROM pg_index WHERE NOT indisvalid"))
}
