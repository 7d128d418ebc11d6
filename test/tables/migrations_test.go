package tables

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// After a migration and a repair, either every record is what the application wrote, or the events
// wait, the schema check says why, and corrected settings publish each of them once.
func TestNoMigrationDamagesEvents(t *testing.T) {
	all, sample := allMigrations(t), map[string]migration{}
	for _, name := range []string{
		"default/key/renamed", "default/topic/mistyped", "default/table/moved/provision",
		"adopted/headers/replaced", "history/table/swapped_before_a_typo", "rows/nextAttemptAt/renamed",
		"stripped/key/renamed", "stripped/key/replaced_in_two_steps", "stripped_routed/topic/renamed",
	} {
		require.Contains(t, all, name)
		sample[name] = all[name]
	}
	runMigrations(t, sample)
}

// migration is one change to a table or its mapping, and the command that then tries to repair it.
type migration struct {
	table  servedTable
	change func(*migratedFleet)
	repair string
}

func allMigrations(t *testing.T) map[string]migration {
	t.Helper()
	changes := []struct {
		name string
		run  func(f *migratedFleet, column string)
	}{
		{"renamed", (*migratedFleet).renameColumn}, {"mistyped", (*migratedFleet).mistypeColumn}, {"replaced", (*migratedFleet).replaceColumn},
	}
	all := map[string]migration{
		"history/table/swapped_before_a_typo": {tableWithHistory, func(f *migratedFleet) { f.swapTable(); f.mistypeColumn("sentAt") }, provision},
		"stripped/key/replaced_in_two_steps":  {strippedTable, (*migratedFleet).replaceKeyInTwoSteps, provision},
	}
	for _, table := range servedTables {
		add := func(name, repair string, change func(*migratedFleet)) {
			all[table.name+"/"+name] = migration{table, change, repair}
		}
		for i, column := range table.migratedColumns(t) {
			for j, change := range changes {
				if column == "partitionKey" && change.name == "replaced" { // PostgreSQL cannot drop it.
					continue
				}
				// The commands take turns, so that each column meets all three.
				add(column+"/"+change.name, waysToApply[(i+j)%len(waysToApply)], func(f *migratedFleet) { change.run(f, column) })
			}
		}
		if table.only != nil {
			continue
		}
		mark := "status"
		if table.mapping(t).ByShard() { // Claims in rows leave no record of their table's name.
			mark = "sentAt"
			for name, repair := range map[string]string{"apply": apply, "create": drain + " --create", "provision": provision} {
				add("table/renamed/"+name, repair, (*migratedFleet).renameTable)
				add("table/moved/"+name, repair, (*migratedFleet).moveTable)
			}
			add("indexes/renamed_with_the_table", provision, func(f *migratedFleet) { f.renameIndexes(); f.renameTable() })
		}
		add("indexes/renamed", provision, (*migratedFleet).renameIndexes)
		add("indexes/renamed_with_the_key", provision, func(f *migratedFleet) { f.renameIndexes(); f.renameColumn("key") })
		add("indexes/renamed_before_a_typo", provision, func(f *migratedFleet) { f.renameIndexes(); f.mistypeColumn(mark) })
	}
	return all
}

func runMigrations(t *testing.T, migrations map[string]migration) {
	t.Helper()
	buildProgram(t)
	// A relay waits 2 s before it gives up, so more cases run at once than t.Parallel allows.
	running := make(chan struct{}, 8)
	var cases sync.WaitGroup
	for _, name := range slices.Sorted(maps.Keys(migrations)) {
		running <- struct{}{}
		cases.Go(func() {
			defer func() { <-running }()
			t.Run(name, migrations[name].run)
		})
	}
	cases.Wait()
}

