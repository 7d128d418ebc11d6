package tables

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const (
	statusColumn = "status text NOT NULL DEFAULT 'PENDING'"
	serialID     = "id bigserial PRIMARY KEY"
	randomID     = "id uuid PRIMARY KEY DEFAULT gen_random_uuid()"
)

// createGuideTable creates the table of the guide's examples, with a key, a payload and these
// columns.
func (u *user) createGuideTable(columns ...string) {
	u.sql(`CREATE TABLE "OutboxEvent" (aggregate_id text NOT NULL DEFAULT 'k', payload text NOT NULL, ` + strings.Join(columns, ", ") + ")")
}

// column returns the values of a query with one text column.
func (u *user) column(query string) []string {
	return database.Query[[]string](u.t, u.db, "SELECT ARRAY("+query+")")
}

// sqlForRole runs a block in which the relays' role is called relay.
func (u *user) sqlForRole(block string) {
	u.sql(strings.ReplaceAll(block, " relay;", " "+u.role+";"))
}

func (u *user) parseYAML(text string) (fields map[string]any) {
	require.NoError(u.t, yaml.Unmarshal([]byte(text), &fields))
	return fields
}

func (u *user) writeYAML(name string, fields map[string]any) {
	text, err := yaml.Marshal(fields)
	require.NoError(u.t, err)
	require.NoError(u.t, os.WriteFile(filepath.Join(u.dir, name), text, 0o600))
}

// unmapStatus edits the suggested settings as the recipe says, and sets the fields in extra.
func (u *user) unmapStatus(extra string) {
	file := u.parseYAML(u.file())
	mapping := file["mapping"].(map[string]any)
	columns := mapping["columns"].(map[string]any)
	delete(mapping, "statuses")
	for _, name := range []string{"generation", "claimToken", "leaseUntil"} {
		delete(columns, name)
	}
	recipe := u.parseYAML(guideBlocks(u.t)("existing-tables/status-mapping"))["mapping"].(map[string]any)
	mapping["preset"] = recipe["preset"]
	maps.Copy(columns, recipe["columns"].(map[string]any))
	if columns["createdAt"] == "" {
		columns["createdAt"] = "relay_created_at"
	}
	maps.Copy(file, u.parseYAML(extra))
	u.writeYAML("relay.yaml", file)
}

// drainAsRelay publishes the waiting rows with the relays' role.
func (u *user) drainAsRelay() { u.run("DATABASE_URL=$1; "+drain, u.roleURL) }

func testUnmappedStatus(u *user) {
	t, code := u.t, guideBlocks(u.t)
	const (
		repair   = ` --config relay.yaml --database-url "$DATABASE_URL" --reason test --requested-by test --execute`
		now      = ` "$(date -u +%FT%T.%NZ)"`
		statuses = `SELECT status::text FROM "OutboxEvent" ORDER BY id`
	)
	u.sql(`CREATE TYPE state AS ENUM ('PENDING', 'INPROGRESS', 'SENT', 'FAILED', 'CANCELLED')`)
	u.createGuideTable(serialID, "status state NOT NULL DEFAULT 'PENDING'", "attempts int NOT NULL DEFAULT 0", "lease_until timestamptz", "generation bigint NOT NULL DEFAULT 0")
	u.sql(`INSERT INTO "OutboxEvent" (aggregate_id, payload, status) VALUES
		('a', 'sent', 'SENT'), ('a', 'cancelled', 'CANCELLED'), ('b', 'failed', 'FAILED'), ('c', 'claimed', 'INPROGRESS'), ('d', 'waiting', 'PENDING')`)
	u.run(code("existing-tables/suggest"))
	assert.Contains(t, u.file(), "docs/guides/existing-tables-recipes.md#a-table-with-a-status-column")

	u.unmapStatus("{delivery: ExactlyOnce, ordering: {mode: Table}}")
	u.run(strings.TrimSpace(code("existing-tables/dry-run")) + publishRows)
	marks := code("existing-tables/status-marks")
	u.requireUnanswered(marks)
	require.Contains(t, u.refused(code("existing-tables/apply")), "StatusUnmapped")
	u.sql(guideAnswers.Replace(strings.Replace(marks, "YOUR FINISHED STATUSES", "'PENDING'", 1)))
	require.Contains(t, u.refused(code("existing-tables/apply")), "StatusUnmapped")
	u.sql(code("existing-tables/status-undo"))
	u.answerBlock(marks)
	counts := strings.TrimRight(marks[strings.Index(marks, "SELECT"):], ";\n")
	require.Equal(t, []string{"PENDING", "INPROGRESS"}, u.column("SELECT status::text FROM ("+counts+") AS c WHERE will_be_sent > 0"))
	u.answerBlock(code("existing-tables/status-trigger"))
	out, said := u.run(apply + publishRows + " --role " + u.role)
	assert.Contains(t, out+said, "FAILED row", "the old failure blocks the table")

	u.run("relayfleet failed replay" + repair + " --failed-before" + now)
	u.drainAsRelay()
	require.Equal(t, []string{"b failed", "c claimed", "d waiting"}, withoutHeaders(u.records()))
	require.Equal(t, []string{"SENT", "CANCELLED", "SENT", "SENT", "SENT"}, u.column(statuses))

	// A republished row must not look like another publisher's, nor like a change of the mark.
	u.run("relayfleet failed replay --republish --id 1" + repair + " --until" + now)
	require.Equal(t, "PENDING", u.column(statuses)[0])
	u.run(apply)
	u.run(check)
	u.drainAsRelay()
	require.Equal(t, []string{"b failed", "c claimed", "d waiting", "a sent"}, withoutHeaders(u.records()))
	require.Equal(t, "SENT", u.column(statuses)[0])
}

