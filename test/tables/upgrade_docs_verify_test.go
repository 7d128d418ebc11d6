//go:build verify

//verify:check exactly_once/journal

package tables

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const eventsBeforeUpgrade, eventsAfterUpgrade = 3000, 3010

// stopWhilePublishing runs a slow relay on a backlog and stops it cleanly. It returns how many
// events still wait.
func (s site) stopWhilePublishing() (waiting int) {
	t := s.t
	s.commit(5, eventsBeforeUpgrade)
	s.run(`printf 'version: 2\ndestination: {protect: false}\ntable: {schema: public, name: outbox}\nmapping: {preset: Queue}\nordering: {mode: Key}\nmaxEventsPerSecond: 50\n' > relay.yaml`)
	relay := exec.CommandContext(t.Context(), "bash", "-c", "exec "+relayOnce+" --config relay.yaml")
	relay.Dir, relay.Env = s.dir, []string{"PATH=" + binDir, "DATABASE_URL=" + s.url, "BROKERS=" + s.brokers[0]}
	require.NoError(t, relay.Start())
	count := func() int { return database.Query[int](t, s.db, "SELECT count(*)::int FROM outbox") }
	require.Eventually(t, func() bool { return count() < eventsBeforeUpgrade-100 }, time.Minute, 20*time.Millisecond)
	require.NoError(t, relay.Process.Signal(syscall.SIGTERM))
	require.NoError(t, relay.Wait())
	require.Positive(t, count())
	return count()
}

func (s site) requireEachEventOnce() {
	s.commit(eventsBeforeUpgrade+1, eventsAfterUpgrade)
	s.run(drainOnce)
	s.requirePublished(1, eventsAfterUpgrade)
}

func TestUpgradeGuideWithLogicalReplication(t *testing.T) {
	buildProgram(t)
	code := guideBlocks(t)
	old := newServedSite(t, startServer(t, pgserver.Options{Version: pgserver.OldestAvailable(), Settings: map[string]string{"wal_level": "logical"}}))
	upgraded := newSite(t, startServer(t, pgserver.Options{Version: pgserver.DefaultVersion}))
	upgraded.brokers = old.brokers
	old.copyTo(upgraded, code("restore/subscribe"))
	waiting := old.stopWhilePublishing()
	old.copyTo(upgraded, code("restore/catch-up")+code("restore/sequences"))
	upgraded.run(drainOnce)
	upgraded.requireEachEventOnce()
	require.Equal(t, waiting, upgraded.inDoubt(ownJournal))
}

// The build of PostgreSQL 18 from conda-forge has pg_upgrade; that from npm has not.
func TestUpgradeGuideWithPgUpgrade(t *testing.T) {
	buildProgram(t)
	ctx, trust := t.Context(), []string{"local all all trust"}
	old := startServer(t, pgserver.Options{Version: pgserver.OldestAvailable(), HBA: trust})
	upgraded := pgserver.StartForTest(t, pgserver.Options{Version: pgserver.DefaultVersion, HBA: trust, NotDurable: true, WithoutTLS: true})
	s := newServedSite(t, old)
	s.stopWhilePublishing()

	super, err := upgraded.Connect(ctx, "postgres")
	require.NoError(t, err)
	newPrograms := database.Query[string](t, super, "SELECT setting FROM pg_config WHERE name = 'BINDIR'")
	require.NoError(t, super.Close(ctx))
	super = s.database.Connect(t, "postgres")
	// PostgreSQL 15.20 gives every column of any table the option pg_attver, which the earlier release
	// 18.4 refuses.
	database.Exec(t, super, "UPDATE pg_attribute SET attoptions = NULL WHERE attoptions::text LIKE '{pg_attver=%'")
	// The upgrade copies the passwords, and the test logs in to the new server with its own.
	database.Exec(t, super, "ALTER ROLE postgres PASSWORD "+postgres.Literal(upgraded.Password("postgres")))
	require.NoError(t, old.Stop(ctx))
	require.NoError(t, upgraded.Stop(ctx))

	dir, err := os.MkdirTemp("/tmp", "upgrade") //nolint:usetesting // It gets a socket, so its path must be short and open to the server's user.
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	require.NoError(t, service.Unprivileged().Chown(dir))
	environment := []string{
		"PATH=/usr/bin:/bin", "OLD_BIN=" + old.ClientPrograms(), "NEW_BIN=" + newPrograms,
		"OLD_DATA=" + filepath.Join(old.Dir(), "data"), "NEW_DATA=" + filepath.Join(upgraded.Dir(), "data"),
	}
	const prepare = `"$NEW_BIN/pg_checksums" --disable --no-sync "$NEW_DATA" # as on the old server
		trap 'grep -rhi -A4 error: "$NEW_DATA"/pg_upgrade_output.d' ERR
		`
	require.NoError(t, service.Run(ctx, service.Unprivileged(), dir, environment, "/bin/bash", "-euc", prepare+guideBlocks(t)("restore/pg-upgrade")))

	require.NoError(t, upgraded.Resume(ctx))
	s.url = strings.Replace(s.url, old.Address(), upgraded.Address(), 1)
	s.db, err = pgx.Connect(ctx, s.url)
	require.NoError(t, err)
	defer s.db.Close(ctx)
	s.requireEachEventOnce()
	require.Zero(t, s.inDoubt(ownJournal))
}
