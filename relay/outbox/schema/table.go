package schema

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/report"
)

func (r *checkRun) checkTable(ctx context.Context) error {
	found, err := queryRows[relation](ctx, r, r.render("check_table", nil), pgx.StrictNamedArgs{"schema": r.table.Schema, "table": r.table.Name})
	if err != nil {
		return err
	}
	if len(found) == 0 {
		return r.tableMissing(ctx)
	}
	r.relation = found[0]
	if err := r.readAheadDefinition(ctx); err != nil {
		return err
	}
	if r.leaves, err = queryRows[leaf](ctx, r, r.render("check_storage", nil), r.tableOID()); err != nil {
		return err
	}
	return r.checkRowSecurity(ctx)
}

// nameHolder is a row of check_name.sql.
type nameHolder struct {
	SchemaExists bool
	// Kind is empty if the name is free.
	Kind string
	// Reads are the tables behind a view.
	Reads []string
}

func (r *checkRun) lookUpName(ctx context.Context, name outbox.Table) (nameHolder, error) {
	return queryRow[nameHolder](ctx, r, r.render("check_name", nil), pgx.StrictNamedArgs{"schema": name.Schema, "name": name.Name})
}

func (r *checkRun) isNameTaken(ctx context.Context, name outbox.Table) (bool, error) {
	holder, err := r.lookUpName(ctx, name)
	return holder.Kind != "", err
}

func (r *checkRun) tableMissing(ctx context.Context) error {
	holder, err := r.lookUpName(ctx, r.table)
	if err != nil {
		return err
	}
	f := Finding{Code: report.TableMissing, Severity: Blocking, Message: "there is no table " + r.table.SQL(), Advice: "create it, or name another"}
	switch {
	case holder.Kind != "":
		f.Message, f.Advice = fmt.Sprintf("%s is %s, and relays need a table", r.table.SQL(), holder.Kind), "name a table"
		if len(holder.Reads) > 0 {
			f.Advice = "name the table behind it: " + list(holder.Reads)
		}
	case r.use.Preset != "":
		if f.Statements, err = r.presetStatements(ctx); err != nil {
			return err
		}
		if f.additive = true; !holder.SchemaExists {
			f.Statements[0] = "CREATE SCHEMA " + quoted(r.table.Schema) + ";\n" + f.Statements[0]
		}
	default:
		f.Advice += "; schema apply creates only the table of a preset whose columns and statuses the mapping leaves unchanged"
	}
	r.addFinding(f)
	return nil
}

// presetStatements are DDL with names that are free, and with the further indexes of the use.
func (r *checkRun) presetStatements(ctx context.Context) ([]string, error) {
	statements := []string{createTable(r.use.Preset, r.table, r.changes.Payload)}
	for i, w := range r.storeSQL().Indexes(sqlstore.Layout{}) {
		name, err := r.freeName(ctx, r.table.Schema, w.Name)
		if err != nil {
			return nil, err
		}
		if i < len(baseIndexes(r.table, r.mapping)) {
			statements[0] += r.createAs(w, quoted(name.Name), r.table.SQL()) + "\n"
		} else {
			statements = append(statements, r.createAs(w, "CONCURRENTLY "+quoted(name.Name), r.table.SQL()))
		}
	}
	var own []string
	for _, name := range slices.Backward(r.ownTables()) {
		own = append(own, r.createOwnTable(r.own[name])...)
	}
	statements[0] += strings.Join(distinct(own), "")
	if r.presetSequence(statements[0]).Name == "" {
		return statements, nil
	}
	// A renamed table keeps the name of its sequence, and PostgreSQL would choose another.
	name, err := r.freeName(ctx, r.table.Schema, truncateName(r.table.Name, "_"+r.mapping.Order()+"_seq"))
	if r.layout.Sequence.Name = name.SQL(); r.layout.Sequence != r.presetSequence(statements[0]) {
		statements[0] = strings.Replace(statements[0], " AS IDENTITY", " AS IDENTITY (SEQUENCE NAME "+name.SQL()+")", 1)
	}
	return statements, err
}

func (r *checkRun) checkUnlogged(context.Context) error {
	var names, statements []string
	for _, l := range r.leaves {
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
		r.addFinding(Finding{
			Code: report.Unlogged, Severity: Warning, Statements: statements,
			Message: "a crash or a fail-over of the server empties an UNLOGGED table, and its unpublished events are lost: " + list(names),
			Advice:  "make it logged, after the tables that it references; that rewrites the table under a lock",
		})
	}
	return nil
}

func (r *checkRun) checkChildren(context.Context) error {
	if len(r.relation.Children) == 0 {
		return nil
	}
	f := Finding{
		Code: report.ChildTables, Severity: Warning,
		Message: "rows of tables that inherit from the table are not published: " + list(r.relation.Children),
		Advice:  "nothing is to be done if they hold copies; if they are partitions that receive the events, map columns.partitionKey",
	}
	if r.mapping.PartitionKey != "" {
		f.Message = "columns.partitionKey is mapped, so rows of tables that inherit from the table are published too: " + list(r.relation.Children)
		f.Advice = "if they are partitions, give each the table's indexes; if they hold copies, end that by ALTER TABLE ... NO INHERIT"
	}
	r.addFinding(f)
	return nil
}