func (m migration) run(t *testing.T) {
	f := startFleet(t, m.table)
	published := len(f.expected)
	f.writeEvents() // These are in the table during the migration.
	m.change(f)
	if m.table.strip != "" {
		f.sql(m.table.strip)
	}
	f.writeEvents()
	f.saveSettings()

	repair := m.repair
	if !strings.HasPrefix(repair, drain) { // A relay has no flag for the existing rows.
		repair += m.table.flags
	}
	_, said, err := f.try(repair)
	t.Logf("%s: %v\n%s", repair, err, said)
	require.NotContains(t, said, "unknown flag")
	_, said, err = f.try(drain)
	if err == nil {
		f.requireRecords(f.expected, "relays went on after the repair")
		f.requireNoSubstitute()
		return
	}
	t.Log("the events wait:", said)
	f.requireRecords(f.expected[:published], "relays have refused the table")
	f.requireNoSubstitute()
	f.requireExplanation()

	f.correct()
	f.saveSettings()
	f.run(provision + m.table.flags)
	f.writeEvents()
	f.run("(" + drain + ") & first=$!; (" + drain + ") & second=$!; failed=0; wait $first || failed=1; wait $second; exit $failed")
	f.requireRecords(f.expected, "two relays ran with the corrected settings")
}

// migratedFleet is a fleet whose application follows each migration, while its settings do not.
type migratedFleet struct {
	*user
	served   servedTable
	settings settingsTree
	// table and columns are the names that the application uses.
	table   string
	columns map[string]string
	// expected has a record for each event, and withheld counts the rows that must stay unsent.
	expected []sentRecord
	withheld int
	// missing is the name in the settings that the database lacks, and correct edits that setting.
	// changedColumn is empty if the name is the table's.
	missing, changedColumn string
	correct                func()
}

// startFleet returns a fleet that has published some events.
func startFleet(t *testing.T, table servedTable) *migratedFleet {
	t.Helper()
	f := &migratedFleet{user: newUser(t), served: table, table: "public.outbox", columns: table.columnNames(t)}
	f.configure("fleet: {name: orders}")
	require.NoError(t, yaml.Unmarshal([]byte(f.file()), &f.settings))
	require.NoError(t, yaml.Unmarshal([]byte(table.settings), &f.settings))
	if table.usesRegistry() {
		registry := srfake.New()
		t.Cleanup(registry.Close)
		registry.SeedSchema(recordName, 1, 1, sr.Schema{Type: sr.TypeJSON, Schema: `{"type": "object"}`})
		f.settings.set("schemaRegistry.url", registry.URL())
	}
	f.saveSettings()
	if table.ddl != "" {
		f.sql(table.ddl)
		f.withheld = database.Query[int](t, f.db, "SELECT count(*) FROM outbox")
	}
	f.run(provision + table.flags)
	if table.strip != "" {
		f.stripAndRepair()
	}
	f.writeEvents()
	f.run(drain)
	f.requireRecords(f.expected, "nothing has changed yet")
	return f
}

func (f *migratedFleet) stripAndRepair() {
	f.sql(f.served.strip)
	f.run(provision + f.served.flags)
}

func (f *migratedFleet) saveSettings() {
	text, err := yaml.Marshal(f.settings)
	require.NoError(f.t, err)
	require.NoError(f.t, os.WriteFile(filepath.Join(f.dir, "relay.yaml"), text, 0o600))
}

// writeEvents inserts three events, and one that relays must not send if the table allows that.
func (f *migratedFleet) writeEvents() {
	next := func() writtenEvent { return newEvent(len(f.expected) + f.withheld + 1) }
	for range 3 {
		e := next()
		f.expected = append(f.expected, f.served.recordOf(e, f.insert(e)))
	}
	for _, column := range f.served.writes {
		if value, withholds := withholdingValues[column]; withholds {
			e := next()
			e[column], e["key"] = value, "withheld"
			f.insert(e)
			f.withheld++
		}
	}
}

func (f *migratedFleet) insert(e writtenEvent) (rowID string) {
	var names, values []string
	for _, column := range f.served.writes {
		names, values = append(names, f.columns[column]), append(values, postgres.Literal(e[column]))
	}
	return database.Query[string](f.t, f.db, fmt.Sprintf("INSERT INTO %s (%s) VALUES (%s) RETURNING %s::text",
		f.table, strings.Join(names, ", "), strings.Join(values, ", "), f.columns["id"]))
}

// newColumnName gives no hint of what the column holds.
const newColumnName = "field_b"

