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
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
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
	require.Equal(t, 1000, database.Query[int](t, d.Owner, "SELECT count(*) FROM "+d.Table.SQL()+" WHERE seq <> $1", sqlstore.HistoryNumber), "the first batch is committed")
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

// Earlier builds added the column with NULL in all rows, and numbered the published ones too.
func TestBackfillOfAnEarlierBuildResumes(t *testing.T) {
	t.Parallel()
	d := newDebezium(t, publicOutbox, "")
	database.Exec(t, d.Owner, insertRange(d), 0, 30)
	database.Exec(t, d.Owner, `CREATE SEQUENCE numbers; ALTER TABLE outbox ADD sent_at timestamptz, ADD seq bigint, ALTER seq SET DEFAULT nextval('numbers');
		UPDATE outbox SET seq = payload::int - 31 WHERE payload::int > 20; UPDATE outbox SET sent_at = now() WHERE payload::int = 0`)
	apply(t, ownerChecker(t, d, byShard), false, d.Role)
	database.Exec(t, d.Owner, "DELETE FROM outbox WHERE sent_at IS NOT NULL")
	requireDrainedInOrder(t, d, 30)
}

func TestApplyNumbersRowsThatRelaysMayGetLater(t *testing.T) {
	t.Parallel()
	d := newDebezium(t, publicOutbox, "; ALTER TABLE outbox ADD status text NOT NULL DEFAULT 'READY'")
	d.Mapping = settings.PresetDebezium.Mapping()
	d.Mapping.Filter.Column, d.Mapping.Filter.Values = "aggregateid", []string{"1", "2", "3"}
	database.Exec(t, d.Owner, insertRange(d), 1, 4)
	database.Exec(t, d.Owner, "UPDATE outbox SET status = (ARRAY['SENT', 'FAILED', 'unmapped', 'READY'])[payload::int]")
	apply(t, ownerChecker(t, d, byKey), false, d.Role)
	require.Equal(t, "SENT", database.Query[string](t, d.Owner, "SELECT string_agg(status, ' ') FROM outbox WHERE seq = $1", sqlstore.HistoryNumber))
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
