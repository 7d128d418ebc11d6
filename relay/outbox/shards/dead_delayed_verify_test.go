//go:build verify

//verify:check publishing/packages

package shards_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

func TestMoreKeysThanAreListedAreCountedAndResumed(t *testing.T) {
	t.Parallel()
	q := newMeasuredQueue(t)
	q.leaveDeadDelayedRows()
	r := q.relayPastDeadRows()
	q.halt(r)
	q.Exec("INSERT INTO outbox (key, payload, failed_at) SELECT n, 'many', now() FROM generate_series(0, $1::int) AS n", shards.MaxListedKeys)
	require.Equal(t, sqlstore.BacklogCap, q.survey(r).Failed)
	q.Exec("DELETE FROM outbox WHERE payload = 'a1'")
	require.Equal(t, "a2 a3", r.Drain())
	q.Exec("DELETE FROM outbox WHERE id % 1000 > 0")
	require.Equal(t, len(strings.Fields(q.Where("true"))), q.survey(r).Failed)
	require.Less(t, q.measure(func() { r.eligible(t) }).Tuples, deadPerKind/2)
}
