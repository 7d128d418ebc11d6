package tables

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/controllers/admission"
)

// presetTable is the table of a hand-written publisher, which has only some of a preset's columns.
type presetTable struct {
	name, sql string
	// problem matches what a relay with the default mapping reports.
	problem string
	// answers replace the lines that the suggestion asks about.
	answers []string
	// mapping is the answered suggestion.
	mapping string
	records []string
	// statuses is a query for the status of each row, and drained is its result in the end.
	statuses string
	drained  []string
}

const labTable = `CREATE TABLE outbox_lab (
	id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
	event_id text NOT NULL UNIQUE,
	status text NOT NULL DEFAULT 'READY' CHECK (status IN ('READY', 'INPROGRESS', 'SENT')),
	generation bigint NOT NULL DEFAULT 0,
	lease_until timestamptz,
	next_attempt_at timestamptz NOT NULL DEFAULT statement_timestamp(),
	CHECK ((status = 'INPROGRESS') = (lease_until IS NOT NULL)));`

var presetTables = map[string]presetTable{
	"Lab": {
		name: "outbox_lab",
		sql: labTable + `INSERT INTO outbox_lab (event_id) VALUES ('sent'), ('abandoned'), ('waiting');
			UPDATE outbox_lab SET status = 'SENT', generation = 1 WHERE id = 1;
			UPDATE outbox_lab SET status = 'INPROGRESS', generation = 1, lease_until = now() - interval '1 minute' WHERE id = 2`,
		problem: `"code":"PresetMismatch".*columns of preset Lab`,
		answers: []string{"      payload: event_id"},
		mapping: `{preset: Lab, columns: {key: "", payload: event_id}, headers: [],
			statuses: {ready: READY, inProgress: INPROGRESS, sent: SENT, failed: ""}}`,
		records:  []string{"abandoned generation=2", "waiting generation=1"},
		statuses: "SELECT status FROM outbox_lab ORDER BY id", drained: []string{"SENT", "SENT", "SENT"},
	},
	"StatusCodes": {
		name: "outbox",
		sql: `CREATE TABLE outbox (id bigserial PRIMARY KEY, event_id uuid NOT NULL, payload text NOT NULL, send_status integer NOT NULL,
				priority integer NOT NULL, attempts integer NOT NULL, next_attempt_at timestamptz NOT NULL);
			INSERT INTO outbox (event_id, payload, send_status, priority, attempts, next_attempt_at)
			SELECT gen_random_uuid(), 'code ' || code, code, 0, 0, now() FROM unnest('{0,2,4,5}'::int[]) AS code`,
		problem: `"code":"StatusUnmapped".*send_status`,
		answers: []string{`    statuses: {ready: "0", inProgress: "1", sent: "2", failed: "3"}`},
		mapping: `{preset: StatusCodes, headers: [], statuses: {ready: "0", inProgress: "1", sent: "2", failed: "3"},
			columns: {key: "", createdAt: "", generation: "", lastError: relay_last_error, leaseUntil: relay_lease_until, claimToken: relay_claim_token}}`,
		records:  []string{"code 0"},
		statuses: "SELECT send_status::text FROM outbox ORDER BY id", drained: []string{"2", "2", "4", "5"},
	},
	"Token": {
		name: "delivery_outbox",
		sql: `CREATE TABLE delivery_outbox (event_id varchar(64) PRIMARY KEY, status varchar(16) NOT NULL,
				next_attempt_at timestamptz NOT NULL, claim_token varchar(64), lease_until timestamptz);
			INSERT INTO delivery_outbox (event_id, status, next_attempt_at) VALUES ('abandoned', 'PENDING', now()), ('waiting', 'PENDING', now());
			UPDATE delivery_outbox SET claim_token = 'worker-a', lease_until = now() - interval '1 minute' WHERE event_id = 'abandoned'`,
		problem: `"code":"PresetMismatch".*columns of preset Token`,
		// No row shows the status of a published one.
		answers: []string{"      payload: event_id", `    statuses: {ready: PENDING, inProgress: "", sent: SENT, failed: ""}`},
		mapping: `{preset: Token, headers: [], statuses: {ready: PENDING, inProgress: "", sent: SENT, failed: ""},
			columns: {key: "", payload: event_id, createdAt: "", attempts: relay_attempts, lastError: relay_last_error}}`,
		records:  []string{"abandoned", "waiting"},
		statuses: "SELECT status FROM delivery_outbox", drained: []string{"SENT", "SENT"},
	},
}

func TestTablesLeadToTheirPresets(t *testing.T) {
	buildProgram(t)
	tests := map[string]func(*user){
		"added payload": testAddedPayload, "uuid as the payload": testUUIDAsPayload, "token and a key": testTokenOrderedByID,
		"mapping in the manual": testLabMappingOfTheManual, "codes of the application": testCodesAreNeverGuessed,
	}
	for preset, table := range presetTables {
		tests[preset] = table.test
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newUser(t))
		})
	}
}

