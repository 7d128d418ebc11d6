package stack

import (
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestMain(m *testing.M) { database.Main(m) }

func TestDemoLoginCanCreateARole(t *testing.T) {
	s := &Stack{database: database.Server(t)}
	fresh, err := s.FreshDatabase(t.Context(), "demo")
	require.NoError(t, err)
	conn, err := pgx.Connect(t.Context(), fresh.URL)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	database.Exec(t, conn, "CREATE ROLE relay LOGIN PASSWORD 'made-up'")
}
