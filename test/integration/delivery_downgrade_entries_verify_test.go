//go:build verify

//verify:check upgrades/relays

package integration

import (
	"context"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/releases"
)

// Relays meet the entries of the previous version in a rollout, and it meets theirs in a rollback.
func TestDowngradeFromAndUpgradeToThisVersionTakeOverOpenEntries(t *testing.T) {
	t.Parallel()
	previous := buildPrevious(t)
	for tables, printer := range map[string]string{"previous tables": previous, "current tables": binary} {
		for direction, rollout := range map[string]struct{ from, to string }{"upgrade": {previous, binary}, "downgrade": {binary, previous}} {
			for fate, at := range map[string]step{"answer lost": answerLost, "late request": requestOnItsWay} {
				t.Run(tables+"/"+direction+"/"+fate, func(t *testing.T) {
					t.Parallel()
					f := newOnceFleet(t)
					f.replaceTablesWithThoseOf(printer)
					f.Binary = rollout.from
					caught := f.catch(at, f.onAllShards())
					require.True(t, f.becomesTrue("SELECT count(*) = 1 FROM relayfleet_journal WHERE entry IS NOT NULL", 0), "one entry is open")
					f.Binary = rollout.to
					f.killAndTakeOver(caught)
				})
				t.Run(tables+"/"+direction+"/"+fate+", shards spread", func(t *testing.T) {
					t.Parallel()
					f := newOnceFleet(t)
					f.replaceTablesWithThoseOf(printer)
					f.Binary = rollout.to
					successors := f.startSuccessors()
					f.Binary = rollout.from
					f.killBeside(f.catchBeside(at, successors), successors)
				})
			}
		}
	}
}

// previousBinary is built once, in the folder of this version's, which is removed at the end.
var previousBinary = sync.OnceValues(func() (string, error) {
	return relays.BuildCommit(context.Background(), filepath.Join(filepath.Dir(binary), "previous"), releases.Previous)
})

// buildPrevious returns the binary of the previous version.
func buildPrevious(t *testing.T) string {
	t.Helper()
	needServers(t)
	program, err := previousBinary()
	require.NoError(t, err)
	return program
}

// replaceTablesWithThoseOf leaves only what the program's schema print creates and grants.
func (f *onceFleet) replaceTablesWithThoseOf(program string) {
	f.t.Helper()
	f.replaceTables(f.runProgram(program, "schema", "print", "--preset", "Queue", "--table", "public.outbox", "--payload", "bytea",
		"--role", f.Role, "--delivery", "ExactlyOnce"))
}

// replaceTables leaves only what the DDL creates and grants.
func (f *onceFleet) replaceTables(ddl string) {
	f.t.Helper()
	f.exec("DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO " + f.Role)
	f.exec(ddl)
}
