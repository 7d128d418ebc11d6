package tables

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const provision = `relayfleet provision --config relay.yaml --create-table --payload bytea`

// waysToApply are the commands that add what a table lacks.
var waysToApply = []string{apply, drain + " --create", provision}

// configure writes a settings file with the connections and the given lines.
func (u *user) configure(lines string) {
	uri := filepath.Join(u.dir, "uri")
	require.NoError(u.t, os.WriteFile(uri, []byte(u.url), 0o600))
	file := fmt.Sprintf("version: 2\ntable: {schema: public, name: outbox}\ntopic: orders\n"+
		"database: {uriFile: %q, tls: {mode: Require}}\nkafka: {bootstrapServers: [%q]}\n%s\n", uri, u.brokers[0], lines)
	require.NoError(u.t, os.WriteFile(filepath.Join(u.dir, "relay.yaml"), []byte(file), 0o600))
}

const inRows = "mapping: {preset: Relayfleet}\nordering: {mode: None}"

// refused requires that the command fails without adding anything to the database, and returns what
// it says.
func (u *user) refused(command string) string {
	// The server drops the temporary tables of an earlier command only after that has exited.
	const countColumns = "SELECT count(*) FROM pg_attribute JOIN pg_class AS c ON c.oid = attrelid WHERE c.relpersistence <> 't'"
	before := database.Query[int](u.t, u.db, countColumns)
	out, said, err := u.try(command)
	require.Error(u.t, err, "%s\n%s", command, said)
	require.Equal(u.t, before, database.Query[int](u.t, u.db, countColumns), command)
	return out + said
}

const eventColumns = "id bigserial PRIMARY KEY, event_id uuid NOT NULL DEFAULT gen_random_uuid(), payload text NOT NULL"

func testKeyIsNotInvented(u *user) {
	u.sql("CREATE TABLE outbox (" + eventColumns + ", kunde integer, event_type text)")
	u.configure("")
	for _, command := range append([]string{check}, waysToApply...) {
		assert.Contains(u.t, u.refused(command), `in "kunde", "event_type": set mapping.columns.key to the right column, or to ""`)
	}
	u.configure("mapping: {columns: {key: kunde}}")
	for _, command := range []string{apply + " --dry-run", provision, apply, drain + " --create", check} {
		out, said := u.run(command)
		assert.Regexp(u.t, `reach no record: \\?"event_type\\?"[;\n]`, out+said, command)
	}
	u.sql("INSERT INTO outbox (kunde, payload) VALUES (7, 'a')")
	u.run(drain)
	assert.Equal(u.t, []string{"7 a"}, u.records())
}

func testOtherPartsAreNotInvented(u *user) {
	for _, tc := range []struct{ columns, mapping, refusal string }{
		{"key text, destination text NOT NULL", "", `"destination": set mapping.columns.topic`},
		{`key text, "Metadata" jsonb`, "", `"Metadata": set mapping.columns.headers`},
		{"key text, mime_type text", "columns: {contentType: media}", `"mime_type": set mapping.columns.contentType`},
		{"key text, occurred_on timestamptz NOT NULL", "", `"occurred_on": set mapping.columns.createdAt`},
		{"status text NOT NULL, account numeric", "preset: Lab", `"account": set mapping.columns.key`},
		{"aggregate_id text, metadata jsonb", `columns: {key: "", headers: ""}`, ""},
		{"key text, comment text, extras jsonb", "", ""},
		{"weight real", "", ""},
	} {
		u.sql("DROP TABLE IF EXISTS outbox; CREATE TABLE outbox (" + eventColumns + ", " + tc.columns + ")")
		u.configure("mapping: {" + tc.mapping + "}" + map[string]string{"preset: Lab": "\nordering: {mode: None}"}[tc.mapping])
		if tc.refusal == "" {
			u.run(apply)
		} else {
			assert.Contains(u.t, u.refused(apply), tc.refusal)
		}
	}
}

