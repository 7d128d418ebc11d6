package shards_test

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// After a switchover the previous primary gets no more events, so no write would ever fail there.
func TestEmptyClaimNoticesReadOnlyServer(t *testing.T) {
	d := database.NewPreset(t, "Queue", outbox.Table{Schema: "public", Name: "outbox"})
	config := d.Config()
	config.MaxConnections = 1
	store, err := shards.New(database.Open(t, config), shards.Config{Table: d.Table, Mapping: d.Mapping, Lease: time.Minute})
	require.NoError(t, err)
	t.Cleanup(store.End)
	claim := func() error {
		_, err := store.Claim(t.Context(), event.ClaimRequest{Rows: 10})
		return err
	}
	require.NoError(t, claim())
	require.NoError(t, store.WithConnection(t.Context(), func(ctx context.Context, conn *pgxpool.Conn, _ *sqlstore.Statements) error {
		_, err := conn.Exec(ctx, "SET default_transaction_read_only = on")
		return err
	}))
	err = claim()
	require.Error(t, err)
	require.Equal(t, problem.ReadOnly, postgres.Classify(err).Code)
	require.NoError(t, claim(), "the pool has reconnected")
}
