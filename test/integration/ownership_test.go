package integration

import (
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
)

func (r *relay) awaitTable(code problem.Code) {
	r.f.t.Helper()
	r.await("table "+string(code), func(c report.Report) bool { return c.Table.Code == code })
}

// recordClaims logs the contract of each claim, within the claim's transaction.
func (f *fleet) recordClaims() {
	f.exec(`CREATE TABLE claimed_by (contract text, at timestamptz);
		CREATE FUNCTION record_claim() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS $$ BEGIN
			INSERT INTO public.claimed_by SELECT left(a.claim_token::text, 8), clock_timestamp()
			FROM after AS a JOIN before AS b USING (id)
			WHERE a.status = 'INPROGRESS' AND a.generation > b.generation GROUP BY 1;
			RETURN NULL; END $$;
		CREATE TRIGGER record_claim AFTER UPDATE ON outbox REFERENCING OLD TABLE AS before NEW TABLE AS after
			FOR EACH STATEMENT EXECUTE FUNCTION record_claim()`)
}

// contractSequence returns the contracts in the order of their claims, without consecutive repeats.
func (f *fleet) contractSequence() (contracts []string) {
	f.t.Helper()
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(),
		"SELECT coalesce(array_agg(contract ORDER BY at), '{}') FROM claimed_by").Scan(&contracts))
	return slices.Compact(contracts)
}

// lastLeaseEnd returns the latest expiry of the current claims.
func (f *fleet) lastLeaseEnd() (until time.Time) {
	f.t.Helper()
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), "SELECT max(lease_until) FROM outbox WHERE status = 'INPROGRESS'").Scan(&until))
	return until
}

// requireHandoverAfter asserts that the current contract started claiming after end.
func (f *fleet) requireHandoverAfter(end time.Time) {
	f.t.Helper()
	var begun time.Time
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), `SELECT min(at) FROM claimed_by WHERE at > (SELECT max(at) FROM claimed_by
		WHERE contract <> (SELECT contract FROM claimed_by ORDER BY at DESC LIMIT 1))`).Scan(&begun))
	require.True(f.t, begun.After(end), "a claim at %s, while others were alive until %s", begun, end)
}

func TestSecondFleetWaitsUntilFirstIsGone(t *testing.T) {
	runParallelWith(t, inRowsOrBoth, testSecondFleetWaitsUntilFirstIsGone)
}

func testSecondFleetWaitsUntilFirstIsGone(t *testing.T, preset settings.Preset) {
	t.Helper()
	f := newFleetOf(t, sharedDatabase(t), preset)
	f.consume()
	first := f.start()
	first.awaitRunning()
	f.Settings.Fleet = settings.Fleet{} // Without an operator, and to another topic.
	f.Settings.Topic = "elsewhere"
	f.Settings.Mapping.Columns.Topic = new("")
	second := f.start()
	second.awaitTable(problem.TableOwnedBy)
	f.produce(effort.Pick(500, 2000))
	require.Empty(t, f.requireDelivered().Duplicates)
	reported := second.report()
	require.Equal(t, report.Waiting, reported.State)
	require.Zero(t, reported.Rates.Published)
	require.NotNil(t, reported.Backlog, "a waiting relay still reports the backlog")
	require.False(t, second.isReady(), "a rollout onto another fleet's table must not proceed")

	first.kill()
	second.awaitTable(problem.OK)
	third := f.start()
	third.awaitTable(problem.OK) // It belongs to the second fleet.
}

// The ordering mode changes while relays are stopped, killed and frozen in the middle of batches.
// Relays with one configuration must wait until all claims of the other have expired.
func TestPreviousAndNewConfigurationNeverClaimTogether(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.recordClaims()
	f.consume()
	f.createOrderIndexes(sqlstore.Order{ByKey: true, Halt: true})
	stop := f.produceSteadily(500)
	old := []*relay{f.start(), f.start()}
	for _, r := range old {
		r.awaitRunning()
	}
	f.Settings.Ordering = settings.Ordering{Mode: settings.OrderKey}
	updated := []*relay{f.start(), f.start()}
	for _, r := range updated {
		r.awaitTable(problem.RelaysOfBefore)
		require.Eventually(t, r.isReady, soon, often,
			"the roll-out takes the old ones away only when the new ones are ready")
	}

	require.NoError(t, old[1].Signal(syscall.SIGTERM))
	require.Zero(t, old[1].awaitExit())
	endFault := f.Faults.Begin("freeze", old[0].Name)
	old[0].freezeHolding(false) // It is the only relay that claims, so all claims are its own.
	end := f.lastLeaseEnd()
	for _, r := range updated {
		r.awaitRunning() // The server has ended the frozen one's session.
	}
	require.NoError(t, old[0].Thaw())
	endFault()
	old[0].awaitTable(problem.RelaysOfBefore)
	require.True(t, f.becomesTrue("SELECT count(DISTINCT contract) = 2 FROM claimed_by", soon))
	require.Len(t, f.contractSequence(), 2, "the frozen one has claimed again")
	f.requireHandoverAfter(end)

	// Roll back after a kill: the table has no owner, but still has unexpired claims.
	updated[0].kill()
	updated[1].freezeHolding(false)
	updated[1].kill()
	end = f.lastLeaseEnd()
	old[0].awaitRunning()
	require.True(t, f.becomesTrue("SELECT (SELECT contract FROM claimed_by ORDER BY at DESC LIMIT 1) = (SELECT contract FROM claimed_by ORDER BY at LIMIT 1)", soon))
	require.Len(t, f.contractSequence(), 3)
	f.requireHandoverAfter(end)
	stop()
	f.requireDelivered()
}
