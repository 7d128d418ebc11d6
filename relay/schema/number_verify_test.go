//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"context"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestInterruptedBackfillResumes(t *testing.T) {
	t.Parallel()
	d := newDebezium(t, outbox.Table{Schema: "Shop 1", Name: `$backfill$ %s "'`}, "")
	checker, alter := ownerChecker(t, d, byShard), "ALTER TABLE "+d.Table.SQL()
	database.Exec(t, d.Owner, insertRange(d), 1, 1200)
	database.Exec(t, d.Owner, alter+" ADD CONSTRAINT obstacle CHECK (payload::int <> 100) NOT VALID")
	_, err := checker.Apply(t.Context(), schema.Changes{Show: func(string) {}})
	require.ErrorContains(t, err, "obstacle")
	require.Equal(t, 1000, database.Query[int](t, d.Owner, "SELECT count(seq) FROM "+d.Table.SQL()), "the first batch is committed")
	database.Exec(t, d.Owner, alter+" DROP CONSTRAINT obstacle")

	for i, step := range []string{"NOT VALID", "VALIDATE", "SET NOT NULL"} {
		ctx, cancel := context.WithCancel(t.Context())
		_, err := checker.Apply(ctx, schema.Changes{Show: func(statement string) {
			if strings.Contains(statement, step) {
				cancel()
			}
		}})
		cancel()
		require.ErrorContains(t, err, step)
		requireProblem(t, checker.Check(t.Context()), problem.ColumnsMistyped, "sequence")
		database.Exec(t, d.Owner, insertRange(d), 1201+i, 1201+i)
	}
	apply(t, checker, false, d.Role)
	requireDrainedInOrder(t, d, 1203)
}

func TestApplyAdoptsPartitionedDebeziumTable(t *testing.T) {
	t.Parallel()
	d := newDebezium(t, publicOutbox, ` PARTITION BY HASH (id);
		CREATE TABLE even PARTITION OF outbox FOR VALUES WITH (MODULUS 2, REMAINDER 0);
		CREATE TABLE odd PARTITION OF outbox FOR VALUES WITH (MODULUS 2, REMAINDER 1)`)
	d.Mapping.PartitionKey = "id"
	transaction := &pgx.Batch{}
	for n := 1; n <= 50; n++ {
		transaction.Queue(insertRange(d), n, n)
	}
	require.NoError(t, d.Owner.SendBatch(t.Context(), transaction).Close())
	shown, _ := apply(t, ownerChecker(t, d, byShard), false, d.Role)
	require.Contains(t, strings.Join(shown, "\n"), "ATTACH PARTITION")
	database.Exec(t, d.Owner, insertRange(d), 51, 60)
	requireDrainedInOrder(t, d, 60)
}

func TestRenumberingRestoresOrderByShard(t *testing.T) {
	t.Parallel()
	for message, events := range map[string]int{"is below the numbers": 30, "have the same number": 50} {
		t.Run(message, func(t *testing.T) {
			d := newDebezium(t, publicOutbox, "")
			checker := ownerChecker(t, d, byShard)
			apply(t, checker, false, d.Role)
			database.Exec(t, d.Owner, insertRange(d), 1, 20)
			database.Exec(t, d.Owner, "ALTER SEQUENCE outbox_seq_seq RESTART")
			database.Exec(t, d.Owner, insertRange(d), 21, events)
			require.ErrorContains(t, checker.Check(t.Context()), message)
			require.Empty(t, runPrintedFixes(t, d, byShard))
			requireDrainedInOrder(t, d, events)
		})
	}
}
