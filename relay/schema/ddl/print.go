// Package ddl writes the statements that create or repair an outbox table, and runs them. It
// decides nothing: package rules says which statements a table needs.
//
// The files *.sql are the DDL that users see. The files in sql/ are the statements by which schema
// apply sends that DDL.
package ddl

import (
	"cmp"
	"embed"
	"fmt"
	"slices"
	"strings"
	"text/template"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Changes are the options of schema apply and schema print.
type Changes struct {
	// DryRun shows the statements and does not run them.
	DryRun bool
	// Role, if set, receives a relay's grants.
	Role string
	// WithoutConstraints skips constraints, for a table whose current poller would violate them.
	WithoutConstraints bool
	// KeepTriggers leaves the triggers of an existing table unchanged. Only a new table then gets
	// the wake-up trigger.
	KeepTriggers bool
	// Show is called with each statement before it runs.
	Show func(statement string)
	// Note, if set, is told before any change what the user should know: which rows relays will
	// publish, or that an option has no effect. It is also told why the wake-up trigger is left out.
	Note func(sentence string)
	// Warn, if set, is called before any change, once for each publication whose subscribers need
	// the same DDL.
	Warn func(report.Publication)
	// Payload is the type of the payload in a table that is created: json, jsonb, text or bytea.
	// Unset: settings.DefaultPayloadType.
	Payload string
	// OwnSchema puts missing relayfleet_* tables into a schema of their own, if the role may create
	// them there.
	OwnSchema bool
	// ExistingRows says whether relays publish or skip the rows that a table has before it is first
	// claimed by shard: facts.PublishRows or facts.SkipRows.
	ExistingRows string
}

// Validate refuses an unknown value of an option.
func (changes Changes) Validate() error {
	if !slices.Contains([]string{"", "json", "jsonb", "text", "bytea"}, changes.Payload) {
		return fmt.Errorf("--payload %q is none of json, jsonb, text and bytea", changes.Payload)
	}
	if !slices.Contains([]string{"", facts.PublishRows, facts.SkipRows}, changes.ExistingRows) {
		return fmt.Errorf("--existing-rows %q is neither publish nor skip", changes.ExistingRows)
	}
	return nil
}

// Print returns a preset's DDL with the indexes and grants for the given use. It honors the options
// Role, Payload and OwnSchema.
func (changes Changes) Print(preset string, table outbox.Table, use facts.Use) (string, error) {
	m, ok := settings.LookupPreset(preset)
	if !ok {
		return "", fmt.Errorf("there is no preset %q", preset)
	}
	use.Preset, use.WakeTrigger = preset, true
	use, err := presetUse(preset, m, use)
	if err != nil {
		return "", err
	}
	return changes.print(facts.Outbox{Table: table, Mapping: m, Use: use})
}

// PrintOutbox returns what schema apply creates for the outbox in an empty database, with the same
// options as Print.
func (changes Changes) PrintOutbox(o facts.Outbox) (string, error) {
	text, err := changes.print(o)
	if err != nil || o.Table.Schema == "public" { // Every database has that schema.
		return text, err
	}
	return "CREATE SCHEMA IF NOT EXISTS " + quoted(o.Table.Schema) + ";\n" + text, nil
}

func (changes Changes) print(o facts.Outbox) (string, error) {
	if err := changes.Validate(); err != nil {
		return "", err
	}
	destinations := changes.ownSchemas().Table(o.Table, sqlstore.DestinationTableName)
	text := changes.essentials(o) + createAll(o.StoreSQL().Indexes(sqlstore.Layout{})[len(baseIndexes(o)):]) + OwnTable(destinations)
	if changes.Role == "" {
		return text, nil
	}
	layout := sqlstore.Layout{OwnTables: sqlstore.OwnTables{OwnSchemas: changes.ownSchemas()}}
	if readsIdentity(o) {
		layout.Sequence.Name = identitySequence(o).SQL()
	}
	grants := Grants(o, changes.Role, layout) + GrantOwnTable(o.Table, destinations, changes.Role)
	return text + "\n" + strings.Join(Distinct(strings.SplitAfter(grants, "\n")), ""), nil
}

func (changes Changes) essentials(o facts.Outbox) string {
	text := createTable(o, changes.Payload, identitySequence(o), nil) + createAll(baseIndexes(o))
	if o.Use.NeedsWakeTrigger() {
		text += WakeTrigger(o.Table)
	}
	if changes.OwnSchema {
		text += createOwnSchema
	}
	var own []string
	for _, name := range slices.Backward(o.OwnTableNames()) {
		own = append(own, OwnTable(changes.ownSchemas().Table(o.Table, name)))
	}
	return text + strings.Join(own, "")
}

func createAll(indexes []sqlstore.Index) string {
	var text strings.Builder
	for _, index := range indexes {
		text.WriteString(index.Create + "\n")
	}
	return text.String()
}

// presetUse adds a preset's defaults to use. It fails if use asks for a feature that the preset
// does not support.
func presetUse(preset string, m outbox.Mapping, use facts.Use) (facts.Use, error) {
	switch {
	case m.ByShard() && use.Order.ByPriority:
		return use, fmt.Errorf("preset %s has no priorities: use a preset with a status column, such as Relayfleet", preset)
	case m.ByShard():
		use.Order.ByKey, use.Retention = true, cmp.Or(use.Retention, &sqlstore.Retention{})
	case use.ExactlyOnce:
		return use, fmt.Errorf("delivery ExactlyOnce needs claims by shard, and preset %s keeps its claims in rows: "+
			"use preset Queue", preset)
	}
	return use, nil
}

// ownSchemas returns the schema of each relayfleet_* table in printed DDL. nil means the outbox's
// schema.
func (changes Changes) ownSchemas() sqlstore.OwnSchemas {
	if !changes.OwnSchema {
		return nil
	}
	schemas := sqlstore.OwnSchemas{}
	for name := range facts.OwnPrivileges {
		schemas[name] = outbox.OwnSchema
	}
	return schemas
}

// baseIndexes returns the indexes that relays need without optional features such as ordering or
// retention. They are always the first entries of StoreSQL().Indexes.
func baseIndexes(o facts.Outbox) []sqlstore.Index {
	o.Use = facts.Use{Order: sqlstore.Order{OrdersTable: o.Use.Order.OrdersTable}} // It changes the indexes, and adds none.
	return o.StoreSQL().Indexes(sqlstore.Layout{})
}

// createTable returns the DDL of the configured preset's table, including any extra columns that
// the settings name. webRoles get no access to it.
func createTable(o facts.Outbox, payload string, sequence outbox.Table, webRoles []string) string {
	identity := "GENERATED ALWAYS AS IDENTITY"
	if sequence.Name != o.Table.Name+identitySuffix(o) { // PostgreSQL would choose another name than the grants have.
		identity += " (SEQUENCE NAME " + sequence.SQL() + ")"
	}
	payload = cmp.Or(payload, settings.DefaultPayloadType)
	var text strings.Builder
	values := facts.Fragments{"Table": o.Table.SQL(), "Payload": payload, "Identity": identity}
	text.WriteString(withoutWebAccess(renderFile(strings.ToLower(o.Use.Preset)+".sql", values), o.Table, webRoles))
	for _, name := range o.FurtherColumns() { // A preset's table may have a column that its mapping lacks, as Debezium's has "type".
		fmt.Fprintf(&text, "ALTER TABLE %s ADD COLUMN IF NOT EXISTS %s text;\n", o.Table.SQL(), quoted(name))
	}
	return text.String() + TuneAutovacuum(o.Table) + "\n" + DisableTruncation(o.Table) + "\n"
}

// TuneAutovacuum returns the statement that makes autovacuum run often on the table. These values
// kept claims fast and the queue index small over minutes at 5,000 events per second.
func TuneAutovacuum(table outbox.Table) string {
	return "ALTER TABLE " + table.SQL() +
		" SET (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000, autovacuum_vacuum_cost_delay = 0);"
}

// DisableTruncation keeps autovacuum from cutting off a table's empty pages. It does that under an
// exclusive lock, which a standby must replay. The TOAST table does not reliably inherit the
// option.
func DisableTruncation(table outbox.Table) string {
	return "ALTER TABLE " + table.SQL() + withoutTruncation
}

const withoutTruncation = " SET (vacuum_truncate = false, toast.vacuum_truncate = false);"

// readsIdentity says whether relays read the sequence of the preset's table. The table of preset
// Token has none.
func readsIdentity(o facts.Outbox) bool {
	return o.Use.Order.ByKey && o.Use.Preset != string(settings.PresetToken)
}

// identitySequence returns the default name of the sequence behind the identity column of a
// preset's table.
func identitySequence(o facts.Outbox) outbox.Table {
	return outbox.Table{Schema: o.Table.Schema, Name: sqlstore.ObjectName(o.Table.Name, identitySuffix(o))}
}

func identitySuffix(o facts.Outbox) string { return "_" + o.Mapping.Order() + "_seq" }

const createOwnSchema = `CREATE SCHEMA IF NOT EXISTS "` + outbox.OwnSchema + "\";\n"

// OwnTable returns the DDL of a relayfleet_* table. The table's name selects the template.
func OwnTable(table outbox.Table) string {
	values := facts.Fragments{"Table": table.SQL(), "OwnSchema": ""}
	if table.Schema == outbox.OwnSchema {
		values["OwnSchema"] = quoted(table.Schema)
	}
	return renderFile(strings.TrimPrefix(table.Name, "relayfleet_")+".sql", values)
}

// WakeTrigger returns the DDL that creates the wake-up trigger, or replaces an outdated
// one. The trigger calls only built-in functions, because pg_dump --table would leave out a
// function of ours.
func WakeTrigger(table outbox.Table) string {
	return renderFile("wake.sql", facts.Fragments{"Table": table.SQL(), "TableName": literal(table.SQL())})
}

// Grants returns all grants of a relay's role, including those for retention and ordering.
func Grants(o facts.Outbox, role string, l sqlstore.Layout) string {
	text := GrantTable(o, role) + GrantOwnTables(o.Table, l.OwnTables, role, o.OwnTableNames()...)
	if o.Use.Retention != nil {
		text += GrantDelete(o.Table, role) + "\n"
	}
	if l.Sequence.Name != "" {
		text += GrantSequence(o.Table, l.Sequence, role)
	}
	return text
}

// GrantTable lets a role read the outbox and update the columns that relays write.
func GrantTable(o facts.Outbox, role string) string {
	comment := "-- The relay's role reads rows and updates the claim columns. It cannot insert, delete or alter an event. It also needs\n" +
		"-- CONNECT on the database, which PUBLIC has by default.\n"
	if o.Mapping.ByShard() {
		comment = "-- The relay's role cannot insert or alter an event. " +
			"It also needs CONNECT on the database, which PUBLIC has by default.\n"
	}
	var columns []string
	for _, column := range outbox.WrittenColumns(o.Mapping) {
		columns = append(columns, quoted(column))
	}
	return comment + renderFile("grants.sql", facts.Fragments{
		"Table": o.Table.SQL(), "Schema": quoted(o.Table.Schema), "Role": quoted(role), "Columns": list(columns),
	})
}

// GrantOwnTables returns the grants that a role needs on the named relayfleet_* tables. It
// revokes nothing, because other programs may rely on a wider grant that the role already has.
func GrantOwnTables(table outbox.Table, chosen sqlstore.OwnTables, role string, names ...string) string {
	var usage, tables string
	for _, name := range names {
		own := chosen.OwnSchemas.Table(table, name)
		if own.Schema != table.Schema {
			usage = fmt.Sprintf("GRANT USAGE ON SCHEMA %s TO %s;\n", quoted(own.Schema), quoted(role))
		}
		tables += fmt.Sprintf("GRANT %s ON TABLE %s TO %s;\n", facts.PrivilegesToGrant(name, chosen), own.SQL(), quoted(role))
	}
	return usage + tables
}

// GrantOwnTable is GrantOwnTables for one table that has all of its columns.
func GrantOwnTable(table, own outbox.Table, role string) string {
	return GrantOwnTables(table, sqlstore.OwnTables{OwnSchemas: sqlstore.OwnSchemas{own.Name: own.Schema}}, role, own.Name)
}

// GrantDelete lets a role delete published rows.
func GrantDelete(table outbox.Table, role string) string {
	return fmt.Sprintf("GRANT DELETE ON TABLE %s TO %s;", table.SQL(), quoted(role))
}

// GrantSequence lets a role read the position of the table's sequence.
func GrantSequence(table outbox.Table, s sqlstore.Sequence, role string) string {
	grant := fmt.Sprintf("GRANT SELECT ON SEQUENCE %s TO %s;\n", s.Name, quoted(role))
	isInOtherSchema := s.Schema != "" && s.Schema != table.Schema && s.Schema != quoted(table.Schema)
	if isInOtherSchema {
		grant += fmt.Sprintf("GRANT USAGE ON SCHEMA %s TO %s;\n", s.Schema, quoted(role))
	}
	return grant
}

//go:embed *.sql
var ddlFiles embed.FS

var ddlTemplates = template.Must(template.New("").Option("missingkey=error").ParseFS(ddlFiles, "*.sql"))

func renderFile(file string, values facts.Fragments) string {
	var text strings.Builder
	if err := ddlTemplates.ExecuteTemplate(&text, file, values); err != nil {
		panic(err) // The files are embedded, so only a bug gets here.
	}
	return text.String()
}

// doBlock renders NAME.sql as a DO statement, with a dollar-quote tag that its body does not
// contain.
func doBlock(name string, values facts.Fragments) string {
	return quoteBlock(name, renderFile(name+".sql", values))
}

// quoteBlock returns a DO statement whose tag does not occur in its body.
func quoteBlock(name, body string) string {
	tag := "$" + name + "$"
	for strings.Contains(body, tag) {
		tag = "$_" + tag[1:]
	}
	return "DO " + tag + "\n" + body + tag + ";"
}

// Distinct returns texts without duplicates, in their original order.
func Distinct(texts []string) (kept []string) {
	for _, text := range texts {
		if !slices.Contains(kept, text) {
			kept = append(kept, text)
		}
	}
	return kept
}

var quoted, literal = sqlstore.Quoted, postgres.Literal

func list(names []string) string { return strings.Join(names, ", ") }