// testUnmappingAServedStatus follows the recipe on a table that relays have claimed in rows.
func testUnmappingAServedStatus(u *user) {
	code := guideBlocks(u.t)
	u.createGuideTable(serialID, statusColumn)
	u.sql(`INSERT INTO "OutboxEvent" (payload, status) VALUES ('old', 'SENT'), ('first', 'PENDING')`)
	u.run(code("existing-tables/suggest"))
	u.requirePublished("", "k first")
	u.sql(`INSERT INTO "OutboxEvent" (payload) VALUES ('second')`)

	u.unmapStatus("delivery: ExactlyOnce")
	u.edit("    attempts: relay_tries")
	u.edit("    nextAttemptAt: relay_retry_at")
	require.Contains(u.t, u.refused(apply+publishRows), "MarkChanged")
	require.True(u.t, u.runSQLOfChangedMark(wasRight))
	u.answerBlock(code("existing-tables/status-trigger"))
	u.requirePublished(publishRows, "k first", "k second")
}

// withoutHeaders leaves the key and the value of records whose value is one word.
func withoutHeaders(records []string) []string {
	for i, record := range records {
		records[i] = strings.Join(strings.Fields(record)[:2], " ")
	}
	return records
}

// testComparisonWithACopy runs the command of a pod: its settings have the unedited fleet, and a
// role that may only read.
func testComparisonWithACopy(u *user) {
	t, code := u.t, guideBlocks(u.t)
	u.createGuideTable(randomID)
	u.sql(`GRANT USAGE ON SCHEMA public TO ` + u.role + `; GRANT SELECT ON "OutboxEvent" TO ` + u.role)
	u.configure("")
	u.edit("table: {schema: public, name: OutboxEvent}")
	require.NoError(t, os.WriteFile(filepath.Join(u.dir, "uri"), []byte(u.roleURL), 0o600))
	suggested, _ := u.run("relayfleet schema suggest --spec --config relay.yaml")
	fleet := u.parseYAML(code("existing-tables/resource"))
	spec := fleet["spec"].(map[string]any)
	maps.Copy(spec, u.parseYAML(suggested)["spec"].(map[string]any))
	u.writeYAML("orders.yaml", fleet)
	inPod := strings.NewReplacer("kubectl exec -i -n shop POD -c relay -- /", "", "/etc/relayfleet/settings/settings.yaml", "relay.yaml")

	client, err := kgo.NewClient(kgo.SeedBrokers(u.brokers...), kgo.DefaultProduceTopic(u.topic))
	require.NoError(t, err)
	defer client.Close()
	sendAndDelete := func() {
		for _, payload := range u.column(`SELECT payload FROM "OutboxEvent"`) {
			require.NoError(t, client.ProduceSync(t.Context(), kgo.KeyStringRecord("k", payload)).FirstErr())
		}
		u.sql(`DELETE FROM "OutboxEvent"`)
	}
	const insert = `INSERT INTO "OutboxEvent" (payload) SELECT json_build_object('n', n) FROM generate_series(%d, %d) AS n`
	u.sql(fmt.Sprintf(insert, 1, 2))
	sendAndDelete()
	assert.Contains(t, u.refused(inPod.Replace(code("existing-tables/compare-in-pod"))), "nothing compared")

	u.sql(fmt.Sprintf(insert, 3, 5))
	u.sqlForRole(code("existing-tables/copy"))
	sendAndDelete()
	compareCopy := inPod.Replace(code("existing-tables/compare-copy"))
	said, _ := u.run(compareCopy)
	assert.Contains(t, said, "3 compared, 0 different")
	assert.Contains(t, said, "the check is incomplete")

	spec["mapping"].(map[string]any)["columns"].(map[string]any)["key"] = "id"
	u.writeYAML("orders.yaml", fleet)
	assert.Contains(t, u.refused(compareCopy), "key differs in 3")
}

