// Package tablesql gives tests the parts of an outbox's DDL, so that they can leave some out.
package tablesql

import (
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// payloadType is the type that existing tables of a preset usually have, or else bytea, so that
// tests can write any bytes.
func payloadType(preset string) string {
	switch settings.Preset(preset) {
	case settings.PresetStatusCodes, settings.PresetDebezium:
		return "jsonb"
	case settings.PresetToken:
		return "text"
	default:
		return "bytea"
	}
}

// Print returns a preset's DDL with the indexes and grants for the given use.
func Print(preset string, table outbox.Table, role string, use facts.Use) (string, error) {
	return ddl.Changes{Role: role, Payload: payloadType(preset)}.Print(preset, table, use)
}

// Essentials returns a preset's DDL without its schema, its grants and the table of destinations.
func Essentials(preset string, table outbox.Table) (string, error) {
	use := facts.Use{Preset: preset, WakeTrigger: true}
	text, err := ddl.Changes{Payload: payloadType(preset)}.PrintOutbox(facts.Outbox{Table: table, Mapping: settings.Preset(preset).Mapping(), Use: use})
	text = strings.TrimPrefix(text, "CREATE SCHEMA IF NOT EXISTS "+sqlstore.Quoted(table.Schema)+";\n")
	return strings.TrimSuffix(text, ownTable(table, sqlstore.DestinationTableName)), err
}

// AuditTable returns the DDL of the audit table of replays, or "" if the mapping has no FAILED
// status.
func AuditTable(table outbox.Table, m outbox.Mapping) string {
	if !m.RecordsFailed() {
		return ""
	}
	return ownTable(table, sqlstore.AuditTableName)
}

func ownTable(table outbox.Table, name string) string {
	return ddl.OwnTable(sqlstore.OwnSchemas{}.Table(table, name))
}

// Grants returns the minimal GRANT statements for a relay's role.
func Grants(table outbox.Table, m outbox.Mapping, role string) string {
	return ddl.Grants(facts.Outbox{Table: table, Mapping: m}, role, sqlstore.Layout{})
}

// CreateIndexes returns the indexes that claims in rows need without ordering and retention.
func CreateIndexes(table outbox.Table, m outbox.Mapping) string {
	var text strings.Builder
	for _, index := range basicIndexes(table, m) {
		text.WriteString(index.Create + "\n")
	}
	return text.String()
}

// OrderIndexes are those that an order adds to CreateIndexes.
func OrderIndexes(table outbox.Table, m outbox.Mapping, o sqlstore.Order) []sqlstore.Index {
	return rows.Config{Table: table, Mapping: m, Order: o}.Indexes(sqlstore.Layout{})[len(basicIndexes(table, m)):]
}

// RetentionIndex is the one that retention adds to CreateIndexes.
func RetentionIndex(table outbox.Table, m outbox.Mapping, r sqlstore.Retention) sqlstore.Index {
	all := rows.Config{Table: table, Mapping: m, Retention: &r}.Indexes(sqlstore.Layout{})
	return all[len(all)-1]
}

func basicIndexes(table outbox.Table, m outbox.Mapping) []sqlstore.Index {
	return rows.Config{Table: table, Mapping: m}.Indexes(sqlstore.Layout{})
}
