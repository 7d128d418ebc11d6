package shards_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBatchInFlightHoldsNoTransaction(t *testing.T) {
	q := newQueue(t)
	openTransactions := func() (n int) {
		require.NoError(t, q.Owner.QueryRow(t.Context(), `SELECT count(*) FROM pg_stat_activity
			WHERE datname = current_database() AND state LIKE 'idle in transaction%'`).Scan(&n))
		return n
	}
	r := q.idleRelay()
	q.Insert("a1")
	require.Len(t, r.Claim().Events, 1)
	require.Zero(t, openTransactions())

	q.Begin("SELECT 1")
	require.Equal(t, 1, openTransactions(), "the query sees an open transaction")
}
