package integration

import (
	"fmt"
	"net/url"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// backlog keeps a relay busy until a test has caught it in the middle of a batch.
var backlog = effort.Pick(4000, 20_000)

func TestSIGTERMDuringBatchLeavesNoClaims(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.consume()
	r := f.start()
	r.awaitRunning()
	f.produce(backlog)
	held := r.freezeHolding(false)
	require.NotEmpty(t, held)
	require.NoError(t, r.Signal(syscall.SIGTERM))
	require.NoError(t, r.Thaw())
	require.Zero(t, r.awaitExit())

	require.Zero(t, f.count("status = 'INPROGRESS'"))
	require.Zero(t, f.count("status = 'FAILED'"))
	require.Zero(t, f.count("status = 'READY' AND (attempts > 0 OR claim_token IS NOT NULL)"))
	require.Zero(t, f.count("status = 'SENT' AND attempts <> 1"))
	require.Positive(t, f.count("status = 'READY'"), "it was stopped in the middle")
	f.start()
	require.Empty(t, f.requireDelivered().Duplicates)
}

func TestRelayFrozenBeyondLeaseOverwritesNothing(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.consume()
	first := f.start()
	first.awaitRunning()
	// A relay that is frozen during a query times out and sends no settle for the guard to reject, so
	// retry.
	for range 10 {
		if f.freezeBeyondLease(first) > 0 {
			require.NotEmpty(t, f.requireDelivered().Duplicates)
			return
		}
	}
	require.Fail(t, "the relay was never frozen before a settle")
}

// freezeBeyondLease lets a second relay take over the first one's claims. It returns how many late
// outcomes the guard rejected.
func (f *fleet) freezeBeyondLease(first *relay) (refused int64) {
	f.t.Helper()
	f.produce(backlog)
	held := first.freezeHolding(true)
	endFault := f.Faults.Begin("freeze", first.Name)
	second := f.start()
	second.awaitReclaimed(len(held))
	require.Eventually(f.t, func() bool { return f.count("status <> 'SENT'") == 0 }, soon, often)
	require.Regexp(f.t, `"expired claims taken over".*"events":[1-9]`, second.log())
	digest := f.tableDigest()

	const gaveUp = "outcomes not recorded"
	before := strings.Count(first.log(), gaveUp)
	require.NoError(f.t, first.Thaw())
	endFault()
	first.await("refused outcomes", func(c report.Report) bool {
		return c.Rates.Stale > 0 || strings.Count(first.log(), gaveUp) > before
	})
	first.awaitRunning()
	require.Equal(f.t, digest, f.tableDigest(), "the table is as the second relay left it")
	require.EqualValues(f.t, len(held), f.count("id = ANY ($1) AND generation = 2", held))
	require.NoError(f.t, second.Signal(syscall.SIGTERM))
	require.Zero(f.t, second.awaitExit())
	// One batch can time out before another is refused, and that refusal must not count for the next
	// round.
	first.await("the final count", func(c report.Report) bool { refused = c.Rates.Stale; return true })
	require.LessOrEqual(f.t, refused, int64(len(held)), "a claim that it had not yet read is not settled")
	return refused
}

// The network delays a settle until another relay has published the rows.
func TestOutcomesThatArriveAfterTheLeaseOverwriteNothing(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.consume()
	// A statement trigger fires also for a settle whose guard refuses every row.
	f.exec(`CREATE TABLE settles (at timestamptz);
		CREATE FUNCTION note_settle() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
			AS 'BEGIN INSERT INTO public.settles VALUES (clock_timestamp()); RETURN NULL; END';
		CREATE TRIGGER note_settle AFTER UPDATE OF sent_at ON outbox EXECUTE FUNCTION note_settle()`)
	direct := f.Settings.Database.URIFile
	proxy := testnet.NewProxy(t, f.server.Address())
	f.Settings.Database.URIFile = filepath.Join(f.Dir, "uri-by-proxy")
	f.write("uri-by-proxy", f.changedURI(func(u *url.URL) { u.Host = proxy.Address() }))
	late := f.start()
	late.awaitRunning()
	f.Settings.Database.URIFile = direct
	// The relay may be frozen before it sends the settle, so retry.
	for range 10 {
		if f.holdBeyondLease(late, proxy) {
			require.NotEmpty(t, f.requireDelivered().Duplicates)
			return
		}
	}
	require.Fail(t, "no outcome was ever on its way")
}

// holdBeyondLease returns whether outcomes of the relay have arrived late.
func (f *fleet) holdBeyondLease(late *relay, proxy *testnet.Proxy) (arrived bool) {
	f.t.Helper()
	f.produce(backlog)
	late.freezeHolding(true) // Its next step is a settle.
	release := proxy.HoldRequests()
	require.NoError(f.t, late.Thaw())
	endFault := f.Faults.Begin("network delay", late.Name)
	time.Sleep(inFlight)
	require.NoError(f.t, late.Freeze(f.t.Context()))

	other := f.start()
	require.Eventually(f.t, func() bool { return f.count("status <> 'SENT'") == 0 }, soon, often)
	require.NoError(f.t, other.Signal(syscall.SIGTERM))
	require.Zero(f.t, other.awaitExit())
	digest := f.tableDigest()

	var released time.Time
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), "SELECT clock_timestamp()").Scan(&released))
	release()
	endFault()
	arrived = f.becomesTrue(fmt.Sprintf("SELECT EXISTS (SELECT FROM settles WHERE at > '%s')", released.Format(time.RFC3339Nano)), time.Second)
	require.Equal(f.t, digest, f.tableDigest(), "the table is as the other relay left it")
	require.NoError(f.t, late.Thaw())
	late.awaitRunning()
	require.Equal(f.t, digest, f.tableDigest(), "the table is as the other relay left it")
	return arrived
}

// awaitReclaimed must be called promptly: a report covers only the last minute.
func (r *relay) awaitReclaimed(rows int) {
	r.f.t.Helper()
	r.await("reclaimed rows", func(c report.Report) bool { return c.Rates.Reclaimed == int64(rows) })
}

// tableDigest returns a hash of all rows.
func (f *fleet) tableDigest() (digest string) {
	f.t.Helper()
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(),
		"SELECT md5(string_agg(o::text, '|' ORDER BY o.id)) FROM outbox AS o").Scan(&digest))
	return digest
}
