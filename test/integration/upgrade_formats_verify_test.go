//go:build verify

//verify:check upgrades/relays

package integration

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// settingsOfVersion2 are written out, because this version's structs would hide a renamed key. They
// rely on that version's defaults: preset Queue and a protected destination.
const settingsOfVersion2 = `version: 2
fleet: {namespace: shop, name: %[1]s, uid: uid-of-%[1]s}
table: {schema: public, name: outbox}
topic: %[1]s
delivery: ExactlyOnce
database: {uriFile: %[2]s/uri, tls: {caFile: %[2]s/ca.crt}}
kafka: {bootstrapServers: [%[3]q]}
`

func TestUpgradeFromPreviousVersionNeedsNoDDL(t *testing.T) {
	t.Parallel()
	previous := buildPrevious(t)
	for _, mode := range []settings.OrderingMode{settings.OrderKey, settings.OrderTable} {
		t.Run(string(mode), func(t *testing.T) {
			t.Parallel()
			upgradeWithoutDDL(t, previous, mode)
		})
	}
}

// upgradeWithoutDDL lets this version and the previous program take turns on the tables that the
// previous program has created.
func upgradeWithoutDDL(t *testing.T, previous string, mode settings.OrderingMode) {
	t.Helper()
	f := &onceFleet{fleet: newProtectedFleet(t)}
	settingsFor := func(topic string) string {
		text := fmt.Sprintf(settingsOfVersion2, topic, f.Dir, broker.Addresses()[0])
		if mode == settings.OrderTable { // Key is left to the default.
			text += "ordering: {mode: Table}\n"
		}
		f.write(topic+".yaml", text)
		return filepath.Join(f.Dir, topic+".yaml")
	}
	original, copied := settingsFor(f.Name), settingsFor(f.Name+"-copy")
	if mode == settings.OrderTable { // Only a settings file makes schema print give this mode's indexes.
		f.replaceTables(f.runProgram(previous, "schema", "print", "--config", original, "--own-schema=false", "--role", f.Role))
	} else {
		f.replaceTablesWithThoseOf(previous)
	}
	indexes := f.outboxIndexes()
	var published int64
	serve := func(program string) {
		f.Binary = program
		r := f.startWith(original)
		r.awaitRunning()
		require.True(t, f.becomesTrue("SELECT count(*) > 0 FROM pg_locks WHERE locktype = 'advisory' AND classid = 1919249505 AND granted "+
			"AND database = (SELECT oid FROM pg_database WHERE datname = current_database())", soon), "the relay waits for the trigger")
		f.exec("INSERT INTO outbox (key, payload) VALUES ('k', '{}')")
		require.True(t, f.becomesTrue("SELECT count(*) = 0 FROM outbox", soon))
		require.NoError(t, r.Signal(syscall.SIGTERM))
		require.Zero(t, r.awaitExit())
		published++
		require.Equal(t, published, f.recordsIn(f.Name))
		require.Equal(t, "uid-of-"+f.Name+" "+f.Name, f.record())
	}
	requireCopyRefused := func(program string) {
		output, err := exec.CommandContext(t.Context(), program, "relay", "--drain", "--listen=", "--metrics-listen=", "--config", copied).CombinedOutput()
		require.Error(t, err)
		require.Contains(t, string(output), problem.DestinationProtected)
	}
	check := func(program string) string {
		return f.runProgram(program, "schema", "check", "--config", original)
	}

	serve(previous)
	requireCopyRefused(binary)
	require.NotRegexp(t, "(?m)^(warning|blocking)", check(binary))
	serve(binary)

	const trigger = "SELECT xmin::text FROM pg_trigger WHERE tgname = 'relayfleet_wake'"
	var version string
	require.NoError(t, f.Owner.QueryRow(t.Context(), trigger).Scan(&version))
	f.runProgram(binary, "schema", "apply", "--config", original, "--uri-file", filepath.Join(f.Dir, "owner-uri"), "--role", f.Role)
	require.True(t, f.becomesTrue("SELECT ("+trigger+") = '"+version+"'", 0), "replacing the trigger would block writers")
	require.Equal(t, indexes, f.outboxIndexes(), "indexes were built or dropped")
	requireCopyRefused(previous)
	require.NotRegexp(t, "(?m)^(warning|blocking)", check(previous))
	serve(previous)
}

// outboxIndexes returns OIDs, so that an index that was built again differs.
func (f *fleet) outboxIndexes() (oids []uint32) {
	f.t.Helper()
	const query = "SELECT array_agg(indexrelid ORDER BY indexrelid) FROM pg_index WHERE indrelid = 'outbox'::regclass"
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), query).Scan(&oids))
	return oids
}
