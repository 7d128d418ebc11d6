package ddl

import (
	"fmt"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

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
