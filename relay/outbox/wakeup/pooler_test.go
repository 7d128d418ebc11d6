package wakeup_test

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/wakeup"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/pgbouncer"
)

// The pooler changes its mode between the waker's LISTEN and its attempt to take the lock.
func TestWakerLeavesBackendsOfOtherClientsAlone(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	pooler := pgbouncer.StartForTest(t, q.Server, pgbouncer.Options{Roles: []string{q.Role}, Mode: "session"})
	q.WriteURI(t, pooler.URI(q.Name, q.Role))
	conn, err := q.Open(t).Connect(t.Context())
	require.NoError(t, err)
	defer postgres.CloseSession(t.Context(), conn)
	application, err := pgx.Connect(t.Context(), pooler.URI(q.Name, q.Role))
	require.NoError(t, err)
	defer application.Close(t.Context())

	ctx, stop := context.WithTimeout(t.Context(), soon)
	defer stop()
	var failure error
	wakeup.New(wakeup.Config{Table: table, IdleTimeout: lease, Listening: func(err error) {
		if err != nil {
			failure = err
			stop()
			return
		}
		require.NoError(t, pooler.SetMode(ctx, "transaction"))
		_, err = conn.Exec(ctx, "SELECT 1") // The pooler takes the backend back after this.
		require.NoError(t, err)
		_, err = application.Exec(ctx, "BEGIN")
		require.NoError(t, err)
	}}).Run(ctx, func(fn func(*pgx.Conn)) bool {
		fn(conn)
		if q.isLocked() {
			stop()
		}
		return true
	})
	require.False(t, q.isLocked())
	require.Equal(t, problem.PoolingMismatch, postgres.Classify(failure).Code)
}
