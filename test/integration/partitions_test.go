package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

// keyInversions counts the events sent before an earlier one of their key, across partitions.
// Record timestamps are comparable because all relays share this machine's clock.
const keyInversions = `
SELECT count(*) FROM (
    SELECT r.published_at, max(r.published_at) OVER (PARTITION BY o.key ORDER BY o.id
                                                     ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS before
    FROM orders AS o JOIN receipts AS r USING (event_id)
) AS sent WHERE before > published_at`

// A topic gets more partitions while two relays publish by key. Both notice, nothing
// is lost, and each key is sent in its order, though its events are now in two
// partitions.
func TestPartitionsThatAreAddedUnderLoad(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.Settings.Ordering = settings.Ordering{Mode: settings.OrderKey}
	f.createOrderIndexes(sqlstore.Order{ByKey: true, Halt: true})
	f.consume()
	stop := f.produceWith(load.Plan{Keys: 100, Writers: 2, RollBack: 0.1}, 200)
	both := []*relay{f.start(), f.start()}
	for _, r := range both {
		r.await("4 partitions", func(c report.Report) bool { return c.Partitions == 4 && c.Rates.Published > 0 })
	}
	const added = "SELECT EXISTS (SELECT 1 FROM receipts WHERE partition >= 4)"
	require.False(t, f.becomesTrue(added, 0))
	require.NoError(t, broker.Admin().AddPartitions(t.Context(), f.Name, 8))
	for _, r := range both {
		r.await("8 partitions", func(c report.Report) bool { return c.Partitions == 8 })
	}
	require.True(t, f.becomesTrue(added, soon))
	stop()
	checker := f.Checker()
	checker.Ordered, checker.Repartitioned = true, 1
	f.requireVerdictOf(checker)
	var inversions int
	require.NoError(t, f.Owner.QueryRow(t.Context(), keyInversions).Scan(&inversions))
	require.Zero(t, inversions)
	for _, r := range both {
		require.Contains(t, r.log(), "partition count changed")
	}
}
