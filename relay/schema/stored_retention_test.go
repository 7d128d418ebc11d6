package schema_test

import (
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
	// Each fault returns the function that ends it.
	for name, begin := range map[string]func(*testing.T, database.Database, *postgres.DB) func(){
		"a lock": func(t *testing.T, d database.Database, _ *postgres.DB) func() {
			database.Exec(t, d.Owner, "BEGIN; SELECT FROM relayfleet_crashes FOR SHARE")
			return func() { database.Exec(t, d.Owner, "COMMIT") }
		},
		"read-only sessions": func(t *testing.T, _ database.Database, db *postgres.DB) func() {
			for _, conn := range db.Pool().AcquireAllIdle(t.Context()) {
				database.Exec(t, conn.Conn(), "SET default_transaction_read_only = on")
				conn.Release()
			}
			return db.Reconnect
		},
		"a refused login": func(t *testing.T, d database.Database, db *postgres.DB) func() {
			execAsSuperuser(t, d, "ALTER ROLE %role NOLOGIN")
			db.Reconnect()
			return func() { execAsSuperuser(t, d, "ALTER ROLE %role LOGIN") }
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newQueue(t)
			checker, db := startKeepingRelay(t, d)
			end := begin(t, d, db)
			err := checker.RecordRetention(t.Context())
			require.False(t, storesKeep(t, d), "the fault has had no effect: %v", err)
			end()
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
