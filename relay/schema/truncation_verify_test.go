//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestApplyEndsTruncationBesideAnOpenWriter(t *testing.T) {
	t.Parallel()
	d, use := newQueueWithJournal(t), exactlyOnce
	database.Exec(t, d.Owner, `ALTER TABLE outbox RESET (vacuum_truncate, toast.vacuum_truncate), SET (autovacuum_vacuum_threshold = 5000);
		ALTER TABLE relayfleet_journal RESET (toast.vacuum_truncate); ALTER TABLE relayfleet_crashes RESET (vacuum_truncate)`)
	relay := schema.New(d.Open(t), d.Table, d.Mapping, use)
	findings := checkAll(t, relay).Findings
	require.Len(t, findings, 1)
	require.Equal(t, []problem.Code{problem.VacuumTruncates}, schema.Codes(findings, schema.Info), "an existing fleet gets no warning")

	database.Exec(t, d.Owner, "BEGIN; "+threeEvents)
	requireApplied(t, ownerChecker(t, d, use), schema.Changes{})
	database.Exec(t, d.Owner, "COMMIT")
	require.Empty(t, truncatedTables(t, d))
	require.Empty(t, checkAll(t, relay).Findings)
	require.Contains(t, database.Query[string](t, d.Owner, "SELECT reloptions::text FROM pg_class WHERE relname = 'outbox'"), "threshold=5000")

	database.Exec(t, d.Owner, "ALTER TABLE outbox RESET (toast.vacuum_truncate), SET (vacuum_truncate = on)")
	shown, _ := apply(t, ownerChecker(t, d, use), true, "")
	require.Empty(t, shown, "the DBA has chosen")
}
