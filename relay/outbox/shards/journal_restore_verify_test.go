//go:build verify

//verify:check exactly_once/journal

package shards_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// A server that has recovered looks the same whether or not its original went on, so only the
// user can say that it is a restore.
func TestRowsOfARecoveredServerAreInDoubtOnlyIfTheJournalIsMarked(t *testing.T) {
	t.Parallel()
	blocks, err := docs.NamedBlocks("../../..")
	require.NoError(t, err)
	for name, test := range map[string]struct {
		beforeRestart string
		isRestore     bool
	}{
		"a standby":                             {},
		"a restarted standby":                   {beforeRestart: "SELECT"},
		"a standby restarted without a primary": {beforeRestart: "ALTER SYSTEM SET primary_conninfo = ''"},
		"a point-in-time restore":               {beforeRestart: "ALTER SYSTEM SET restore_command = 'false'", isRestore: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			q, primary := newJournaledQueueOn(t, pgserver.Options{NotDurable: true})
			q.kill(q.idleRelay())
			server, err := primary.StartStandby(t.Context())
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, server.Remove(context.Background())) })
			q.Insert("a1 b1")
			conn := awaitReplay(t, server, q.Name)
			if test.beforeRestart != "" {
				database.Exec(t, conn, test.beforeRestart)
				require.NoError(t, server.Stop(t.Context()))
				if test.isRestore {
					original := q.relay()
					require.Equal(t, "a1 b1", q.drain(original))
					q.kill(original)
					require.NoError(t, os.Rename(dataFile(server, "standby.signal"), dataFile(server, "recovery.signal")))
				}
				require.NoError(t, server.Resume(t.Context()))
				conn = awaitReplay(t, server, q.Name)
			}
			inDoubt := 0
			if test.isRestore {
				outboxtest.Eventually(t, "the recovery ends", func() bool { return !database.Query[bool](t, conn, "SELECT pg_is_in_recovery()") })
				database.Exec(t, conn, blocks["restore/mark"].Code)
				inDoubt = 2
			} else {
				require.NoError(t, server.Promote(t.Context()))
			}
			q.WriteURI(t, strings.Replace(q.URI(q.Role), primary.Address(), server.Address(), 1))
			q.openPool(func(*postgres.Config) {})
			r := q.relay()
			require.Equal(t, "a1 b1", q.drain(r))
			r.store.End()
			database.Exec(t, conn, outboxtest.InsertSQL("c1"))
			r = q.relay()
			outboxtest.Eventually(t, "a later event is published", func() bool {
				require.NoError(t, r.store.Balance(t.Context()))
				return q.drain(r) == "c1"
			})
			q.requireInDoubt(r, inDoubt)
		})
	}
}

func awaitReplay(t *testing.T, server *pgserver.Server, name string) *pgx.Conn {
	conn, err := server.Connect(t.Context(), name)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	outboxtest.Eventually(t, "the rows are replayed", func() bool { return database.Query[int](t, conn, "SELECT count(*) FROM outbox") == 2 })
	return conn
}

// pg_repack is a system package, which only serves the system's version of PostgreSQL.
func TestExactlyOnceAfterPgRepackPutsNothingInDoubt(t *testing.T) {
	t.Parallel()
	service.Need(t)
	programs, err := filepath.Glob("/usr/lib/postgresql/*/bin/pg_repack")
	require.NoError(t, err)
	require.NotEmpty(t, programs, "hack/verify exactly_once installs pg_repack")
	var version int
	_, err = fmt.Sscanf(programs[0], "/usr/lib/postgresql/%d", &version)
	require.NoError(t, err)
	q, server := newJournaledQueueOn(t, pgserver.Options{NotDurable: true, Version: version})
	super := q.Connect(t, "postgres")
	database.Exec(t, super, "CREATE EXTENSION pg_repack")
	repack := func() {
		command := exec.CommandContext(t.Context(), programs[0],
			"--host", service.Loopback, "--port", strconv.Itoa(server.Port()), "--username", "postgres", "--dbname", q.Name)
		command.Env = []string{"PGPASSWORD=" + server.Password("postgres")}
		out, err := command.CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.Zero(t, database.Query[int](t, super, "SELECT count(*) FROM relayfleet_journal WHERE written_by = xmin"), "%s", out)
	}
	first := q.idleRelay()
	q.Insert("a1")
	b := q.enter(first, "a1")
	repack()
	require.Equal(t, 1, q.finish(first, b, "").Sent)
	q.kill(first)
	q.Insert("a2 b1")
	repack()
	next := q.relay()
	require.Equal(t, "a2 b1", q.drain(next))
	q.requireInDoubt(next, 0)
}
