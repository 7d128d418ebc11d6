//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestPreparedTransactionThatLocksTheJournalIsNamed(t *testing.T) {
	t.Parallel()
	d, checker := newLockableJournal(t)
	bystander := inOpenTransaction(t, d, "SELECT FROM relayfleet_journal WHERE outbox <> 'outbox'::regclass FOR UPDATE")
	inOpenTransaction(t, d, lockRecord+"FOR UPDATE; PREPARE TRANSACTION 'journal'")
	defer database.Exec(t, d.Owner, "ROLLBACK PREPARED 'journal'")
	id := database.Query[string](t, d.Owner, "SELECT transaction::text FROM pg_prepared_xacts WHERE gid = 'journal'")
	found := findJournalLocks(t, checker)
	require.NotNil(t, found)
	require.Equal(t, []string{"prepared transaction " + id + " (role shop)"}, problem.Sessions(found.Details))
	require.Contains(t, found.Message, `name "journal"`)
	database.Exec(t, bystander, "ROLLBACK")
}
