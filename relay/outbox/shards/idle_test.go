package shards_test

import (
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestIdleRelayScansOnlyAfterANumberIsDrawn(t *testing.T) {
	q, scans := newQueue(t), 0
	q.StoreConfig.QueueOwnershipCheck = func(*pgx.Batch) { scans++ }
	r := q.idleRelay()
	r.Request.Idle, scans = true, 0
	for range 10 {
		require.Empty(t, r.Claim().Events)
	}
	require.Less(t, scans, 5)

	late := q.Connect(t, database.Owner)
	database.Exec(t, late, "BEGIN; INSERT INTO outbox (key, payload) VALUES ('a', 'a1')")
	require.Empty(t, r.Drain())
	database.Exec(t, late, "COMMIT")
	require.Equal(t, "a1", r.Drain())
	q.Insert("a2")
	require.Equal(t, "a2", r.Drain())
}