// oldPublisher is a publisher to which the user goes back.
type oldPublisher struct {
	columns []string
	// waiting is the condition by which it selects rows.
	waiting string
	// block is the guide's SQL that tells it what relays have published, if it needs any.
	block string
	// settings are added to the suggested ones.
	settings      string
	unmapsStatus  bool
	hasTrigger    bool
	hasOtherFleet bool
	// pastesUnread makes the user first run the blocks of all cases without filling anything in.
	pastesUnread bool
}

var oldPublishers = map[string]oldPublisher{
	"a mark": {
		columns: []string{serialID, "processed_at timestamptz", "failed_at timestamptz", "created_at timestamptz NOT NULL DEFAULT now()"},
		waiting: "processed_at IS NULL",
	},
	"a status": {
		columns: []string{
			randomID, statusColumn + " CHECK (status IN ('PENDING', 'INPROGRESS', 'SENT', 'FAILED'))", "lease_until timestamptz", "failed_at timestamptz",
		},
		waiting: "status = 'PENDING'",
	},
	"an unmapped status": {
		columns: []string{serialID, statusColumn}, waiting: "status = 'PENDING'", block: "back-status", unmapsStatus: true,
	},
	"an unmapped status, pasting unread": {
		columns: []string{serialID, statusColumn}, waiting: "status = 'PENDING'", block: "back-status", unmapsStatus: true, pastesUnread: true,
	},
	"a status with a trigger": {
		columns: []string{serialID, statusColumn}, waiting: "status = 'PENDING'", block: "back-status", unmapsStatus: true, hasTrigger: true,
	},
	"deleting": {
		columns: []string{randomID}, waiting: "true", block: "back-delete",
		settings: "{delivery: ExactlyOnce, destination: {protect: true}}", hasOtherFleet: true,
	},
}

// definitions describes the objects in the schemas public and relayfleet, with their options and
// the privileges of all but their owners.
const definitions = `WITH schemas AS (SELECT * FROM pg_namespace WHERE nspname IN ('public', 'relayfleet')),
	relations AS (SELECT * FROM pg_class WHERE relnamespace IN (SELECT oid FROM schemas))
	SELECT concat_ws(' ', relname, reloptions, (SELECT t.reloptions FROM pg_class AS t WHERE t.oid = r.reltoastrelid),
		ARRAY(SELECT a::text FROM aclexplode(relacl) AS a WHERE grantee <> relowner)) FROM relations AS r
	UNION ALL SELECT concat_ws(' ', relname, attname, attnotnull, atthasdef, nullif(cardinality(attacl), 0))
		FROM pg_attribute JOIN relations AS r ON attrelid = r.oid WHERE attnum > 0 AND NOT attisdropped
	UNION ALL SELECT conname::text FROM pg_constraint WHERE conrelid IN (SELECT oid FROM relations)
	UNION ALL SELECT tgname::text FROM pg_trigger
	UNION ALL SELECT proname::text FROM pg_proc JOIN schemas AS s ON pronamespace = s.oid
	UNION ALL SELECT concat_ws(' ', nspname, nspacl) FROM schemas
	ORDER BY 1`

