package tables

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestDroppedIndexIsRebuiltDespiteTheOwnersTransactionTimeout(t *testing.T) {
	buildProgram(t)
	for name, command := range map[string]string{"schema apply": apply, "the Job": provision} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			u := newUser(t)
			u.serve(keepRows, skipRows)
			u.sql("DROP INDEX outbox_shards; INSERT INTO outbox (payload) VALUES ('waiting')")
			// Servers before PostgreSQL 17 lack the setting.
			u.sql(`DO $$ BEGIN IF current_setting('transaction_timeout', true) IS NOT NULL THEN
				EXECUTE format('ALTER ROLE CURRENT_USER IN DATABASE %I SET transaction_timeout = 2000', current_database()); END IF; END $$`)
			u.sql("SET statement_timeout = '1min'; BEGIN; LOCK outbox IN ROW EXCLUSIVE MODE")
			committed := make(chan error, 1)
			go func() { // This transaction makes the build wait for longer than the timeout.
				_, err := u.db.Exec(t.Context(), `DO $$ BEGIN
					WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND locktype = 'virtualxid' AND pg_backend_pid() = ANY (pg_blocking_pids(pid)))
					LOOP PERFORM pg_sleep(0.05); END LOOP; PERFORM pg_sleep(2.2); END $$; COMMIT`)
				committed <- err
			}()
			_, said, err := u.try(command)
			require.NoError(t, <-committed, said)
			require.NoError(t, err, said)
			require.True(t, database.Query[bool](t, u.db, "SELECT indisvalid FROM pg_index WHERE indexrelid = 'outbox_shards'::regclass"))
			require.Equal(t, 1, database.Query[int](t, u.db, "SELECT count(*) FROM outbox WHERE sent_at IS NULL"))
		})
	}
}