func (p presetTable) test(u *user) {
	t := u.t
	u.sql(p.sql)
	u.configure("")
	u.edit("table: {schema: public, name: " + p.name + "}")
	assert.Regexp(t, p.problem, u.firstProblem())
	assert.Contains(t, u.refused(check), "relayfleet schema suggest")

	relay := u.parseYAML(u.file())
	u.run(suggestSpec + " > fields.yaml && mv fields.yaml relay.yaml")
	require.Equal(t, len(p.answers), strings.Count(u.file(), "# ANSWER spec."), u.file())
	assert.NotContains(t, u.file(), "Possible:", "relays write the other text columns")
	for _, answer := range p.answers {
		key, _, _ := strings.Cut(strings.TrimSpace(answer), ":")
		require.ErrorContains(t, u.validateFleet(p.name), key)
		u.edit(answer)
	}
	require.NoError(t, u.validateFleet(p.name))
	fields := u.suggestedFields()
	assert.Equal(t, u.parseYAML(p.mapping), fields["mapping"], u.file())

	maps.Copy(relay, fields)
	require.NoError(t, os.WriteFile(filepath.Join(u.dir, "relay.yaml"), u.asYAML(relay), 0o600))
	u.run("relayfleet validate relay.yaml")
	u.run(provision)
	u.run(drain)
	assert.ElementsMatch(t, p.records, u.records())
	assert.Equal(t, p.drained, u.column(p.statuses))
}

// firstProblem starts a relay, and returns its log up to the first problem.
func (u *user) firstProblem() string {
	log, _ := u.run(`exec 3< <(` + strings.Replace(drain, " --drain", "", 1) + ` 2>&1); trap "kill $!" EXIT; sed '/dependency failed/q' <&3`)
	return log
}

func (u *user) suggestedFields() map[string]any {
	return u.parseYAML(u.file())["spec"].(map[string]any)
}

// validateFleet checks the guide's OutboxRelay with the suggested fields, as relayfleet validate
// does. The build of this package leaves out the manager, which that command needs for a manifest.
func (u *user) validateFleet(table string) error {
	fleet := u.parseYAML(guideBlocks(u.t)("existing-tables/resource"))
	spec := fleet["spec"].(map[string]any)
	maps.Copy(spec, u.parseYAML("{tableRef: {schema: public, name: "+table+"}, provision: {table: {}}}"))
	maps.Copy(spec, u.suggestedFields())
	_, err := admission.Check(u.t.Context(), u.asYAML(fleet))
	return err
}

func (u *user) asYAML(object map[string]any) []byte {
	text, err := yaml.Marshal(object)
	require.NoError(u.t, err)
	return text
}

func testLabMappingOfTheManual(u *user) {
	u.sql(labTable + "INSERT INTO outbox_lab (event_id) VALUES ('a')")
	u.configure(guideBlocks(u.t)("presets/lab-mapping"))
	u.edit("table: {schema: public, name: outbox_lab}")
	u.requirePublished("", "a generation=1")
}

func testAddedPayload(u *user) {
	flags := []string{"--table", "outbox_lab", "--topic", "orders"}
	u.sql(labTable)
	assert.Contains(u.t, u.suggest(flags...), "tombstones")
	require.Equal(u.t, 1, u.runOfferedSQL(""))
	u.sql(`INSERT INTO outbox_lab (event_id, payload) VALUES ('a', '{"n":1}')`)
	assert.NotContains(u.t, u.suggest(flags...), "ANSWER")
	assert.Contains(u.t, u.file(), "preset: Lab")
	u.requirePublished("", `{"n":1} generation=1`)
}

func testUUIDAsPayload(u *user) {
	const id = "00000000-0000-4000-8000-000000000001"
	flags := []string{"--table", "outbox_lab", "--topic", "orders"}
	u.sql(strings.Replace(labTable, "event_id text", "event_id uuid", 1) + "INSERT INTO outbox_lab (event_id) VALUES ('" + id + "')")
	u.suggest(flags...)
	offered := offeredSQL.FindAllStringSubmatch(u.file(), -1)
	require.Len(u.t, offered, 2)
	u.sql(offered[1][1])
	assert.NotContains(u.t, u.suggest(flags...), "ANSWER")
	u.requirePublished("", id+" generation=1")
}

// Preset Token expects a random id, so it only orders by an id that is also mapped as the sequence.
func testTokenOrderedByID(u *user) {
	u.sql("CREATE TABLE outbox (" + eventColumns + `, key text, status text NOT NULL DEFAULT 'NEW', claim_token uuid, lease_until timestamptz);
		INSERT INTO outbox (key, payload, status) VALUES ('k', '0', 'DONE'), ('k', '1', 'NEW')`)
	u.suggest("--topic", "orders")
	assert.Regexp(u.t, `(?s)preset: Token.*mode: Key`, u.file())
	u.requirePublished("", "k 1")
}

// The table has the columns of preset StatusCodes, but its application writes 1 for sent.
func testCodesAreNeverGuessed(u *user) {
	u.sql("CREATE TABLE outbox (" + eventColumns + `, priority int NOT NULL DEFAULT 0, send_status smallint NOT NULL DEFAULT 0,
		next_attempt_at timestamptz NOT NULL DEFAULT now())`)
	for _, change := range []string{
		"INSERT INTO outbox (payload, send_status) VALUES ('waiting', 0), ('sent', 1), ('failed', 2)",
		"DELETE FROM outbox WHERE send_status = 2",
		"ALTER TABLE outbox ADD sent_at timestamptz; UPDATE outbox SET sent_at = now() WHERE send_status = 1",
	} {
		u.sql(change)
		require.Contains(u.t, u.suggest("--topic", "orders"), "ANSWER mapping.statuses", change)
		require.Contains(u.t, u.refused(apply), "mapping.statuses", change)
	}
	u.edit(`  statuses: {ready: "0", inProgress: "", sent: "1", failed: "2"}`)
	u.run(apply)
	u.run(drain)
	require.Equal(u.t, []string{"waiting"}, u.records())
	require.Equal(u.t, []string{"1", "1"}, u.column("SELECT send_status::text FROM outbox"))
}
