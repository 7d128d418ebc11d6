//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestApplySucceedsWhileVacuumHasTheTable(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, "ALTER TABLE outbox RESET (vacuum_truncate)")
	database.Exec(t, d.Owner, "BEGIN; LOCK outbox IN SHARE UPDATE EXCLUSIVE MODE")
	var notes string
	report, err := ownerChecker(t, d, byShard).Apply(t.Context(), schema.Changes{Show: func(string) {}, Note: func(s string) { notes += s }})
	require.NoError(t, err)
	require.NoError(t, report.Refusal())
	require.Contains(t, notes, "vacuum_truncate is not set")
}

func TestApplyEndsTruncationOfEveryPartition(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, `CREATE TABLE parted (LIKE outbox INCLUDING DEFAULTS INCLUDING IDENTITY, PRIMARY KEY (id)) PARTITION BY RANGE (id);
		DROP TABLE outbox; ALTER TABLE parted RENAME TO outbox`)
	for i := range 21 { // A finding prints statements for 20.
		database.Exec(t, d.Owner, fmt.Sprintf("CREATE TABLE part_%d PARTITION OF outbox FOR VALUES FROM (%[1]d) TO (%d)", i, i+1))
	}
	d.Mapping.PartitionKey = "id"
	_, err := ownerChecker(t, d, byShard).Apply(t.Context(), schema.Changes{Show: func(string) {}})
	require.NoError(t, err)
	require.Empty(t, truncatedTables(t, d))
}