func (f *migratedFleet) renameColumn(column string) {
	f.sql(fmt.Sprintf("ALTER TABLE outbox RENAME %s TO %s", f.columns[column], newColumnName))
	f.useNewColumn(column)
}

// replaceColumn copies a column into a new one of the same definition, and drops it. Unlike a
// rename, that also drops its indexes.
func (f *migratedFleet) replaceColumn(column string) {
	const script = `SELECT format(concat_ws(';',
			CASE WHEN attgenerated <> '' THEN 'ALTER TABLE outbox ADD %2$I %3$s GENERATED ALWAYS AS (%4$s) STORED'
				ELSE 'ALTER TABLE outbox ADD %2$I %3$s; UPDATE outbox SET %2$I = %1$I' END,
			CASE WHEN attnotnull THEN 'ALTER TABLE outbox ALTER %2$I SET NOT NULL' END,
			CASE WHEN atthasdef AND attgenerated = '' THEN 'ALTER TABLE outbox ALTER %2$I SET DEFAULT %4$s' END,
			CASE WHEN attidentity <> '' THEN 'ALTER TABLE outbox ALTER %2$I ADD GENERATED ALWAYS AS IDENTITY (START 1000)'
				ELSE 'ALTER SEQUENCE ' || pg_get_serial_sequence('outbox', attname) || ' OWNED BY outbox.%2$I' END,
			'ALTER TABLE outbox DROP %1$I',
			(SELECT 'ALTER TABLE outbox ADD ' || replace(pg_get_constraintdef(c.oid), attname, '%2$I')
				FROM pg_constraint AS c WHERE conrelid = attrelid AND contype = 'p' AND attnum = ANY (conkey))),
			attname, $2::text, format_type(atttypid, atttypmod), pg_get_expr(adbin, adrelid))
		FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
		WHERE attrelid = 'outbox'::regclass AND attname = $1`
	statements := database.Query[string](f.t, f.db, script, f.columns[column], newColumnName)
	f.t.Log(statements)
	f.sql(statements)
	f.useNewColumn(column)
}

// replaceKeyInTwoSteps adds the new key in one migration, and drops the old one in the next. The
// repair between them makes the relays' columns newer than the new key.
func (f *migratedFleet) replaceKeyInTwoSteps() {
	f.sql("ALTER TABLE outbox ADD " + newColumnName + " text")
	f.stripAndRepair()
	f.sql("UPDATE outbox SET " + newColumnName + " = key; ALTER TABLE outbox DROP key")
	f.useNewColumn("key")
}

func (f *migratedFleet) useNewColumn(column string) {
	f.changedColumn, f.missing = column, f.columns[column]
	f.columns[column] = newColumnName
	f.correct = func() {
		f.settings.mapColumn(column, newColumnName)
		switch { // The source of a row's topic is part of the protected destination.
		case column == "topic":
			f.settings.set("destination.replaces.topicFrom.column", f.missing)
		case strings.HasPrefix(column, "topicFrom."):
			f.settings.mapColumn("destination.replaces."+column, f.missing)
		}
	}
}

func (f *migratedFleet) mistypeColumn(column string) {
	f.changedColumn, f.missing = column, f.columns[column]+"x"
	f.settings.mapColumn(column, f.missing)
	f.correct = func() { f.settings.mapColumn(column, f.columns[column]) }
}

func (f *migratedFleet) renameIndexes() {
	f.sql(database.Query[string](f.t, f.db, `SELECT string_agg(format('ALTER INDEX %s RENAME TO ix_%s', indexrelid::regclass, indexrelid), ';')
		FROM pg_index WHERE indrelid = 'outbox'::regclass OR indrelid IN (SELECT relid FROM pg_partition_tree('outbox'))`))
}

// swapTable replaces the table by a copy, whose indexes PostgreSQL names.
func (f *migratedFleet) swapTable() {
	f.sql(`ALTER TABLE outbox RENAME TO former; CREATE TABLE outbox (LIKE former INCLUDING ALL); INSERT INTO outbox TABLE former;
		ALTER TABLE outbox ALTER id RESTART 1000; DROP TABLE former`)
}

