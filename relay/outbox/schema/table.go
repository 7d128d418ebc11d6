package schema

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
)

func (e *examination) lookAtTable(ctx context.Context) error {
	found, err := queryRows[relation](ctx, e, e.render("check_table", nil), pgx.StrictNamedArgs{"schema": e.table.Schema, "table": e.table.Name})
	if err != nil {
		return err
	}
	if len(found) == 0 {
		return e.tableMissing(ctx)
	}
	e.relation = found[0]
	if e.leaves, err = queryRows[leaf](ctx, e, e.render("check_storage", nil), e.tableOID()); err != nil {
		return err
	}
	if e.relation.RowSecurity {
		e.find(Finding{
			Code: RowSecurity, Severity: Blocking,
			Message:    "row security applies to the role: policies decide which events it sees, and those that it does not see are never published",
			Advice:     "let the role pass over it, or switch it off for the table",
			Statements: []string{"ALTER TABLE " + e.table.SQL() + " DISABLE ROW LEVEL SECURITY;"},
		})
	}
	return nil
}

// nameHolder is the answer of name.sql.
type nameHolder struct {
	SchemaExists bool
	// Kind is empty if the name is free.
	Kind string
	// Reads are the tables behind a view.
	Reads []string
}

func (e *examination) lookUpName(ctx context.Context, name outbox.Table) (nameHolder, error) {
	return queryRow[nameHolder](ctx, e, e.render("check_name", nil), pgx.StrictNamedArgs{"schema": name.Schema, "name": name.Name})
}

func (e *examination) isTaken(ctx context.Context, name outbox.Table) (bool, error) {
	holder, err := e.lookUpName(ctx, name)
	return holder.Kind != "", err
}

func (e *examination) tableMissing(ctx context.Context) error {
	holder, err := e.lookUpName(ctx, e.table)
	if err != nil {
		return err
	}
	f := Finding{Code: outbox.TableMissing, Severity: Blocking, Message: "there is no table " + e.table.SQL(), Advice: "create it, or name another"}
	switch {
	case holder.Kind != "":
		f.Message, f.Advice = fmt.Sprintf("%s is %s, and relays need a table", e.table.SQL(), holder.Kind), "name a table"
		if len(holder.Reads) > 0 {
			f.Advice = "name the table behind it: " + list(holder.Reads)
		}
	case e.use.Preset != "":
		ddl, err := e.presetDDL(ctx)
		if err != nil {
			return err
		}
		if !holder.SchemaExists {
			ddl = "CREATE SCHEMA " + quoted(e.table.Schema) + ";\n" + ddl
		}
		f.Statements, f.creates = []string{ddl}, true
	}
	e.find(f)
	return nil
}

// presetDDL is DDL with index names that are free.
func (e *examination) presetDDL(ctx context.Context) (string, error) {
	var indexes strings.Builder
	for _, w := range rows.Indexes(e.table, e.mapping) {
		name, err := e.freeName(ctx, e.table.Schema, w.Name)
		if err != nil {
			return "", err
		}
		indexes.WriteString(e.createAs(w, quoted(name.Name), e.table.SQL()) + "\n")
	}
	return createTable(e.use.Preset, e.table) + indexes.String() + AuditTable(e.table, e.mapping), nil
}

func (e *examination) checkLogging(context.Context) error {
	var names, statements []string
	for _, l := range e.leaves {
		if !l.Unlogged || len(names) == maxLeaves {
			continue
		}
		name := outbox.Table{Schema: l.Schema, Name: l.Name}.SQL()
		names = append(names, name)
		if !l.ReferencesUnlogged {
			statements = append(statements, "ALTER TABLE "+name+" SET LOGGED;")
		}
	}
	if len(names) > 0 {
		e.find(Finding{
			Code: Unlogged, Severity: Warning, Statements: statements,
			Message: "a crash or a fail-over of the server empties an UNLOGGED table, and its unpublished events are lost: " + list(names),
			Advice:  "make it logged, after the tables that it references; that rewrites the table under a lock",
		})
	}
	return nil
}

func (e *examination) checkChildren(context.Context) error {
	if len(e.relation.Children) == 0 {
		return nil
	}
	f := Finding{
		Code: ChildTables, Severity: Warning,
		Message: "rows of tables that inherit from the table are not published: " + list(e.relation.Children),
		Advice:  "nothing is to be done if they hold copies; if they are partitions that receive the events, map columns.partitionKey",
	}
	if e.mapping.PartitionKey != "" {
		f.Message = "columns.partitionKey is mapped, so rows of tables that inherit from the table are published too: " + list(e.relation.Children)
		f.Advice = "if they are partitions, give each the table's indexes; if they hold copies, end that by ALTER TABLE ... NO INHERIT"
	}
	e.find(f)
	return nil
}