// serve takes over a table with the event "old", and publishes the event "new".
func (u *user) serve(settings, flags string) {
	u.sql("CREATE TABLE outbox (" + eventColumns + `, key text DEFAULT 'k', event_type text, created_at timestamptz NOT NULL DEFAULT now());
		INSERT INTO outbox (payload, created_at) VALUES ('old', '2020-01-01')`)
	u.configure(cmp.Or(settings, deleteRows))
	u.run(apply + flags)
	u.configure(settings)
	u.sql("INSERT INTO outbox (payload, created_at) VALUES ('new', '2021-01-01')")
	u.run(drain)
}

const (
	keepRows         = "retention: {policy: Keep}"
	skipRows         = " --existing-rows skip"
	publishRows      = " --existing-rows publish"
	dropOtherColumns = "ALTER TABLE outbox DROP attempts, DROP next_attempt_at, DROP failed_at, DROP last_error;"
	dropMark         = "ALTER TABLE outbox DROP sent_at;"
	addWaitingEvent  = "INSERT INTO outbox (payload) VALUES ('waiting');"
)

// restoreMarkSQL finds the SQL in the message about a dropped sentAt column.
var restoreMarkSQL = regexp.MustCompile(`BEGIN; .* COMMIT;`)

func testLostMarkIsRestoredByTheUser(u *user) {
	type loss struct{ name, settings, flags, migration string }
	for _, tc := range effort.EveryNth(4, []loss{
		{"kept rows", keepRows, "", ""},
		{"kept for a while", "retention: {policy: Delete, sentSeconds: 3600}", publishRows, ""},
		{"skipped rows", "", skipRows, ""},
		{"own tables dropped too", keepRows, skipRows, "DROP TABLE relayfleet_crashes, relayfleet_replay"},
		{"skipped rows without their record", "", skipRows, "DROP TABLE relayfleet_crashes"},
	}) {
		u.t.Run(tc.name, func(t *testing.T) {
			u := newUser(t)
			u.serve(tc.settings, tc.flags)
			published := u.records()
			u.sql(dropOtherColumns + dropMark + addWaitingEvent + tc.migration)
			var restore string
			for _, command := range append([]string{apply + skipRows, apply + publishRows, provision + publishRows, check}, waysToApply...) {
				said := u.refused(command)
				assert.Contains(t, said, "Too early a point only repeats events", command)
				assert.NotContains(t, said, "schema suggest", command)
				restore = restoreMarkSQL.FindString(said)
				require.NotEmpty(t, restore, command)
			}
			const findWaitingRow = "SELECT ctid::text FROM outbox WHERE payload = 'waiting'"
			place := database.Query[string](t, u.db, findWaitingRow)
			u.sql(strings.ReplaceAll(restore, "POINT", "2022-01-01"))
			assert.Equal(t, place, database.Query[string](t, u.db, findWaitingRow), "a row that moves may lose its order")
			if tc.migration == "" {
				u.run(provision + tc.flags)
			} else {
				assert.Contains(t, u.refused(apply+tc.flags), "could lose events that are waiting")
				u.run(apply + publishRows)
			}
			u.sql("INSERT INTO outbox (payload) VALUES ('later')")
			u.run(drain)
			assert.Equal(t, append(published, "k waiting", "k later"), u.records())
		})
	}
}

func testOtherRepairsStayAutomatic(u *user) {
	u.serve("", "")
	for _, repair := range []struct{ settings, migration, command string }{
		{"", dropMark + addWaitingEvent, apply},
		{keepRows, dropMark, apply}, // The table is empty.
		{keepRows, dropOtherColumns + addWaitingEvent, provision},
		{keepRows, "ALTER TABLE outbox DROP key, DROP event_type", apply},
	} {
		u.configure(repair.settings)
		u.sql(repair.migration)
		u.run(repair.command)
		u.run(drain)
	}
	assert.Equal(u.t, []string{"k old", "k new", "k waiting", "k waiting"}, u.records())
}
