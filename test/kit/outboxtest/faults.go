package outboxtest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

var faults = []testCase{
	{"a stale relay writes nothing", staleRelay},
	{"a locked row blocks no other key", lockedRow},
	{"an unknown outcome is sent again as the same event", unknownOutcome},
	{"a held snapshot repeats and delays nothing", heldSnapshot},
	{"a database outage loses nothing", outage},
	{"ids of lost commits are used again", lostCommits},
}

func staleRelay(t *testing.T, f fixture) {
	stale, next := f.relay(), f.relay()
	f.Insert("a1")
	lost := stale.Claim()
	f.expireLeases()
	taken := next.Claim()
	require.Equal(t, "a1", Names(taken))
	before := f.Versions()
	for _, settlement := range []event.Settlement{Fail, RetryLater, Sent} {
		require.Equal(t, event.RowCounts{Stale: 1}, stale.Settle(lost, settlement))
	}
	renewed, err := stale.store.Renew(t.Context(), lost)
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Stale: 1}, renewed)
	stale.Finish(lost)
	require.Equal(t, before, f.Versions())
	require.Equal(t, event.RowCounts{Sent: 1}, next.Settle(taken, Sent))
	next.Finish(taken)
}

func lockedRow(t *testing.T, f fixture) {
	r := f.relay()
	f.Insert("z1 b1 z2 b2")
	unlock := f.Lock("z1")
	switch published := r.Drain(); published {
	case "b1 b2": // A store that writes its claims must wait for the lock.
		unlock()
		r.Await("z1 z2")
	default:
		require.Equal(t, "b1 b2 z1 z2", published)
		unlock()
		require.Empty(t, r.Drain())
	}
	require.Empty(t, f.Unsent())
}

func unknownOutcome(t *testing.T, f fixture) {
	first, second := f.relay(), f.relay()
	f.Insert("a1")
	b := first.Claim()
	first.Release(b, event.RefundOnly, 0)
	f.expireLeases()
	again := second.Claim()
	require.Equal(t, []string{"a1"}, second.Publish(again))
	require.Equal(t, b.Events[0].ID, again.Events[0].ID)
	require.Equal(t, 1, again.Events[0].Attempts)
}

func heldSnapshot(t *testing.T, f fixture) {
	r := f.relay()
	f.Begin("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT count(*), pg_current_xact_id() FROM outbox")
	for _, names := range []string{"a1 a2 b1", "a3 b2", "a4"} {
		f.Insert(names)
		require.Equal(t, names, r.Drain())
	}
	require.Empty(t, f.Unsent())
}

func outage(t *testing.T, f fixture) {
	r := f.relay()
	f.Insert("a1")
	b := r.Claim()
	f.Exec("REVOKE CONNECT ON DATABASE " + f.Name + " FROM " + f.Role)
	f.Disconnect()
	_, settleErr := r.store.Settle(t.Context(), b, []event.Settlement{Sent})
	r.Finish(b)
	_, claimErr := r.store.Claim(t.Context(), r.Request)
	f.Exec("GRANT CONNECT ON DATABASE " + f.Name + " TO " + f.Role)
	require.Error(t, settleErr)
	require.Error(t, claimErr)

	f.expireLeases()
	f.Insert("a2")
	require.Equal(t, []string{"a1", "a2"}, r.Publish(r.claimAfterErrors()))
	require.Empty(t, f.Unsent())
}

// lostCommits leaves the table as a promoted standby has it that never received the first three
// events.
func lostCommits(t *testing.T, f fixture) {
	r := f.relay()
	f.Insert("a1 a2")
	r.Await("a1 a2")
	f.Insert("a3")
	b := r.Claim()
	f.Disconnect()
	f.db.Reconnect()
	f.Exec("DELETE FROM outbox; SELECT setval('outbox_id_seq', 1, false)")
	f.Insert("a4 a5 a6 a7")
	require.Equal(t, event.RowCounts{Stale: 1}, r.Settle(b, Sent))
	r.Finish(b)
	r.Await("a4 a5 a6 a7")
}

// RunWithSteppedClock shows that only the database's clock decides ages and retries. It is not part
// of Run, because it needs libfaketime, which `make test` does not ask for.
func RunWithSteppedClock(t *testing.T, subject Subject) {
	const day = 24 * time.Hour
	clock := newClock(t)
	server := startOwnServer(t, clock.Environment())
	require.NoError(t, clock.Step(-day))
	o := NewOutboxOn(t, server, subject.Preset)
	r := fixture{o, subject, o.Open(t)}.relay()
	o.Insert("a1")
	b := r.Claim()
	require.Equal(t, "a1", Names(b))
	require.Greater(t, time.Since(b.Events[0].CreatedAt), day/2)
	require.Less(t, b.Events[0].Age, time.Hour)
	r.Refuse["a1"] = RetryLater
	r.Publish(b)
	o.Insert("a2 b1")
	r.Await("b1")

	require.NoError(t, clock.Step(day))
	r.Await("a1 a2")
	require.NoError(t, clock.Step(-day))
	o.Insert("a3")
	r.Await("a3")
}

func newClock(t *testing.T) *pgserver.Clock {
	service.Need(t)
	clock, err := pgserver.NewClock()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, clock.Remove()) })
	return clock
}

func startOwnServer(t *testing.T, environment []string) *pgserver.Server {
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true, Version: database.Server(t).Options().Version, Environment: environment})
	require.NoError(t, server.CreateRole(t.Context(), database.Owner))
	return server
}