func (p oldPublisher) testGoingBack(u *user) {
	t, code := u.t, guideBlocks(u.t)
	applyForRole := apply + publishRows + " --own-schema --role " + u.role
	u.createGuideTable(p.columns...)
	u.sql(`INSERT INTO "OutboxEvent" (payload) VALUES ('published')`)
	var rowsBefore []string
	if p.hasOtherFleet {
		u.configure("delivery: ExactlyOnce\ndestination: {protect: true}\nfleet: {name: other}")
		u.run(applyForRole)
		u.drainAsRelay()
		rowsBefore = u.ownRows()
	}
	before := u.column(definitions)

	u.run(code("existing-tables/suggest"))
	file := u.parseYAML(u.file())
	maps.Copy(file, u.parseYAML(p.settings))
	file["fleet"] = map[string]any{"name": "orders"}
	if p.block == "back-delete" { // Suggest asks whether the row may be history.
		file["mapping"].(map[string]any)["columns"].(map[string]any)["sentAt"] = "relay_sent_at"
	}
	u.writeYAML("relay.yaml", file)
	if p.unmapsStatus {
		u.unmapStatus("")
		applyForRole = strings.Replace(applyForRole, publishRows, "", 1)
		u.answerBlock(code("existing-tables/status-marks"))
	}
	if p.hasTrigger {
		u.answerBlock(code("existing-tables/status-trigger"))
	}
	u.run(applyForRole)
	u.drainAsRelay()
	require.Len(t, u.records(), 1)
	u.sql(`INSERT INTO "OutboxEvent" (payload) VALUES ('waiting')`)

	remove, dropMark := code("existing-tables/back-remove"), code("existing-tables/back-mark")
	answeredDrop := strings.Replace(dropMark, "YOUR CONDITION", p.waiting, 1)
	if p.pastesUnread {
		unread := code("existing-tables/back-status") + code("existing-tables/back-delete") + remove + dropMark
		require.ErrorContains(t, u.pasteBlock(unread), "syntax error")
		require.ErrorContains(t, u.pasteBlock(answeredDrop), "would send published rows again")
		require.Equal(t, []string{"published"}, u.column(`SELECT payload FROM "OutboxEvent" WHERE relay_sent_at IS NOT NULL`))
	}
	if p.block != "" {
		u.answerBlock(code("existing-tables/" + p.block))
	}
	u.sql(remove)
	if p.block != "" {
		u.sql(answeredDrop)
	}
	u.sqlForRole(code("existing-tables/back-revoke"))
	assert.Equal(t, []string{"waiting"}, u.column(`SELECT payload FROM "OutboxEvent" WHERE `+p.waiting))
	if p.hasOtherFleet {
		require.NotEqual(t, rowsBefore, u.ownRows())
		u.sql(code("existing-tables/back-shared"))
		assert.Equal(t, rowsBefore, u.ownRows())
	} else {
		kept := u.column(definitions)
		u.requireUnanswered(code("existing-tables/back-last"))
		require.Equal(t, kept, u.column(definitions))
		u.sql(guideAnswers.Replace(code("existing-tables/back-last")))
		grants := code("existing-tables/back-grants")
		if p.columns[0] == randomID {
			_, grants, _ = strings.Cut(grants, "\n") // The id has no sequence.
		}
		u.sqlForRole(grants)
	}
	assert.Equal(t, before, u.column(definitions))
}

// ownRows returns the rows of the shared tables from which the way back deletes.
func (u *user) ownRows() (rows []string) {
	for _, table := range []string{"crashes", "journal", "destination"} {
		rows = append(rows, u.column("SELECT r::text FROM relayfleet.relayfleet_"+table+" AS r ORDER BY 1")...)
	}
	return rows
}
