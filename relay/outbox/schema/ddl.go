package schema

import (
	"embed"
	"fmt"
	"strings"
	"text/template"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/settings"
)

//go:embed ddl/*.sql
var ddlFiles embed.FS

var ddlTemplates = template.Must(template.New("").Option("missingkey=error").ParseFS(ddlFiles, "ddl/*.sql"))

// DDL returns a preset's table with its indexes, autovacuum settings and audit table. It fails for an unknown
// preset.
func DDL(preset string, table outbox.Table) (string, error) {
	m, ok := settings.LookupPreset(preset)
	if !ok {
		return "", fmt.Errorf("there is no preset %q", preset)
	}
	return createTable(preset, table) + rows.CreateIndexes(table, m) + AuditTable(table, m), nil
}

func createTable(preset string, table outbox.Table) string {
	create := renderDDL(strings.ToLower(preset)+".sql", fragments{"Table": table.SQL()})
	return create + "ALTER TABLE " + table.SQL() + " SET (" + autovacuumSettings + ");\n"
}

// AuditTable returns the DDL of the audit table of replays, or "" if the mapping has no FAILED status.
func AuditTable(table outbox.Table, m outbox.Mapping) string {
	if m.Failed == "" {
		return ""
	}
	return renderDDL("replay.sql", fragments{"Audit": sqlstore.AuditTable(table).SQL()})
}

// Grants returns the minimal GRANT statements for a relay's role.
func Grants(table outbox.Table, m outbox.Mapping, role string) string {
	var columns []string
	for _, column := range outbox.WrittenColumns(m) {
		columns = append(columns, quoted(column))
	}
	text := renderDDL("grants.sql", fragments{
		"Table": table.SQL(), "Schema": quoted(table.Schema), "Role": quoted(role), "Columns": strings.Join(columns, ", "),
	})
	if m.Failed != "" {
		text += grantAudit(table, role)
	}
	return text
}

func grantAudit(table outbox.Table, role string) string {
	return fmt.Sprintf("GRANT SELECT, INSERT ON TABLE %s TO %s;\n", sqlstore.AuditTable(table).SQL(), quoted(role))
}

// Print returns a preset's DDL with the indexes and grants for the given use.
func Print(preset string, table outbox.Table, role string, use Use) (string, error) {
	ddl, err := DDL(preset, table)
	if err != nil {
		return "", err
	}
	mapping, _ := settings.LookupPreset(preset) // DDL has found it.
	c := New(nil, table, mapping, use)
	for _, index := range c.store().Indexes(sqlstore.Layout{})[len(rows.Indexes(table, mapping)):] {
		ddl += index.Create + "\n"
	}
	var sequence sqlstore.Sequence
	if use.Order.ByKey && strings.Contains(ddl, " AS IDENTITY") {
		// The name that PostgreSQL gives the sequence of an identity.
		sequence.Name = outbox.Table{Schema: table.Schema, Name: truncateName(table.Name, "_"+mapping.Order()+"_seq")}.SQL()
	}
	return ddl + "\n" + c.Grants(role, sequence), nil
}

func quoted(name string) string { return pgx.Identifier{name}.Sanitize() }

func renderDDL(file string, values fragments) string {
	var text strings.Builder
	if err := ddlTemplates.ExecuteTemplate(&text, file, values); err != nil {
		panic(err) // The files are embedded, so only a bug gets here.
	}
	return text.String()
}
