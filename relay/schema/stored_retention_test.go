package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// startKeepingRelay returns the checker of a relay with Keep that has yet to store its answer.
func startKeepingRelay(t *testing.T, d database.Database) (*schema.Checker, *postgres.DB) {
	t.Helper()
	keeps, db := byShard, d.Open(t)
	keeps.Retention = nil
	checker := schema.New(db, d.Table, d.Mapping, keeps)
	require.NoError(t, checker.Check(t.Context()))
	return checker, db
}

func storesKeep(t *testing.T, d database.Database) bool {
	t.Helper()
	return database.Query[bool](t, d.Owner, "SELECT crashes = -1 FROM relayfleet_crashes WHERE shard = -1")
}

func TestRetentionIsStoredOnceTheServerAllowsIt(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]struct{ begin, end string }{
		"a lock":          {"BEGIN; SELECT FROM relayfleet_crashes FOR SHARE", "COMMIT"},
		"read-only":       {"ALTER ROLE {role} SET default_transaction_read_only = on", "ALTER ROLE {role} RESET ALL"},
		"a refused login": {"ALTER ROLE {role} NOLOGIN", "ALTER ROLE {role} LOGIN"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newQueue(t)
			checker, db := startKeepingRelay(t, d)
			superuser, withRole := d.Connect(t, "postgres"), strings.NewReplacer("{role}", d.Role)

			database.Exec(t, superuser, withRole.Replace(fault.begin))
			db.Reconnect()
			err := checker.RecordRetention(t.Context())
			require.False(t, storesKeep(t, d), "the fault has had no effect: %v", err)

			database.Exec(t, superuser, withRole.Replace(fault.end))
			db.Reconnect()
			require.NoError(t, checker.RecordRetention(t.Context()))
			require.True(t, storesKeep(t, d))
		})
	}
}

func TestRefusedRetentionIsNotSentAgain(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	checker, _ := startKeepingRelay(t, d)
	database.Exec(t, d.Owner, "ALTER TABLE relayfleet_crashes ADD CONSTRAINT counts CHECK (crashes >= 0)")
	require.ErrorContains(t, checker.RecordRetention(t.Context()), "counts")
	require.NoError(t, checker.RecordRetention(t.Context()))
	require.False(t, storesKeep(t, d))
}
