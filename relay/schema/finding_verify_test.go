//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestCheckReadsFewRowsOfLargeTable(t *testing.T) {
	t.Parallel()
	const many = 200_000
	d := database.New(t)
	database.Exec(t, d.Owner, "ALTER TABLE outbox DROP CONSTRAINT outbox_check, ALTER next_attempt_at DROP NOT NULL, SET (autovacuum_enabled = false)")
	for _, kind := range []string{
		"'SENT', 1, now()", "'READY', 0, now()", "'READY', 0, NULL", "'INPROGRESS', 1, now()", "'INPROGRESS', 3, now()",
	} {
		database.Exec(t, d.Owner, `INSERT INTO outbox (event_id, status, attempts, next_attempt_at)
			SELECT gen_random_uuid(), `+kind+` FROM generate_series(1, $1::int)`, many/5)
	}
	db := d.Open(t)
	checked := checkAll(t, newChecker(d, db))
	for _, code := range []problem.Code{problem.RowsWithoutLease, problem.RowsWithoutDueTime} {
		require.Contains(t, find(checked, code).Message, "at least 1000")
	}
	require.Nil(t, find(checked, problem.PlanUnsuitable))
	db.Close() // A session hands its statistics in when it ends.
	require.Eventually(t, func() bool {
		return database.Query[int64](t, d.Owner, "SELECT sum(idx_scan)::bigint FROM pg_stat_user_indexes WHERE relname = 'outbox'") > 0
	}, time.Minute, 10*time.Millisecond)
	require.Zero(t, database.Query[int64](t, d.Owner, "SELECT seq_tup_read FROM pg_stat_user_tables WHERE relname = 'outbox'"))
	require.Less(t, database.Query[int64](t, d.Owner, "SELECT sum(idx_tup_read)::bigint FROM pg_stat_user_indexes WHERE relname = 'outbox'"), int64(20_000))
}
