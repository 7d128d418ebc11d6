package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Only the full check, which follows a change of the table, finds a constraint that refuses a
// published row.
func TestBlockingFindingOfTheFullCheckStopsClaimsUntilItIsFixed(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	r := f.start()
	r.awaitRunning()
	// A change counts from the definition that the store has read, which it does for its first
	// statement.
	r.await("the backlog", func(c report.Report) bool { return c.Backlog != nil })
	f.exec(`ALTER TABLE outbox ADD publisher text, ADD CONSTRAINT named CHECK (status <> 'SENT' OR publisher IS NOT NULL);
		INSERT INTO outbox (event_id, next_attempt_at) VALUES (gen_random_uuid(), now() + interval '1 hour')`)
	r.await("the constraint", func(c report.Report) bool { return c.Schema.Code == problem.StatusNotAllowed })
	f.consume()
	f.produce(20)
	require.Zero(t, f.count("generation > 0"))
	require.Equal(t, problem.StatusNotAllowed, r.report().Schema.Code)
	f.exec("ALTER TABLE outbox DROP CONSTRAINT named; DELETE FROM outbox WHERE next_attempt_at > now() + interval '30 minutes'")
	require.Empty(t, f.requireDelivered().Duplicates)
}
