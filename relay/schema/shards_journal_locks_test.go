package schema_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const (
	// someRecords has two generations of each shard, for the outbox and for another table.
	someRecords = `INSERT INTO relayfleet_journal (outbox, shard, generation, written_by)
		SELECT outbox, shard, generation, '1'
		FROM unnest('{outbox,relayfleet_crashes}'::regclass[]) AS outbox, generate_series(0, 31) AS shard, generate_series(1, 2) AS generation`
	newestRecord = " WHERE outbox = 'outbox'::regclass AND shard = 7 AND generation = 2 "
	lockRecord   = "SELECT FROM relayfleet_journal" + newestRecord
)

// newLockableJournal returns a checker that has found its journal.
func newLockableJournal(t *testing.T) (database.Database, *schema.Checker) {
	d := newQueueWithJournal(t)
	database.Exec(t, d.Owner, someRecords)
	checker := schema.New(d.Open(t), d.Table, d.Mapping, exactlyOnce)
	require.NoError(t, checker.Check(t.Context()))
	return d, checker
}

func inOpenTransaction(t *testing.T, d database.Database, sql string) *pgx.Conn {
	conn := d.Connect(t, database.Owner)
	database.Exec(t, conn, "SET application_name = 'billing'")
	database.Exec(t, conn, "BEGIN; "+sql)
	return conn
}

func findJournalLocks(t *testing.T, checker *schema.Checker) *schema.Finding {
	t.Helper()
	found, err := checker.FindJournalLocks(t.Context())
	require.NoError(t, err)
	return found
}

func TestSessionsThatLockTheJournalAreNamed(t *testing.T) {
	t.Parallel()
	for name, statements := range effort.Only(map[string][]string{
		"a row lock":           {lockRecord + "FOR UPDATE"},
		"an update":            {"UPDATE relayfleet_journal SET generation = 3" + newestRecord},
		"a multixact":          {lockRecord + "FOR SHARE", lockRecord + "FOR KEY SHARE"},
		"a released savepoint": {"SAVEPOINT s; " + lockRecord + "FOR UPDATE; RELEASE s"},
		"a shared table lock":  {"LOCK relayfleet_journal IN SHARE MODE"},
		"a migration":          {"LOCK relayfleet_journal"},
	}, "a row lock", "a shared table lock") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, checker := newLockableJournal(t)
			var holders []*pgx.Conn
			for _, sql := range statements {
				holders = append(holders, inOpenTransaction(t, d, sql))
			}
			found := find(checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, exactlyOnce)), problem.ShardsLocked)
			require.NotNil(t, found)
			require.Equal(t, schema.Warning, found.Severity)
			require.NotContains(t, found.Message, "SELECT")
			details := []string{problem.DetailJournal}
			for _, holder := range holders {
				details = append(details, fmt.Sprintf("pid_%d_role_shop", holder.PgConn().PID()))
				require.Contains(t, found.Message, fmt.Sprintf(`pid %d (role shop, application "billing")`, holder.PgConn().PID()))
				database.Exec(t, holder, "COMMIT")
			}
			require.ElementsMatch(t, details, found.Details)
			require.Nil(t, findJournalLocks(t, checker))
		})
	}
}

func TestHarmlessLocksOnTheJournalAreNoFinding(t *testing.T) {
	t.Parallel()
	d, checker := newLockableJournal(t)
	inOpenTransaction(t, d, "SELECT FROM relayfleet_journal WHERE outbox <> 'outbox'::regclass OR generation = 1 FOR UPDATE")
	inOpenTransaction(t, d, "LOCK relayfleet_journal IN SHARE UPDATE EXCLUSIVE MODE")

	// Like the settles of a busy relay, short transactions keep the record locked nearly all the time.
	ctx, stop := context.WithCancel(t.Context())
	settler, ended := inOpenTransaction(t, d, lockRecord+"FOR UPDATE"), make(chan struct{})
	go func() {
		defer close(ended)
		for ctx.Err() == nil {
			_, _ = settler.Exec(ctx, "SELECT pg_sleep(0.05); COMMIT AND CHAIN; "+lockRecord+"FOR UPDATE")
		}
	}()
	defer func() { stop(); <-ended }()
	for range 3 {
		require.Nil(t, findJournalLocks(t, checker))
	}
}