func (f *migratedFleet) renameTable() {
	f.sql("ALTER TABLE outbox RENAME TO messages")
	f.table, f.missing = "public.messages", "outbox"
	f.correct = func() { f.settings.set("table.name", "messages") }
}

func (f *migratedFleet) moveTable() {
	f.sql("CREATE SCHEMA messaging; ALTER TABLE outbox SET SCHEMA messaging")
	f.table, f.missing = "messaging.outbox", "outbox"
	f.correct = func() { f.settings.set("table.schema", "messaging") }
}

// requireRecords requires that the broker has exactly these records, and the table all withheld
// rows.
func (f *migratedFleet) requireRecords(want []sentRecord, when string) {
	got := slices.Concat(f.recordsIn(f.topic), f.recordsIn(ownTopic))
	if f.columns["status"] == "" { // Claims by shard order by key.
		require.Equal(f.t, byKey(want), byKey(got), when)
	} else {
		require.ElementsMatch(f.t, want, got, when)
	}
	left := database.Query[int](f.t, f.db, fmt.Sprintf("SELECT count(*) FROM %s WHERE %s = 'withheld'", f.table, f.columns["key"]))
	require.Equal(f.t, f.withheld, left, "withheld rows were deleted: %s", when)
}

func (f *migratedFleet) recordsIn(topic string) (records []sentRecord) {
	count, err := admin.Cluster{Addresses: f.brokers}.Records(topic)
	require.NoError(f.t, err)
	client, err := kgo.NewClient(kgo.SeedBrokers(f.brokers...), kgo.ConsumeTopics(topic))
	require.NoError(f.t, err)
	defer client.Close()
	for len(records) < int(count) {
		fetches := client.PollFetches(f.t.Context())
		require.NoError(f.t, fetches.Err())
		for _, r := range fetches.Records() {
			headers := map[string]string{}
			for _, h := range r.Headers {
				if _, isWritten := f.expected[0].Headers[h.Key]; isWritten {
					headers[h.Key] += string(h.Value) // A repeated header shows as a wrong value.
				}
			}
			records = append(records, sentRecord{r.Topic, string(r.Key), string(r.Value), headers})
		}
	}
	return records
}

// requireNoSubstitute requires that nothing stands in the place of the table or of a column that
// the application fills. The records alone would not show a lost priority.
func (f *migratedFleet) requireNoSubstitute() {
	if f.table != "public.outbox" {
		require.True(f.t, database.Query[bool](f.t, f.db, "SELECT to_regclass('public.outbox') IS NULL"), "the repair has created a table")
	}
	if slices.Contains(f.served.writes, f.changedColumn) {
		const count = "SELECT count(*) FROM pg_attribute WHERE attrelid = 'outbox'::regclass AND attname = $1"
		require.Zero(f.t, database.Query[int](f.t, f.db, count, f.missing), "the repair has added the column %s", f.missing)
	}
}

// requireExplanation requires that the schema check fails with a finding that names the missing
// column, or the table's new name.
func (f *migratedFleet) requireExplanation() {
	require.NotEmpty(f.t, f.missing, "the events wait, although nothing is missing")
	out, said, err := f.try(check + " -o json")
	require.Error(f.t, err, "the events wait, but the check passes: %s", out)
	var report struct {
		Findings []struct{ Code, Message, Advice string }
	}
	require.NoError(f.t, json.Unmarshal([]byte(out), &report), said)
	codes, name := []string{"ColumnsMissing"}, f.missing
	switch f.changedColumn {
	case "":
		codes, name = []string{"TableMissing"}, f.table
	case "status", "sentAt", "failedAt":
		codes = append(codes, "MarkChanged")
	}
	var explanation strings.Builder
	for _, finding := range report.Findings {
		if slices.Contains(codes, finding.Code) {
			fmt.Fprintln(&explanation, finding.Message, finding.Advice)
		}
	}
	assert.Regexp(f.t, `\b`+name+`\b`, strings.ReplaceAll(explanation.String(), `"`, ""), "no finding of %v says why the events wait: %s", codes, out)
}
