//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgbouncer"
)

func TestPgBouncerInSessionModeNeedsNoSettings(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	o := pgbouncer.Options{Roles: []string{d.Role}, Mode: "session", PoolSize: 2}
	d.WriteURI(t, pgbouncer.StartForTest(t, database.Server(t), o).URI(d.Name, d.Role)+"?search_path=public")
	db := d.Open(t)
	first, err := db.Connect(t.Context())
	require.NoError(t, err)
	defer first.Close(t.Context())

	// A busy pooler in transaction mode looks the same to a relay that has not seen more.
	require.ErrorContains(t, newChecker(d, d.Open(t)).Check(t.Context()), "no second session")

	report := checkAll(t, newChecker(d, db))
	require.Empty(t, report.Findings)
	require.Equal(t, "5s", report.Server.StatementTimeout)
}
