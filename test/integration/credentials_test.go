package integration

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/volume"
)

// Without the Secret, the relay keeps using its last credentials, also for new connections.
func TestRelaySurvivesDeletedAndRecreatedSecret(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.consume()
	r := f.start()
	r.awaitRunning()
	stop := f.produceSteadily(100)
	require.NoError(t, volume.Remove(f.dir))
	r.awaitLog("read connection URI")
	f.endSessions()
	r.awaitPublishing()

	const again = "made-again"
	f.secrets = append(f.secrets, again)
	f.exec("ALTER ROLE " + f.role + " PASSWORD '" + again + "'")
	before := f.sessions()
	f.write("ca.crt", read(t, database.CAFile()))
	f.write("uri", f.rotatedURI(again))
	f.awaitOtherSessions(before)
	r.awaitPublishing()
	stop()
	require.Empty(t, f.requireDelivered().Duplicates)
	require.Equal(t, report.Running, r.report().State)
}

func TestWrongNewPasswordKeepsExistingSessions(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.consume()
	r := f.start()
	r.awaitRunning()
	stop := f.produceSteadily(100)
	r.awaitPublishing()
	before := f.sessions()
	f.secrets = append(f.secrets, secretPrefix+"Unknown")
	f.write("uri", f.rotatedURI(secretPrefix+"Unknown"))
	r.awaitLog("password authentication failed")
	r.awaitPublishing()
	require.Subset(t, f.sessions(), before, "the old sessions stay")
	require.Equal(t, report.OK, r.report().Database.Code)

	// A changed user is picked up like a changed password.
	const another = "another_user"
	f.exec("CREATE ROLE " + another + "_" + f.name + " LOGIN PASSWORD 'of-another-user' IN ROLE " + f.role)
	f.secrets = append(f.secrets, "of-another-user")
	f.write("uri", f.changedURI(func(u *url.URL) { u.User = url.UserPassword(another+"_"+f.name, "of-another-user") }))
	f.awaitOtherSessions(before)
	r.awaitPublishing()
	stop()
	require.Empty(t, f.requireDelivered().Duplicates)
}

// sessions returns the pids of the relay's pool. It leaves out the table ownership session, which a rotation does not
// replace.
func (f *fleet) sessions() []int {
	f.t.Helper()
	rows, err := f.owner.Query(f.t.Context(), `SELECT pid FROM pg_stat_activity a
		WHERE datname = current_database() AND application_name LIKE 'relayfleet%'
		AND NOT EXISTS (SELECT FROM pg_locks l WHERE l.pid = a.pid AND locktype = 'advisory')`)
	require.NoError(f.t, err)
	pids, err := pgx.CollectRows(rows, pgx.RowTo[int])
	require.NoError(f.t, err)
	return pids
}

func (f *fleet) endSessions() {
	f.t.Helper()
	f.exec("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '" + f.role + "'")
}

// awaitOtherSessions waits until the relay has replaced all the given sessions.
func (f *fleet) awaitOtherSessions(before []int) {
	f.t.Helper()
	require.Eventually(f.t, func() bool {
		now := f.sessions()
		return len(now) > 0 && !slices.ContainsFunc(now, func(pid int) bool { return slices.Contains(before, pid) })
	}, soon, often)
}

// awaitPublishing waits until events that are committed from now on are published.
func (r *relay) awaitPublishing() {
	r.f.t.Helper()
	var newest int64
	require.NoError(r.f.t, r.f.owner.QueryRow(r.f.t.Context(), "SELECT coalesce(max(id), 0) FROM outbox").Scan(&newest))
	require.Eventually(r.f.t, func() bool { return r.f.count("status = 'SENT' AND id > $1", newest) > 10 }, soon, often)
}

// awaitLog waits until the relay's log contains part.
func (r *relay) awaitLog(part string) {
	r.f.t.Helper()
	require.Eventually(r.f.t, func() bool { return strings.Contains(r.log(), part) }, soon, often, part)
}
