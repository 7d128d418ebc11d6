//go:build verify

//verify:check upgrades/relays

package tables

import (
	"fmt"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/releases"
)

// The previous version takes the table over, and then the two versions take turns on it.
func TestUpgradeAndRollbackWhereOldRowsShareANumber(t *testing.T) {
	buildProgram(t)
	program, err := relays.BuildCommit(t.Context(), t.TempDir(), releases.Previous)
	require.NoError(t, err)
	previous, current := filepath.Dir(program), binDir
	u := newUser(t)
	run := func(version, command string) string {
		said, _ := u.run(`PATH="$1:$PATH"; `+command+" --delivery ExactlyOnce", version)
		return said
	}
	u.sql("CREATE TABLE outbox (" + uuidColumns + ", published_at timestamptz, PRIMARY KEY (id))")
	u.sql("INSERT INTO outbox (aggregate_id, payload, published_at) SELECT 'k', '{}', now() FROM generate_series(1, 1200)")
	u.run(`"$1" schema suggest --database-url "$DATABASE_URL" --table outbox --topic orders > relay.yaml`, program)
	run(previous, applySchema)
	const (
		ofOldRows = " FROM outbox WHERE payload = '{}'"
		versions  = "SELECT md5(string_agg(xmin::text || ctid, ' ' ORDER BY id))" + ofOldRows
		indexes   = "SELECT string_agg(indexrelid::text, ' ' ORDER BY indexrelid) FROM pg_index WHERE indrelid = 'outbox'::regclass"
	)
	require.Equal(t, 1, database.Query[int](t, u.db, "SELECT count(DISTINCT relay_seq)"+ofOldRows))
	versionsBefore, indexesBefore := database.Query[string](t, u.db, versions), database.Query[string](t, u.db, indexes)
	var events []string
	serve := func(version string) {
		for range 10 {
			payload := fmt.Sprintf(`{"n": %d}`, len(events))
			database.Exec(t, u.db, "INSERT INTO outbox (aggregate_id, payload) VALUES ('k', $1)", payload)
			events = append(events, "k "+payload)
		}
		require.NotRegexp(t, "(?m)^(warning|blocking)", run(version, checkSchema))
		run(version, drainTable)
		require.Equal(t, events, u.records())
	}

	serve(previous)
	serve(current)
	run(current, applySchema)
	serve(current)
	serve(previous)
	require.Equal(t, versionsBefore, database.Query[string](t, u.db, versions), "old rows were written")
	require.Equal(t, indexesBefore, database.Query[string](t, u.db, indexes), "indexes were built or dropped")
}

// The upgrade stores the retention without an apply, and the previous version leaves it alone.
func TestUpgradeAndRollbackOfAFleetThatKeepsItsRows(t *testing.T) {
	buildProgram(t)
	program, err := relays.BuildCommit(t.Context(), t.TempDir(), releases.Previous)
	require.NoError(t, err)
	previous := `PATH="` + filepath.Dir(program) + `:$PATH"; `
	u := newUser(t)
	owner := "DATABASE_URL='" + u.url + "'; "
	u.url = u.roleURL
	u.configure(keepRows + "\n" + exactlyOnce)
	u.run(previous + owner + apply + " --role " + u.role)
	var events []string
	for i, version := range []string{previous, "", previous, ""} {
		u.configure(keepRows + "\n" + exactlyOnce)
		u.publish(strconv.Itoa(i), version+drain)
		if version == previous {
			u.run(previous + owner + apply + " --role " + u.role)
		}
		events = append(events, strconv.Itoa(i))
		require.Equal(t, events, u.records())
		require.Equal(t, len(events), u.rowCount())
		if i > 0 {
			u.configure(exactlyOnce)
			require.Contains(t, u.refused(drain), lacksRetention)
		}
	}
}
