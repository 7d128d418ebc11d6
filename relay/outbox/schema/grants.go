package schema

import (
	"fmt"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// Grants returns the minimal GRANT statements for a relay's role.
func Grants(table outbox.Table, m outbox.Mapping, role string) string {
	return New(nil, table, m, Use{}).grants(role, sqlstore.Layout{})
}

// Grants returns the grants of a relay's role for the checker's use, with the relays' own tables beside the outbox.
func (c *Checker) Grants(role string, sequence sqlstore.Sequence) string {
	return c.grants(role, sqlstore.Layout{Sequence: sequence})
}

// grants include those for retention and ordering.
func (c *Checker) grants(role string, l sqlstore.Layout) string {
	text := c.grantTable(role) + grantOwnTables(c.table, l.OwnSchemas, role, c.ownTables()...)
	if c.use.Retention != nil {
		text += grantDelete(c.table, role) + "\n"
	}
	if l.Sequence.Name != "" {
		text += c.grantSequence(l.Sequence, role)
	}
	return text
}

func (c *Checker) grantTable(role string) string {
	var columns []string
	for _, column := range outbox.WrittenColumns(c.mapping) {
		columns = append(columns, quoted(column))
	}
	return c.mode.grantsComment() + renderDDL("grants.sql", fragments{
		"Table": c.table.SQL(), "Schema": quoted(c.table.Schema), "Role": quoted(role), "Columns": list(columns),
	})
}

func grantOwnTables(table outbox.Table, schemas sqlstore.OwnSchemas, role string, names ...string) string {
	var usage, tables string
	for _, name := range names {
		own := schemas.Table(table, name)
		if own.Schema != table.Schema {
			usage = fmt.Sprintf("GRANT USAGE ON SCHEMA %s TO %s;\n", quoted(own.Schema), quoted(role))
		}
		tables += fmt.Sprintf("GRANT %s ON TABLE %s TO %s;\n", list(ownPrivileges[name]), own.SQL(), quoted(role))
	}
	return usage + tables
}

func grantDelete(table outbox.Table, role string) string {
	return fmt.Sprintf("GRANT DELETE ON TABLE %s TO %s;", table.SQL(), quoted(role))
}

// adviseTableGrants completes the finding of missing privileges on the table, which outbox.Shape detects.
func (r *checkRun) adviseTableGrants(f *Finding) {
	f.Advice = "grant the missing privileges"
	for _, name := range outbox.WrittenColumns(r.mapping) {
		if !r.hasColumn(name) && !r.isPlanned(name) { // The statement would fail.
			return
		}
	}
	f.Statements = []string{r.grantTable(r.server.Role)}
	if r.audit().Exists {
		f.Statements[0] += grantOwnTables(r.table, r.layout.OwnSchemas, r.server.Role, r.audit().Name)
	}
}
